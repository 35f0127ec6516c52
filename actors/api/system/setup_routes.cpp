// Routes that form a cluster, or change its addresses and priorities.
#include "actors/api/http/request_audit.hpp"
#include "actors/api/system/cluster_requests.hpp"

#include "util/limit_values.hpp"

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

const std::size_t setup_body_bytes = msg::limit_of::member_call_bytes;

/// Refuses unknown keys and wrong types, which parse_call() would ignore.
template <class Call>
Call parse_strictly(const request_context& ctx, const std::string& body) {
  const std::string text = body.empty() ? "{}" : body;
  auto call = parse_call<Call>(ctx, text);
  const auto given = json::parse(text);
  const auto understood = json::parse(json::encode(call));
  if (!given || !understood)
    throw api_error(undecodable(ctx.head().method_name, given ? understood.error() : given.error()));
  for (const auto& field : given->GetObject()) {
    const std::string key(json::text(field.name));
    if (const auto* value = json::member(*understood, key); value == nullptr || !(*value == field.value))
      throw api_error(undecodable(ctx.head().method_name,
                                  "the key '" + key.substr(0, 32) + "' is unknown or has the wrong type"));
  }
  return call;
}

template <class Call>
awaitable<net::http_response> post_setup_call(request_context& ctx, system_services& with) {
  auto call = parse_strictly<Call>(ctx, co_await ctx.json_body(setup_body_bytes));
  if constexpr (requires { call.principal; })
    call.principal = caller_of(ctx);
  co_return co_await ask_cluster(ctx, with, std::move(call));
}

template <class Call>
awaitable<net::http_response> get_setup_call(request_context& ctx, system_services& with) {
  return ask_cluster(ctx, with, Call{});
}

awaitable<net::http_response> post_priorities(request_context& ctx, system_services& with) {
  auto call = parse_strictly<msg::manage_priorities>(ctx, co_await ctx.json_body(setup_body_bytes));
  call.principal = caller_of(ctx);
  if (call.priority)
    ctx.audited->object = "members/" + call.member;
  else if (call.failback)
    ctx.audited->object = *call.failback ? "failback/on" : "failback/off";
  co_return co_await ask_cluster(ctx, with, std::move(call));
}

awaitable<net::http_response> post_init(request_context& ctx, system_services& with) {
  auto call = parse_strictly<msg::init_cluster>(ctx, co_await ctx.json_body(setup_body_bytes));
  call.force = ctx.force();
  const bool has_default = co_await everybody_knows_password(with);
  auto answer = co_await with.node.cluster(std::move(call));
  if (auto* report = std::get_if<msg::setup_report>(&answer.body); report != nullptr && has_default)
    report->needs_password =
        !with.node.facts().remote_default_password && !net::is_loopback(net::without_port(report->bind_addr));
  co_return render(ctx, "init", answer);
}

awaitable<net::http_response> post_join(request_context& ctx, system_services& with) {
  auto call = parse_strictly<msg::join_cluster>(ctx, co_await ctx.json_body(setup_body_bytes));
  const auto answer = co_await with.node.cluster(std::move(call));
  try {
    co_return render(ctx, msg::join_cluster::name, answer);
  } catch (const api_error& error) {
    if (!answer.needs_confirmation)
      throw;
    auto response = to_response(error.body());
    response.headers.emplace_back("X-Holdfast-Cause", "unconfirmed");
    co_return response;
  }
}

awaitable<net::http_response> post_join_token(request_context& ctx, system_services& with) {
  auto call = parse_strictly<msg::manage_join_tokens>(ctx, co_await ctx.json_body(setup_body_bytes));
  if (!call.revoke.empty())
    throw api_error(undecodable(ctx.head().method_name, "revoke a token with DELETE"));
  call.seconds = call.seconds.value_or(24 * 3600);
  call.principal = caller_of(ctx);
  co_return co_await ask_cluster(ctx, with, std::move(call));
}

awaitable<net::http_response> delete_join_token(request_context& ctx, system_services& with) {
  return ask_cluster(ctx, with,
                     msg::manage_join_tokens{std::nullopt, std::string(ctx.param("id")), caller_of(ctx)});
}

awaitable<net::http_response> post_redeem(request_context& ctx, system_services& with) {
  const auto body = co_await ctx.json_body(setup_body_bytes);
  msg::cluster_call call = parse_call<msg::redeem_join_token>(ctx, body);
  if (std::get<msg::redeem_join_token>(call).secret.empty())
    call = parse_call<msg::redeem_ticket>(ctx, body);
  co_return co_await ask_cluster(ctx, with, std::move(call));
}

awaitable<net::http_response> post_peer_query(request_context& ctx, system_services& with) {
  const auto body = co_await ctx.json_body(1024);
  co_return co_await ask_cluster(ctx, with, parse_call<msg::query_peer>(ctx, body));
}

awaitable<net::http_response> post_address(request_context& ctx, system_services& with) {
  const auto body = co_await ctx.json_body(1024);
  auto call = parse_call<msg::change_address>(ctx, body);
  if (call.extra || call.add || call.remove) // a mistyped list would count as empty
    call = parse_strictly<msg::change_address>(ctx, body);
  call.force = ctx.force();
  call.principal = caller_of(ctx);
  co_return co_await ask_cluster(ctx, with, std::move(call));
}

} // namespace

void add_setup_routes(router& into, system_services& with) {
  const auto add = std::bind_front(add_cluster_route, std::ref(into), std::ref(with));
  const auto control = admit::superuser();
  using net::http_method;
  // Requests below enroll/ outlive the restart of the api actor that a join causes.
  add(http_method::post, "system/consensus/enroll/init", control, post_init);
  add(http_method::post, "system/consensus/enroll/join", control, post_join);
  add(http_method::post, "system/consensus/enroll/progress", admit::anybody(),
      post_setup_call<msg::get_join_progress>);
  add(http_method::post, "system/consensus/redeem", admit::anybody(), post_redeem);
  add(http_method::post, "system/consensus/form", admit::anybody(), post_peer_query);
  add(http_method::get, "system/consensus/joinTokens", control, get_setup_call<msg::manage_join_tokens>);
  add(http_method::post, "system/consensus/joinTokens", control, post_join_token);
  add(http_method::del, "system/consensus/joinTokens/{id}", control, delete_join_token);
  add(http_method::post, "system/consensus/address", control, post_address);
  add(http_method::post, "system/consensus/renumber", control, post_setup_call<msg::renumber_node>);
  add(http_method::get, "system/consensus/priorities", admit::right("system", "list"),
      get_setup_call<msg::manage_priorities>);
  add(http_method::post, "system/consensus/priorities", control, post_priorities);
}

} // namespace holdfast::api
