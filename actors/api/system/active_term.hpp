// One period in which this node is active, as its background tasks see it. Event loop only.
#pragma once

#include "actors/api/access/auth.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/request_audit.hpp"
#include "actors/api/http/request_context.hpp"
#include "actors/runtime/watched_value.hpp"

namespace holdfast::api {

/// Writes as the principal "system". After false the caller plans again over a newer view; preconditions make that safe.
inline boost::asio::awaitable<bool> write_as_system(services& shared, msg::transaction tx) {
  tx.principal = "system";
  tx.time = shared.now();
  const auto proposal = std::make_shared<const msg::transaction>(std::move(tx));
  const auto result = co_await audited_write(shared.store, proposal, nullptr);
  co_return result.status == msg::write_status::applied;
}

class active_term {
public:
  std::shared_ptr<void> owner; ///< keeps `shared` and `auth` alive
  first_loop_services& shared;
  api_auth& auth;
  boost::asio::any_io_executor executor;
  std::chrono::milliseconds purge_interval;
  runtime::watched_value<bool> ended{false};

  /// Returns early when the term ends.
  runtime::task rest(std::chrono::milliseconds span) {
    return ended.changed(0, runtime::clock::now() + span);
  }
};

} // namespace holdfast::api
