// What a route's handler gets: the request, who asks and what that identity may do, and the services of the
// API. One per request, on the event loop of its connection; a handler may keep it across co_await.
#pragma once

#include "actors/api/http/path_params.hpp"
#include "actors/api/http/responses.hpp"
#include "actors/api/http/services.hpp"
#include "actors/runtime/tasks.hpp"
#include "net/http/byte_budget.hpp"
#include "objects/model/caller.hpp"
#include "objects/model/write_size.hpp"

namespace holdfast::api {

struct request_audit;

/// The result of a passive member's read round (forward/read_rounds.hpp).
struct confirmed_read {
  msg::view_ptr view;
  /// first_loop_services::rights_changes before the round. While that is unchanged, permissions are those of `view`.
  std::uint64_t rights_changes = 0;
};

struct request_context {
  request_context(services& loop, std::shared_ptr<net::http_exchange> request)
      : exchange(std::move(request)), shared(loop) {}

  std::shared_ptr<net::http_exchange> exchange;
  services& shared;
  std::string_view path; ///< below /api/v3/, decoded, without a leading or trailing slash
  path_params params;
  identity_ptr who;        ///< null on routes that need no authentication
  std::string correlation; ///< X-Log-Token, for log lines of this request ("": none)
  /// Digest of the body. It is stored with the answer, so that a repeat under the same Idempotency-Key can be
  /// told from a different request. body() sets it when there is such a key. A route whose body is a secret
  /// must store a slow digest instead.
  std::string body_digest;
  net::byte_budget::share held; ///< of client_memory::bodies, as long as the request lives
  /// Authenticates the asker and checks his right to this route, or throws. Set by the router; see
  /// still_admitted().
  std::function<boost::asio::awaitable<void>()> admission;
  std::uint64_t admitted_at = 0; ///< first_loop_services::rights_changes when the router began to ask
  request_audit* audited = nullptr; ///< outlives this
  /// The result of the next call for a view. It is given out once, so that a slow client does not keep it in memory.
  msg::view_ptr confirmed;

