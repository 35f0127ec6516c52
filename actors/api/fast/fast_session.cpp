#include "actors/api/fast/fast_session.hpp"

#include "actors/api/fast/loop_turns.hpp"
#include "actors/api/http/client_address.hpp"
#include "actors/api/http/request_audit.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/serving/port_metrics.hpp"
#include "crypto/digest.hpp"
#include "util/ip_text.hpp"

#include <cassert>
#include <utility>

namespace holdfast::api {

namespace {

loop_turns& turns_of_this_thread() {
  thread_local loop_turns turns;
  return turns;
}

} // namespace

fast_path::session::session(fast_path& of, std::shared_ptr<void> owner, std::size_t loop, bool passive,
                            std::string_view authorization, api_auth::entry admitted)
    : owner_(std::move(owner)), of_(of), loop_(loop), passive_(passive), seat_(*of.loops_.pool, loop),
      executor_(of.loops_.pool->context(loop).get_executor()), shared_(of.services_of(loop)),
      credential_(authorization), admitted_(std::move(admitted)),
      rights_changes_(of.first_.shared.rights_changes), endings_(of.endings_) {}

// A move to another loop and back costs about what one request does.
std::size_t fast_path::session::most_requests() const {
  constexpr std::size_t on_first_loop = 32;
  constexpr std::size_t on_further_loop = 256;
  return loop_ == 0 ? on_first_loop : on_further_loop;
}

// A member's connection carries the requests of many clients, none of whom may learn the credential of another.
bool fast_path::session::admits_forwarded(const net::http_head& head) const {
  const auto routing = of_.first_.shared.routing();
  return routing && routing->active && routing->members.contains(head.peer_node) &&
         net::same_secret(head.header("authorization"), credential_) &&
         (!admitted_.local_only || net::is_loopback(net::without_port(client_of(head))));
}

// A client's connection has shown this credential itself, so the time of the comparison tells it nothing.
bool fast_path::session::admits(const net::http_head& head) const {
  const bool same_client = head.peer_node.empty() ? head.header("authorization") == credential_ : admits_forwarded(head);
  return same_client && is_plain(head) && !of_.first_.shared.held() &&
         of_.first_.shared.rights_changes == rights_changes_ && of_.endings_ == endings_ &&
         shared_.now().ms < admitted_.expires_ms && shared_.gate.bar() == msg::write_bar::none;
}

boost::asio::awaitable<std::optional<net::http_response>>
fast_path::session::answer(const std::shared_ptr<net::http_exchange>& exchange, std::string_view body) {
  const auto arrived = runtime::clock::now();
  if (!turns_of_this_thread().try_begin(admitted_.who->name(), arrived, executor_))
    co_await turns_of_this_thread().wait(admitted_.who->name(), executor_);
  const auto& head = exchange->head();
  request_audit audited(head);
  request_context ctx(shared_, exchange);
  ctx.audited = &audited;
  ctx.who = admitted_.who;
  ctx.fast_body = body;
  const auto* found = admits(head) ? of_.routes_.find(ctx).found : nullptr;
  if (found == nullptr || !found->fast)
    co_return std::nullopt;
  const auto listed = requests_.begin(found->name, arrived);
  if (passive_) {
    if (!found->reads_store || !of_.reads_.is_usable())
      co_return std::nullopt;
    auto read = co_await of_.reads_.confirm();
    if (!read.view || !admits(head)) // unchanged permissions are those of the view
      co_return std::nullopt;
    ctx.confirmed = std::move(read.view);
  }
  std::optional<net::http_response> out;
  try {
    if (router::needs_right(*found, ctx))
      co_await of_.routes_.check_right(found->who, ctx);
    auto made = co_await std::get<plain_handler>(found->run)(ctx);
    ctx.tell_copies(made);
    out = std::move(made);
  } catch (const needs_first_loop&) {
    assert(!ctx.wrote);
    co_return std::nullopt;
  } catch (const api_error& refusal) {
    if (refusal.body().not_done) // the whole way waits for an active node
      co_return std::nullopt;
    out = to_response(refusal.body());
  } catch (const std::exception& failure) {
    out = log_handler_failure(head, failure);
  }
  if (http_status::is_error(out->status)) { // a success on this path is a read or a transaction
    audited.who = ctx.who;
    audited.status = out->status;
  }
  if (passive_)
    of_.reads_.name_active(*out);
  if (head.peer_node.empty())
    serving::api_port_metrics.count(out->status);
  else if (ctx.wrote && runtime::recording())
    out->headers.emplace_back(written_at_header, std::to_string(ctx.written_at));
  note(ctx, arrived);
  co_return out;
}

void fast_path::session::note(const request_context& ctx, std::chrono::steady_clock::time_point arrived) {
  const auto now = runtime::clock::now();
  const auto& head = ctx.head();
  const bool reads = head.method == net::http_method::get;
  auto& times = head.peer_node.empty() ? serving::api_port_metrics.direct : serving::api_port_metrics.for_member;
  (reads ? times.read : times.write).add(now - arrived);
  ++answered_;
  reads_ += reads ? 1 : 0;
  if (ctx.wrote && runtime::recording()) {
    constexpr std::size_t longest_path = 128; // the book keeps less
    const auto path = ctx.path.substr(0, longest_path);
    writes_.push_back(
        {{ctx.written_at, arrived.time_since_epoch().count(), ctx.planned_ns, now.time_since_epoch().count()},
         head.method_name.size(),
         path.size()});
    texts_.append(head.method_name).append(path);
  }
  if (loop_ == 0)
    report();
}

void fast_path::session::report() {
  of_.states_[loop_].answered += answered_;
  of_.first_.shared.count_requests(answered_);
  of_.first_.auth.count_hits(std::exchange(answered_, 0));
  auto& book = of_.first_.shared.writes;
  book.count_read(std::exchange(reads_, 0));
  std::string_view texts = texts_;
  for (const auto& [times, method_bytes, path_bytes] : writes_) {
    book.note(times, texts.substr(0, method_bytes), texts.substr(method_bytes, path_bytes), admitted_.who->name());
    texts.remove_prefix(method_bytes + path_bytes);
  }
  writes_.clear();
  texts_.clear();
}

} // namespace holdfast::api
