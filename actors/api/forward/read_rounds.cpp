#include "actors/api/forward/read_rounds.hpp"

#include "actors/api/forward/forward_rules.hpp"
#include "actors/api/forward/repeatable_exchange.hpp"
#include "actors/runtime/inspection/waits.hpp"
#include "actors/serving/amended_exchange.hpp"
#include "store/cluster_records.hpp"
#include "store/system_secrets.hpp"

#include <cassert>

namespace holdfast::api {

namespace {

constexpr auto lag_probe_interval = std::chrono::milliseconds(100);
/// A slow disk lets some rounds pass quickly between its syncs, so one fast round proves nothing.
constexpr auto lag_recovery_time = std::chrono::seconds(5);

} // namespace

bool is_immediate_read(const net::http_head& head) {
  return only_reads(head) && !head.wants_websocket && head.peer_node.empty() && head.header("prefer").empty();
}

void read_rounds::open(boost::asio::any_io_executor loop, std::weak_ptr<void> owner) {
  loop_ = std::move(loop);
  owner_ = std::move(owner);
}

bool read_rounds::is_usable() const {
  if (!send_marker_ || shared_.node.role() != serving::role::passive ||
      shared_.node.store->phase() != msg::store_phase::ready)
    return false;
  // While a node joins, its store can still be the one in which it was active itself.
  const auto& routing = *shared_.node.routing->get();
  return !routing.active_id.empty() && routing.active_id != routing.self_id && !routing.active_silent;
}

boost::asio::awaitable<confirmed_read> read_rounds::confirm() {
  // Forwarding is faster than waiting for a member that lags. One round at a time finds out whether it still does.
  if (slow_at_) {
    if (running_ == 0 && runtime::clock::now() - last_start_ >= lag_probe_interval)
      start_round();
    co_return confirmed_read{};
  }
  if (!next_)
    start_round();
  const auto joined = next_;
  const runtime::waiting_for waiting("a confirmed read", "replay");
  co_await joined->changed(0, runtime::clock::now() + patience_);
  if (joined->version() == 0)
    slow_at_ = runtime::clock::now();
  co_return is_usable() ? joined->get() : confirmed_read{};
}

void read_rounds::start_round() {
  next_ = std::make_shared<round>();
  ++running_;
  last_start_ = runtime::clock::now();
  runtime::spawn(loop_, "read round", run(owner_.lock(), next_));
}

runtime::task read_rounds::run([[maybe_unused]] std::shared_ptr<void> owner, std::shared_ptr<round> own) {
  co_await boost::asio::post(boost::asio::use_awaitable); // the other requests of this turn join
  // A read that joined later could miss a write that was acknowledged in between.
  next_.reset();
  const auto began = runtime::clock::now();
  confirmed_read result{.view = nullptr, .rights_changes = shared_.rights_changes};
  auto read = co_await shared_.store.read(msg::consistency::linear);
  --running_;
  if (const auto ended = runtime::clock::now(); ended - began > patience_)
    slow_at_ = ended;
  else if (read.view && slow_at_ && ended - *slow_at_ > lag_recovery_time)
    slow_at_.reset();
  if (read.view && has_secrets(*read.view))
    result.view = std::move(read.view);
  // The store has sent the changes up to this view to the actor, but its response can overtake them. The marker cannot, so
  // cached permissions that the view revokes are gone when it arrives.
  awaiting_marker_.emplace_back(std::move(own), std::move(result));
  send_marker_();
}

void read_rounds::on_marker() {
  assert(!awaiting_marker_.empty());
  auto& [ended, result] = awaiting_marker_.front();
  ended->set(std::move(result));
  awaiting_marker_.pop_front();
}

/// A member that lacks the current roots cannot decrypt sealed keys and secure params.
bool read_rounds::has_secrets(const msg::object_view& view) {
  auto secret = view.get(msg::cluster_secrets_prefix, msg::base_token_secret);
  if (secret != open_secret_)
    open_secret_ = msg::read_system_secrets(view).base_token.empty() ? nullptr : std::move(secret);
  return static_cast<bool>(open_secret_);
}

void read_rounds::name_active(net::http_response& response) const {
  response.headers.emplace_back(answered_by_header, shared_.routing()->active_id);
}

boost::asio::awaitable<bool> read_rounds::answer(router& routes,
                                                 std::shared_ptr<net::http_exchange> exchange) {
  auto read = co_await confirm();
  if (!read.view)
    co_return false;
  const auto amend = [this](const net::http_head&, net::http_response response, bool) {
    name_active(response);
    return response;
  };
  const auto kept = std::make_shared<repeatable_exchange>(with_amended_responses(std::move(exchange), amend));
  co_await routes.handle(kept, std::move(read));
  co_return !kept->take_withheld();
}

} // namespace holdfast::api
