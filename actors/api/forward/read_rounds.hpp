// Lets a passive member answer linearizable reads from its own copy. The leader confirms its commit index in a read round, and the
// member waits until it has applied that index. Whatever goes wrong here, the read is forwarded instead. First loop only.
#pragma once

#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/router.hpp"
#include "actors/runtime/watched_value.hpp"

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>

namespace holdfast::api {

/// Whether a request can be answered after a read round, if its route allows that. Pure.
[[nodiscard]] bool is_immediate_read(const net::http_head& head);

class read_rounds {
public:
  /// `shared` is borrowed and outlives this. A read waits at most `patience` for its round.
  /// `send_marker` puts a message into the mailbox of the API actor, which answers it by calling on_marker().
  read_rounds(first_loop_services& shared, std::chrono::milliseconds patience,
              std::function<void()> send_marker)
      : shared_(shared), patience_(patience), send_marker_(std::move(send_marker)) {}

  /// Rounds run on `loop`, and hold `owner`, which keeps this object.
  void open(boost::asio::any_io_executor loop, std::weak_ptr<void> owner);

  /// Whether this node is a passive member that has caught up and hears the active one.
  [[nodiscard]] bool is_usable() const;
  /// A view that has every write which was acknowledged before the call. Without a view, the caller must forward the read.
  boost::asio::awaitable<confirmed_read> confirm();
  /// False: nothing was sent, and the caller must forward the read.
  boost::asio::awaitable<bool> answer(router& routes, std::shared_ptr<net::http_exchange> exchange);
  /// Names the active member in a response, as forwarding does.
  void name_active(net::http_response& response) const;

  void on_marker();

private:
  using round = runtime::watched_value<confirmed_read>;

  void start_round();
  runtime::task run(std::shared_ptr<void> owner, std::shared_ptr<round> own);
  [[nodiscard]] bool has_secrets(const msg::object_view& view);

  first_loop_services& shared_;
  const std::chrono::milliseconds patience_;
  const std::function<void()> send_marker_;
  boost::asio::any_io_executor loop_;
  std::weak_ptr<void> owner_;
  std::shared_ptr<round> next_; ///< has not begun, so reads may still join it
  std::size_t running_ = 0;
  std::deque<std::pair<std::shared_ptr<round>, confirmed_read>> awaiting_marker_;
  std::optional<runtime::clock::time_point> slow_at_; ///< of the last slow round, while this member lags
  runtime::clock::time_point last_start_;
  msg::object_ref open_secret_; ///< the record that has_secrets() last found readable
};

} // namespace holdfast::api
