#include "actors/api/console/console_routes.hpp"

#include "actors/api/console/console_session.hpp"
#include "actors/runtime/clock.hpp"
#include "util/json_text.hpp"

namespace holdfast::api {

using boost::asio::awaitable;

namespace {

constexpr auto console_log_in_time = std::chrono::seconds(5);
constexpr std::size_t most_consoles = 64;
constexpr std::size_t consoles_for_superusers =
    8; ///< of these: whoever may only look must not lock out who can mend
constexpr std::size_t most_consoles_of_a_user = 24; ///< who is no superuser: he must not lock out the others

/// Throws the refusal.
awaitable<identity_ptr> admit_to_console(request_context& ctx, console_services& with,
                                         const net::http_head& head) {
  auto who = co_await console_user(with.system.auth, head);
  if (!ctx.exchange->belongs_to(who->name()))
    throw api_error(too_many_connections(head.method_name, who->name()));
  if (with.open >= most_consoles - (who->superuser() ? 0 : consoles_for_superusers))
    throw api_error(
        unavailable(head.method_name, "Too many consoles and pages are open on this member: close one"));
  const auto own = with.open_by_user.find(who->name());
  if (!who->superuser() && own != with.open_by_user.end() && own->second >= most_consoles_of_a_user)
    throw api_error(unavailable(head.method_name,
                                "Too many consoles and pages of " + who->name() + " are open: close one"));
  co_return who;
}

/// A browser cannot send Authorization with a websocket, so its first message has the token, which `head` then gets. Null: refused.
awaitable<identity_ptr> log_in_by_message(request_context& ctx, console_services& with,
                                          std::shared_ptr<net::websocket> socket, net::http_head& head) {
  constexpr std::uint16_t not_allowed = 1008; // RFC 6455 §7.4.1
  constexpr std::uint16_t try_later = 1013;
  runtime::timer limit(ctx.exchange->executor(), console_log_in_time);
  limit.async_wait([socket](const boost::system::error_code& cancelled) {
    if (!cancelled)
      socket->close_with(not_allowed, "no authentication within 5 s");
  });
  const auto text = co_await socket->receive();
  limit.cancel();
  const auto command = parse_console_command(text.value_or(std::string()));
  const auto printable = [](char c) { return c > ' ' && c < '\x7f'; }; // it becomes a header
  if (!command || command->what != console_command::verb::log_in ||
      !std::ranges::all_of(command->token, printable)) {
    socket->close_with(not_allowed, "the first message must be log-in, with a Token");
    co_return nullptr;
  }
  head.headers.emplace_back("authorization", "Bearer " + command->token);
  try {
    co_return co_await admit_to_console(ctx, with, head);
  } catch (const api_error& refusal) {
    if (refusal.body().code == http_status::service_unavailable)
      socket->close_with(
          try_later, "this member is not accepting console connections: try again, or try another member");
    else
      socket->close_with(not_allowed, "the token is invalid or lacks permission to list `system`");
  }
  co_return nullptr;
}

awaitable<void> serve_console(request_context& ctx, console_services& with) {
  auto head = ctx.head();
  std::erase_if(head.headers,
                [](const auto& header) { return header.first == "authorization" && header.second.empty(); });
  identity_ptr who;
  if (!head.header("authorization").empty() || !head.wants_websocket)
    who = co_await admit_to_console(ctx, with, head);
  if (!head.wants_websocket)
    throw api_error(undecodable(head.method_name, "This route is a websocket"));
  const auto socket = co_await ctx.exchange->upgrade();
  if (socket && !who)
    who = co_await log_in_by_message(ctx, with, socket, head);
  if (!socket || !who)
    co_return;
  ++with.open;
  const auto user = with.open_by_user.try_emplace(who->name()).first;
  ++user->second;
  const std::shared_ptr<void> counted(nullptr, [&with, user](void*) {
    --with.open;
    if (--user->second == 0)
      with.open_by_user.erase(user);
  });
  const auto session = std::make_shared<console_session>(with, ctx.exchange->executor(), socket,
                                                         std::move(head), std::move(who));
  co_await session->run();
}

/// Commits a transaction that changes nothing, for somebody who wants to see the steps of a write.
awaitable<net::http_response> post_probe(request_context& ctx) {
  msg::transaction nothing;
  const auto done = co_await ctx.write(std::move(nothing), nullptr);
  co_return json_response(msg::json_object().number("Index", done.index).take());
}

} // namespace

void add_console_routes(router& into, console_services& with) {
  into.add(route{net::http_method::get, "system/console", admit::anybody(),
                 raw_handler{[&with](request_context& ctx) { return serve_console(ctx, with); }}});
  into.add(net::http_method::post, "system/console/probe", admit::superuser(), post_probe);
  into.add(net::http_method::get, "system/actors/inspection", admit::superuser(),
           [&with](request_context&) { return get_inspection(with); });
}

} // namespace holdfast::api