  /// See services::first_loop(). A handler on the fast path must not call it after a write.
  [[nodiscard]] first_loop_services& first_loop() const { return shared.first_loop(); }
  [[nodiscard]] const net::http_head& head() const { return exchange->head(); }
  [[nodiscard]] std::string_view param(std::string_view name) const { return params.get(name); }
  /// `?NAME=true` in any spelling of util::parse_bool. Absent or `NAME=` is false; anything else is api_error 400,
  /// except for the options in lenient_flags.hpp.
  [[nodiscard]] bool query_flag(std::string_view name) const;
  [[nodiscard]] bool force() const { return query_flag("force"); }
  /// Idempotency-Key, checked: at most 200 printable ASCII characters, else api_error 400. "" when absent.
  [[nodiscard]] std::string idempotency_key() const;
  /// The key as it is stored: with the user's name, so that no user gets the answer of another one.
  [[nodiscard]] std::string scoped_idempotency_key() const;
  /// For a request that makes several writes. Each step has its own CPU limit and idempotency key, so a repeated request
  /// gets the stored responses of the steps that were done, and continues after them.
  void begin_next_step() {
    ++step_;
    spent_ = {};
  }
  [[nodiscard]] bool may(std::string_view scope, std::string_view action, std::string_view specific) const {
    return who && who->may(scope, action, specific);
  }
  /// Throws the AUTH error of the contract unless may() holds.
  void require(std::string_view scope, std::string_view action, std::string_view specific) const;
  [[nodiscard]] bool rights_changed() const;
  /// Call it after waiting for the client or for an event. When rights changed meanwhile, it authenticates
  /// the asker and checks his right again, and throws the refusal. `who` is then another identity, and
  /// pointers to the earlier one are invalid. Reading the body calls it.
  boost::asio::awaitable<void> still_admitted();
  /// The body of a request that must be JSON: refuses another Content-Type (400) and a longer body (413) by
  /// api_error. An empty body is returned empty.
  boost::asio::awaitable<std::string> json_body(std::size_t limit = most_written);
  /// The body as it is, at most `limit` bytes: api_error 413 when it is longer, 503 when too many large ones
  /// are on their way, and what still_admitted() throws.
  boost::asio::awaitable<std::string> body(std::size_t limit);
  /// A view, or api_error 503. `?consistency=local` in the query overrides `linear`; any word but these two
  /// is refused (406).
  boost::asio::awaitable<msg::view_ptr> view(msg::consistency how = msg::consistency::linear);
  /// The same when it takes no wait; else null, and view() must be asked.
  [[nodiscard]] msg::view_ptr view_at_once(msg::consistency how = msg::consistency::linear);
  /// Proposes; stamps principal, log time and idempotency key when unset. Refuses with 403 what would give
  /// rights that the asker does not have (identity::overreach); `made_from` is the view `tx` was made from.
  /// Answers applied, conflict or repeated; not_done and overloaded become api_error 503, unknown becomes
  /// 504. A change of more than most_written bytes is refused with 413 before it is proposed, a key that
  /// another request was sent under with 422 (repeat_mark.hpp).
  boost::asio::awaitable<msg::write_result> write(msg::transaction tx, msg::view_ptr made_from);
  /// The steps of write(), for a writer that has something to do between them.
  boost::asio::awaitable<void> refuse_overreach(const msg::transaction& tx,
                                                const msg::object_view& made_from);
  void stamp(msg::transaction& tx) const;
  boost::asio::awaitable<msg::write_result> propose(msg::transaction_ptr tx);
  /// Notes what propose() answered, or throws the refusal.
  void take_result(msg::write_result& result);
  /// Set on the fast path, where a request has come whole, and can neither wait for a worker nor learn that its client left.
  std::optional<std::string_view> fast_body;
  bool wrote = false; ///< a write of this request was applied: the whole request must not be repeated
  std::uint64_t written_at = 0; ///< log index of the last of these writes
  std::int64_t planned_ns = 0;  ///< when that one was proposed, by the steady clock
  std::uint64_t told_at = 0;    ///< the same, also of a repeat that changed nothing
  bool content_alone = false;   ///< it names content that no standby holds
  /// Says in X-Holdfast-Copies that what this request wrote is on this disk alone (D-13). The router does it for every
  /// answer that a handler returns.
  void tell_copies(net::http_response& answer) const;
  /// One change can wake every long poll at once, so these wait for a worker however long the queue is. They have no body,
  /// and the connection limits bound their number.
  bool long_poll = false;
  /// Most objects that one write of this request may change or refer to.
  std::size_t most_changes = msg::limit_of::changes_a_write;

  /// Does pure work in this turn of the event loop, up to the limit loop-work. False when the limit ended it
  /// half-way: do_elsewhere() then does it again from the beginning.
  template <class Work>
  [[nodiscard]] bool done_here(Work&& work) {
    costly_ = costly_ || lately_costly() || !serving::completes_within(shared.work_budget, work);
    return !costly_;
  }
  /// The same on a worker: api_error 422 when the request needs more than the limit worker-work in all.
  boost::asio::awaitable<void> do_elsewhere(std::function<void()> work);
  /// What `work` returns, made here or elsewhere. For routes that write nothing; run_write() does it itself.
  template <class Work>
  boost::asio::awaitable<std::invoke_result_t<Work&>> made(Work work) {
    std::optional<std::invoke_result_t<Work&>> out;
    const auto make = [&out, &work] { out.emplace(work()); };
    if (!done_here(make)) {
      std::function<void()> again = make;
      co_await do_elsewhere(std::move(again));
    }
    co_return std::move(*out);
  }

private:
  [[noreturn]] void refuse_naming_active(error_body refusal) const;
  [[nodiscard]] bool lately_costly();
  [[nodiscard]] std::string kind() const;

  net::byte_budget::share announced_; ///< of client_memory::announced
  std::int64_t proposed_ns_ = 0;
  std::size_t step_ = 0;
  bool costly_ = false;              ///< some work of this request does not fit into a turn
  std::chrono::nanoseconds spent_{}; ///< CPU time on workers
};

} // namespace holdfast::api
