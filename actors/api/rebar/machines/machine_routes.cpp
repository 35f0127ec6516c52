#include "actors/api/rebar/machines/machine_routes.hpp"

#include "actors/api/http/first_loop.hpp"
#include "actors/api/objects/object_routes.hpp"
#include "actors/api/objects/run_write.hpp"
#include "actors/api/rebar/machines/pool_steps.hpp"
#include "actors/runtime/clock.hpp"
#include "objects/object_records.hpp"
#include "objects/query/projection.hpp"
#include "objects/text/time_span.hpp"
#include "rebar/grants/assignments.hpp"
#include "rebar/install/inventory.hpp"
#include "rebar/install/order_use.hpp"
#include "rebar/install/user_values.hpp"
#include "rebar/machines/machine_match.hpp"
#include "rebar/machines/pool_moves.hpp"
#include "rebar/machines/pool_request.hpp"
#include "rebar/tokens/machine_tokens.hpp"
#include "rebar/tokens/revocation.hpp"
#include "util/json_text.hpp"

#include <boost/asio/use_awaitable.hpp>

namespace holdfast::api {
namespace {

using boost::asio::awaitable;
using net::http_method;
using net::http_response;

/// Of the wishes for a move, and of a fingerprint.
constexpr std::size_t longest_machine_wish = std::size_t{1} << 20;
/// A member that passes the request on waits longer than this for the answer.
constexpr std::chrono::seconds longest_pool_wait{100};

std::string pool_asked(const request_context& ctx) {
  if (ctx.who->hidden("pools", ctx.param("key")))
    throw api_error(not_found(ctx.head().method_name, "pools", ctx.param("key")));
  return std::string(ctx.param("key"));
}

std::chrono::nanoseconds wished_wait(const json::value& wishes) {
  const auto* given = json::member(wishes, "pool/wait-timeout");
  if (!given || given->IsNull() || (given->IsString() && given->GetStringLength() == 0))
    return {};
  const auto text = given->IsString() ? std::string(json::text(*given)) : json::compact(*given);
  const auto span = parse_span(text, std::chrono::seconds(1));
  if (!span)
    throw api_error(undecodable("POST", "pool/wait-timeout must be a duration such as 30 or 1m"));
  return std::min<std::chrono::nanoseconds>(*span, longest_pool_wait);
}

/// Keeps the answer of a move up to date until no workflow of its machines runs. The move is made, so nothing
/// that happens meanwhile is an error.
awaitable<void> await_workflows(request_context& ctx, http_response& answer, std::chrono::nanoseconds span) {
  constexpr std::chrono::milliseconds pause{250};
  const auto end = runtime::clock::now() + span;
  runtime::timer alarm(ctx.exchange->executor());
  while (runtime::clock::now() < end && !ctx.exchange->gone() && !ctx.first_loop().changes.ended() &&
         !ctx.rights_changed()) {
    ctx.begin_next_step();
    pool_progress progress;
    try {
      const auto view = co_await ctx.view(msg::consistency::local);
      auto look = [&] { return progress_of_move(*view, answer.body); };
      progress = co_await ctx.made(std::move(look));
    } catch (const api_error&) {
      co_return;
    }
    answer.body = std::move(progress.body);
    if (!progress.working)
      co_return;
    alarm.expires_after(pause);
    co_await alarm.async_wait(boost::asio::use_awaitable);
  }
}

awaitable<http_response> move_machines(request_context& ctx, pool_move move) {
  const auto body = co_await ctx.json_body(longest_machine_wish);
  pool_order order{move, pool_asked(ctx), std::string(ctx.head().query_value("source-pool").value_or(""))};
  std::vector<std::string> warnings;
  auto read = [&] { return read_pool_request(body, warnings); };
  order.wishes = co_await ctx.made(std::move(read));
  const auto wait = wished_wait(order.wishes);
  auto answer = co_await run_pool_move(ctx, order);
  for (const auto& warning : warnings)
    add_warning(answer, warning);
  if (answer.status == http_status::ok)
    co_await await_workflows(ctx, answer, wait);
  co_return answer;
}

awaitable<http_response> release_machine(request_context& ctx) {
  const auto request = write_request_of(ctx, kind_of(ctx), std::string(ctx.param("key")), {});
  planner plan = [&request](const msg::view_ptr& view) { return plan_machine_release(view, request); };
  auto answer = co_await run_write(ctx, std::move(plan));
  co_return answer;
}

awaitable<http_response> approve_machine(request_context& ctx) {
  const auto request = write_request_of(ctx, kind_of(ctx), std::string(ctx.param("key")), {});
  planner plan = [&request](const msg::view_ptr& view) { return plan_approval(view, request); };
  co_return co_await run_write(ctx, std::move(plan));
}

using machine_planner = write_plan (*)(const msg::view_ptr&, const write_request&);

/// For the requests of agents and installers about their hardware.
awaitable<http_response> write_hardware(request_context& ctx, machine_planner plan_of, bool names_machine) {
  std::string body;
  if (ctx.head().method != http_method::del)
    body = co_await ctx.json_body(longest_machine_wish);
  const auto request = write_request_of(ctx, *find_kind("machines"),
                                        names_machine ? std::string(ctx.param("key")) : "", std::move(body));
  planner plan = [&request, plan_of](const msg::view_ptr& view) { return plan_of(view, request); };
  co_return co_await run_write(ctx, std::move(plan));
}

awaitable<http_response> post_next_token(request_context& ctx) {
  constexpr std::size_t longest_body = 4096;
  const auto body = co_await ctx.json_body(longest_body);
  const auto view = co_await ctx.view();
  const auto asked = json::parse(body);
  const auto token = next_machine_token(*view, *ctx.who, ctx.param("key"),
                                        asked ? json::text_at(*asked, "Secret") : "", ctx.shared.now());
  co_return json_response(msg::json_object().text("Token", token).take());
}

awaitable<http_response> get_machine_grants(request_context& ctx) {
  const auto view = co_await ctx.view();
  const auto key = locate(kind_of(ctx), ctx.param("key"), *view);
  const auto stored = key && !ctx.who->hidden("machines", *key) ? view->get("machines", *key) : nullptr;
  if (!stored)
    throw api_error(not_found(ctx.head().method_name, "machines", ctx.param("key")));
  ctx.require("machines", "get", *key);
  auto show = [&] {
    const auto machine = projection::all_fields().parse(*stored);
    auto grants = machine_grants(*view, machine);
    for (auto& entry : machine_written(user_values_of(*view, *key), machine))
      grants.unapproved.insert(std::move(entry));
    return shown_grants(std::move(grants));
  };
  co_return json_response(co_await ctx.made(std::move(show)));
}

awaitable<http_response> get_pool_status(request_context& ctx) {
  const auto pool = pool_asked(ctx);
  const auto view = co_await ctx.view();
  auto look = [&] { return pool_status_json(*view, pool, *ctx.who); };
  co_return json_response(co_await ctx.made(std::move(look)));
}

awaitable<http_response> get_active_pools(request_context& ctx) {
  if (!ctx.who->may_in_part("pools", "list", ""))
    co_return json_response("[]");
  const auto view = co_await ctx.view();
  auto look = [&] { return active_pools_json(*view, *ctx.who); };
  co_return json_response(co_await ctx.made(std::move(look)));
}

awaitable<http_response> post_whoami(request_context& ctx) {
  const auto body = co_await ctx.json_body(longest_machine_wish);
  const auto view = co_await ctx.view();
  const auto credential = ctx.head().header("authorization");
  const bool discovers = ctx.who->name() == "machines/" + std::string(unknown_machine);
  const auto token = discovers ? credential.substr(credential.rfind(' ') + 1) : std::string_view();
  auto look = [&] { return whoami_json(*view, body, *ctx.who, token); };
  co_return json_response(co_await ctx.made(std::move(look)));
}

} // namespace

void add_machine_routes(router& routes) {
  const std::pair<std::string, pool_move> moves[] = {{"addMachines", pool_move::add},
                                                     {"removeMachines", pool_move::remove},
                                                     {"allocateMachines", pool_move::allocate},
                                                     {"releaseMachines", pool_move::release}};
  for (const auto& one : moves)
    routes.add(http_method::post, "pools/{key*}/" + one.first,
               admit::right("pools", "action:" + one.first, "key"),
               [move = one.second](request_context& ctx) { return move_machines(ctx, move); });
  routes.add(http_method::get, "pools/{key*}/status", admit::right("pools", "get", "key"), get_pool_status);
  routes.add(http_method::get, "pools-active", admit::own_view(), get_active_pools);
  routes.add(http_method::post, "machines/{key}/releaseToPool",
             admit::right("machines", "update:/Pool", "key"), release_machine);
  routes.add(http_method::post, "machines/{key}/approve", admit::right("machines", "update:/Meta", "key"),
             approve_machine);
  const auto writing = [](machine_planner plan_of, bool names_machine = true) {
    return [=](request_context& ctx) { return write_hardware(ctx, plan_of, names_machine); };
  };
  routes.add(http_method::post, "inventory", admit::part_of_right("machines", "whoami"),
             writing(plan_recognition, false));
  routes.add(http_method::post, "machines/{key}/inventory", admit::right("machines", "update:/Meta", "key"),
             writing(plan_inventory));
  routes.add(http_method::del, "machines/{key}/inventory", admit::right("machines", "update:/Meta", "key"),
             writing(plan_inventory_removal));
  routes.add(http_method::post, "machines/{key}/use-order", admit::right("machines", "update:/Workflow", "key"),
             writing(plan_order_use));
  routes.add(http_method::post, "machines/{key}/next-token", admit::right("machines", "token", "key"),
             post_next_token);
  // The grants name users, which a machine's token must not learn.
  routes.add(http_method::get, "machines/{key}/grants", admit::right("users", "list"), get_machine_grants);
  routes.add(http_method::post, "whoami", admit::part_of_right("machines", "whoami"), post_whoami);
}

} // namespace holdfast::api
