// Authentication of every request: Basic against scrypt hashes, Bearer against signed tokens, and a cache in
// front of both, so that a repeated credential costs one HMAC. Event loop only; scrypt runs on a worker
// thread of its own.
#pragma once

#include "actors/api/access/login_gate.hpp"
#include "actors/api/access/recent_table.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/router.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/runtime/watched_value.hpp"
#include "crypto/digest.hpp"
#include "objects/access/authorization.hpp"
#include "objects/access/identity.hpp"
#include "util/limit_values.hpp"

#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <cstring>
#include <list>
#include <string>
#include <variant>

namespace holdfast::api {

/// Whose rights a batch of changes may have changed.
struct rights_change {
  bool everybody = false;         ///< a tenant or a signing secret changed, or changes were missed
  bool by_roles = false;          ///< a role changed: concerns every user but superusers
  std::vector<std::string> names; ///< of users, and of machines as holders of tokens
  std::vector<std::string> grants{}; ///< of agents' tokens
  [[nodiscard]] bool none() const { return !everybody && !by_roles && names.empty() && grants.empty(); }
  [[nodiscard]] bool touches(const identity& who) const;
};
/// `agents`: looks also at machines that were deleted or got a new secret. Their other changes are frequent
/// and change no right.
[[nodiscard]] rights_change rights_changed(const std::vector<msg::change>& batch, bool agents);
/// The same for one put that is planned over `before`.
[[nodiscard]] bool changes_rights(const msg::mutation& put, const msg::object_view& before);

class api_auth final : public authenticator {
public:
  /// `shared` is borrowed and outlives this.
  api_auth(first_loop_services& shared, bool remote_default_password);
  ~api_auth() override;

  struct entry {
    identity_ptr who;
    std::int64_t expires_ms = 0; ///< wall clock
    bool local_only = false;     ///< valid only for clients on loopback
  };
  /// What cached() knows, and how long it holds unless rights change. Null as there. Valid until the next call of this object.
  [[nodiscard]] const entry* known(const net::http_head& head);
  /// So many requests were admitted by a copy of such an entry.
  void count_hits(std::uint64_t hits) { counters_.hits += hits; }

  identity_ptr cached(const net::http_head& head) override;
  boost::asio::awaitable<identity_ptr> authenticate(const net::http_head& head, bool token_in_query) override;

  /// Whether this is the default password, from a client that may not use it.
  [[nodiscard]] bool refuses_default_password(const net::http_head& head, const basic_credential& login) const;

  /// Waits for a turn among the logins. Throws api_error 429 if `from` has just sent wrong passwords.
  boost::asio::awaitable<bool> check_password(const basic_credential& given, const std::string& hash,
                                              const login_source& from);
  /// Logs and throttles it as a failed login.
  boost::asio::awaitable<void> count_wrong_password(login_source from) { return gate_.failed(std::move(from)); }

  /// Users, roles, tenants, passwords or secrets changed, or changes were missed: what was derived from them
  /// is dropped. Verified passwords stay, since they are kept with the hash they matched.
  void forget();
  /// Looks for such a change in a batch, and says whose rights it may have changed.
  rights_change on_changes(const std::vector<msg::change>& batch);

  /// Runs blocking work (hashing, small files) on the worker, one piece at a time in order of arrival, and
  /// resumes on the caller's executor. Only for superusers and the node itself: the work of other users would
  /// fill the queue, so it goes through request_context::do_elsewhere(). At most 64 pieces wait; beyond that
  /// api_error 503. Pass a named callable with std::move: g++ 12 destroys a closure written inside the
  /// co_await expression twice.
  template <class Work>
  boost::asio::awaitable<std::invoke_result_t<Work>> run_blocking(Work work) {
    const auto turn = co_await worker_turn();
    co_return co_await on_worker(std::move(work));
  }

  struct counters {
    std::uint64_t hits = 0;
    std::uint64_t misses = 0;
    std::uint64_t scrypts = 0;
    std::uint64_t refused = 0;
  };
  [[nodiscard]] const counters& stats() const { return counters_; }

private:
  struct digest_hash {
    std::size_t operator()(const net::sha256_digest& key) const {
      std::size_t out = 0;
      std::memcpy(&out, key.data(), sizeof out);
      return out;
    }
  };

  boost::asio::awaitable<identity_ptr> basic(const net::http_head& head, const basic_credential& given,
                                             entry& made);
  boost::asio::awaitable<identity_ptr> bearer(const net::http_head& head, const bearer_credential& given,
                                              entry& made);
  boost::asio::awaitable<msg::view_ptr> local_view(const net::http_head& head);
  /// Held while a piece of work is on the worker; letting go wakes the next in line.
  using turn_ptr = std::shared_ptr<void>;
  boost::asio::awaitable<turn_ptr> worker_turn();
  void end_turn();

  template <class Work>
  boost::asio::awaitable<std::invoke_result_t<Work>> on_worker(Work work) {
    return runtime::offload(worker_.get_executor(), std::move(work));
  }
  [[nodiscard]] bool is_local_only(const basic_credential& login) const;
  void remember(std::string_view header, entry made);

  first_loop_services& shared_;
  const bool remote_default_password_; ///< false: it is accepted only from loopback
  net::hmac_key cache_key_;
  recent_table<net::sha256_digest, entry, digest_hash> identities_{msg::limit_of::identities};
  recent_table<net::sha256_digest, entry, digest_hash> large_identities_{msg::limit_of::large_identities};
  recent_table<net::sha256_digest, std::monostate, digest_hash> verified_{msg::limit_of::checked_passwords};
  /// A machine has used its token here. Its streams may live as long as this object, so this stays true.
  bool agents_known_ = false;
  std::uint64_t uncounted_batches_ = 0; ///< that changed machines before that
  /// Whether the password is right. It is set to nothing if the check was refused.
  using password_check = runtime::watched_value<std::optional<bool>>;
  std::map<net::sha256_digest, std::shared_ptr<password_check>> checks_; ///< waiting or running; keys as in verified_
  login_gate gate_;
  counters counters_;
  std::string decoy_hash_;
  bool worker_busy_ = false;
  std::list<runtime::timer*> waiting_;
  boost::asio::thread_pool worker_{1};
};

} // namespace holdfast::api
