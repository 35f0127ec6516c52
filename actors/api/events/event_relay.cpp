#include "actors/api/events/event_relay.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"

#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

namespace holdfast::api {
namespace {

using boost::asio::awaitable;

constexpr std::string_view relay_pattern = "system/consensus/events";
constexpr std::chrono::milliseconds relay_look{50};
/// How long a new stream waits for the relay.
constexpr std::chrono::seconds relay_opening{1};
constexpr std::uint16_t relay_unneeded = 1000;

awaitable<void> relay_pause(std::chrono::milliseconds span) {
  runtime::timer alarm(co_await boost::asio::this_coro::executor, span);
  co_await alarm.async_wait(boost::asio::use_awaitable);
}

/// A member may hear every event, and none from the moment when it is removed.
class listening_member final : public identity {
public:
  listening_member(const first_loop_services& shared, const std::string& raft_id)
      : shared_(shared), raft_id_(raft_id), name_("members/" + raft_id) {}

  [[nodiscard]] const std::string& name() const override { return name_; }
  [[nodiscard]] bool superuser() const override {
    const auto now = shared_.routing();
    return now && now->members.contains(raft_id_);
  }
  [[nodiscard]] bool may(std::string_view, std::string_view, std::string_view) const override {
    return false;
  }
  [[nodiscard]] bool may_in_part(std::string_view, std::string_view, std::string_view) const override {
    return false;
  }
  [[nodiscard]] bool hidden(std::string_view, std::string_view) const override { return true; }
  [[nodiscard]] std::optional<error_body> overreach(const msg::object_view&, const msg::transaction&,
                                                    std::string_view) const override {
    return access_denied();
  }

private:
  const first_loop_services& shared_;
  std::string raft_id_;
  std::string name_;
};

awaitable<void> serve_relay(request_context& ctx, event_hub& hub) {
  const auto member = std::make_shared<const listening_member>(ctx.first_loop(), ctx.head().peer_node);
  if (ctx.head().peer_node.empty() || !member->superuser())
    throw api_error({"",
                     "",
                     ctx.head().method_name,
                     {"These events are for members of this cluster"},
                     http_status::forbidden});
  if (!serving::takes_writes(ctx.first_loop().node.role()))
    throw api_error(unavailable(ctx.head().method_name, "This node is not the active node"));
  const auto socket = co_await ctx.exchange->upgrade();
  if (!socket)
    co_return;
  const auto session = hub.open(socket, member);
  session->leave_out_changes();
  session->handle("register *.*.*", ctx.shared.now());
  co_await socket->receive(); // a member says nothing but goodbye
  socket->close("members cannot send on this stream");
}

} // namespace

awaitable<std::shared_ptr<void>> event_relay::hold(std::shared_ptr<void> owner) {
  const auto now = shared_.routing();
  if (!now || !now->clustered || now->active)
    co_return nullptr;
  auto holding = held_.lock();
  if (!holding)
    held_ = holding = std::make_shared<bool>();
  const auto failures = failures_;
  if (!std::exchange(running_, true)) {
    const auto loop = co_await boost::asio::this_coro::executor;
    runtime::spawn(loop, "event_relay.run", run(std::move(owner)));
  }
  for (const auto end = clock::now() + relay_opening;
       running_ && !heard_ && failures == failures_ && clock::now() < end;)
    co_await relay_pause(std::chrono::milliseconds(2));
  co_return heard_ ? holding : nullptr;
}

awaitable<void> event_relay::run(std::shared_ptr<void> owner) {
  for (auto heard_at = clock::now();;) {
    const auto now = shared_.routing();
    if (held_.expired() || !now || !now->clustered || now->active || shared_.changes.ended())
      break;
    hub_.hear_own_events(false);
    if (source_ && (now->active_id != source_id_ || now->active_silent))
      disconnect();
    if (heard_)
      heard_at = clock::now();
    if (now->removed || clock::now() > heard_at + patience)
      hub_.close_all(event_hub::try_again, "this member has no contact with an active node: reconnect");
    if (!source_)
      co_await connect(owner, now->active_id);
    co_await relay_pause(relay_look);
  }
  disconnect();
  hub_.hear_own_events(true);
  running_ = false;
}

awaitable<void> event_relay::connect(std::shared_ptr<void> owner, std::string active_id) {
  auto target = "/api/v3/" + std::string(relay_pattern);
  source_ = co_await forwarder_.open_on_active(std::move(target));
  source_id_ = std::move(active_id);
  const auto loop = co_await boost::asio::this_coro::executor;
  if (source_)
    runtime::spawn(loop, "event_relay.read", read(std::move(owner), source_));
  else
    ++failures_;
}

awaitable<void> event_relay::read([[maybe_unused]] std::shared_ptr<void> owner,
                                  std::shared_ptr<net::websocket> from) {
  constexpr std::size_t longest_event = std::size_t{8} << 20; // a posted one of 1 MiB, with all its escapes
  std::string text;
  while (text.size() <= longest_event) {
    const auto part = co_await from->receive_part();
    if (!part || from != source_)
      break;
    text += part->text;
    if (!part->last)
      continue;
    if (std::exchange(heard_, true))
      hub_.publish_relayed(std::move(text));
    text.clear();
  }
  if (from == source_)
    disconnect();
}

void event_relay::disconnect() {
  heard_ = false;
  if (const auto from = std::exchange(source_, nullptr))
    from->close_with(relay_unneeded, "this member unsubscribed");
}

void add_event_relay_route(router& routes, event_hub& hub) {
  routes.add(route{net::http_method::get, std::string(relay_pattern), admit::anybody(),
                   raw_handler{[&hub](request_context& ctx) { return serve_relay(ctx, hub); }}});
}

} // namespace holdfast::api
