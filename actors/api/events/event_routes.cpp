#include "actors/api/events/event_routes.hpp"

#include "actors/runtime/clock.hpp"
#include "util/http_status.hpp"
#include "util/limit_values.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <atomic>

namespace holdfast::api {
namespace {

using boost::asio::awaitable;
using net::http_method;
using net::http_response;

constexpr int most_waiting_lines = 1000;

awaitable<void> serve_socket(request_context& ctx, event_hub& hub) {
  if (!ctx.head().wants_websocket)
    throw api_error(
        undecodable(ctx.head().method_name, "This route is a WebSocket: send an Upgrade request"));
  const auto socket = co_await ctx.exchange->upgrade();
  if (!socket)
    co_return;
  if (ctx.rights_changed()) { // end_outdated() did not know this stream yet
    socket->close_with(event_hub::try_again, "permissions may have changed: reconnect");
    co_return;
  }
  const auto session = hub.open(socket, ctx.who);
  runtime::timer pace(ctx.exchange->executor());
  for (std::size_t messages = 0;; ++messages) {
    if (messages > 2 * msg::limit_of::registrations) { // a client that sends so many lets others use the loop
      pace.expires_after(std::chrono::milliseconds(msg::limit_of::registration_pace));
      co_await pace.async_wait(boost::asio::use_awaitable);
    }
    const auto message = co_await socket->receive();
    if (!message)
      break;
    if (!session->handle(*message, ctx.shared.now())) {
      socket->close("expected register or deregister");
      break;
    }
  }
}

awaitable<http_response> post_event(request_context& ctx, event_hub& hub) {
  const auto body = co_await ctx.json_body(std::size_t{1} << 20);
  auto parse = [&] { return parse_event(body, ctx.shared.now()); };
  auto posted = co_await ctx.made(std::move(parse));
  if (!posted)
    throw api_error(undecodable(ctx.head().method_name, posted.error()));
  if (is_server_event(posted->type, posted->action))
    throw api_error({"events",
                     posted->key,
                     ctx.head().method_name,
                     {"Events of type " + posted->type + (is_server_event(posted->type, "") ? "" : " with this action") +
                      " are reserved for the server: use a custom type"},
                     http_status::unprocessable_content});
  posted->principal = ctx.who->name();
  hub.publish(*posted);
  co_return empty_response(http_status::no_content);
}

awaitable<http_response> get_logs(const log_ring* ring) {
  co_return json_response(ring ? ring->text() : "[]");
}

} // namespace

void add_event_routes(router& routes, event_hub& hub, std::shared_ptr<log_ring> ring) {
  routes.add(route{http_method::get, "ws", admit::every_account(),
                   raw_handler{[&hub](request_context& ctx) { return serve_socket(ctx, hub); }}, true});
  routes.add(http_method::post, "events", admit::right("events", "post"),
             [&hub](request_context& ctx) { return post_event(ctx, hub); });
  routes.add(http_method::get, "logs", admit::right("logs", "get"),
             [ring = std::move(ring)](request_context&) { return get_logs(ring.get()); });
}

void publish_log_lines(log_ring& ring, event_hub& hub, boost::asio::any_io_executor loop) {
  auto waiting = std::make_shared<std::atomic<int>>(0);
  ring.notify([&hub, loop = std::move(loop), waiting](const log_entry& line) {
    if (waiting->fetch_add(1) >= most_waiting_lines) {
      waiting->fetch_sub(1);
      return;
    }
    boost::asio::post(loop, [&hub, waiting, line] {
      waiting->fetch_sub(1);
      if (hub.size() == 0)
        return;
      event e;
      e.time = line.time;
      e.type = "log";
      e.action = line.service.empty() ? "holdfast" : line.service;
      e.key = line.level;
      e.object = to_json(line);
      hub.publish(e);
    });
  });
}

} // namespace holdfast::api
