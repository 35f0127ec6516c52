// system/consensus/roots and system/consensus/rotate: the trust between the members (contract §8.4).
// Requirements: TLS-04, HST-22.
#include "actors/api/system/system_services.hpp"
#include "util/json_value.hpp"

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

constexpr std::size_t longest_order = 4096;

[[noreturn]] void refuse_rotation(const request_context& ctx, std::string why, unsigned status) {
  throw api_error({"system", "rotate", ctx.head().method_name, {std::move(why)}, status});
}

awaitable<net::http_response> get_roots(request_context& ctx, system_services& with) {
  const auto status = co_await with.node.trust();
  if (!status.trouble.empty())
    refuse_rotation(ctx, status.trouble, 503);
  co_return json_response(msg::to_json(status.roots));
}

/// Forwarded to the active node, whose rotation actor answers when all is done.
awaitable<net::http_response> post_rotate(request_context& ctx, system_services& with) {
  msg::rotation_order order;
  const auto body = co_await ctx.json_body(longest_order);
  if (!body.empty()) {
    const auto doc = json::parse(body);
    if (!doc || !doc->IsObject())
      refuse_rotation(ctx, R"(The body must be an object such as {"Now":true}, or nothing)", 400);
    for (const auto& [name, value] : doc->GetObject()) {
      const auto flag = json::text(name);
      if (!value.IsBool() || (flag != "Now" && flag != "Tokens"))
        refuse_rotation(ctx, "Only the flags Now and Tokens are known, not " + std::string(flag), 400);
      (flag == "Now" ? order.distrust : order.tokens) = value.GetBool();
    }
  }
  order.principal = ctx.who->name();
  const auto status = co_await with.node.rotate(std::move(order));
  if (!status.trouble.empty())
    refuse_rotation(ctx, status.trouble, 409);
  co_return json_response(msg::to_json(status));
}

} // namespace

void add_trust_routes(router& into, system_services& with) {
  into.add(net::http_method::get, "system/consensus/roots", admit::right("system", "list"),
           bind_handler(get_roots, with));
  into.add(net::http_method::post, "system/consensus/rotate", admit::superuser(),
           bind_handler(post_rotate, with));
}

} // namespace holdfast::api
