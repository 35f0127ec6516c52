#include "actors/api/rebar/absent_routes.hpp"

#include "actors/api/http/router.hpp"
#include "util/http_status.hpp"

namespace holdfast::api {
namespace {

using boost::asio::awaitable;
using net::http_method;
using net::http_response;

awaitable<http_response> list_nothing(request_context&) {
  co_return json_response("[]");
}

awaitable<http_response> no_system_action(request_context& ctx) {
  throw api_error({"profiles",
                   "global",
                   ctx.head().method_name,
                   {std::string(ctx.param("command")) + ": Not Found"},
                   http_status::not_found});
  co_return http_response{};
}

awaitable<http_response> run_system_action(request_context& ctx) {
  const std::string command(ctx.param("command"));
  ctx.require("system", "action:" + command, "");
  throw api_error({"system",
                   "global",
                   "INVOKE",
                   {"Action " + command + " on system: Not Found"},
                   http_status::not_found});
  co_return http_response{};
}

awaitable<http_response> no_upgrade(request_context& ctx) {
  throw api_error({"system",
                   "upgrade",
                   ctx.head().method_name,
                   {"This server is upgraded with its packages: install the package holdfastd on all "
                    "members, then run holdfast ha upgrade. Nothing was kept"},
                   http_status::not_implemented});
  co_return http_response{};
}

/// A route of the original that belongs to provisioning proper.
struct absent_route {
  http_method method;
  const char* pattern;
  const char* scope;
  const char* action;
  const char* sentence;
};

constexpr const char* renders_nothing = "This server renders templates only for machines";
constexpr const char* leases_nothing = "This server stores subnets but does not allocate addresses from them";
constexpr absent_route provisioning_routes[] = {
    {http_method::post, "clusters/{key}/render", "clusters", "get", renders_nothing},
    {http_method::post, "resource_brokers/{key}/render", "resource_brokers", "get", renders_nothing},
    {http_method::post, "subnets/{key}/allocate", "subnets", "update", leases_nothing},
    {http_method::del, "subnets/{key}/release/{address}", "subnets", "update", leases_nothing},
    {http_method::del, "bootenvs/{key}/purgeLocal", "bootenvs", "update",
     "This server installs nothing from ISOs, so a bootenv has no unpacked files to purge"},
    {http_method::post, "machines/{key}/pick/{agent}", "machines", "update",
     "This server keeps work_orders and does not act on them"},
};

awaitable<http_response> refuse_provisioning(request_context& ctx, const absent_route& asked) {
  throw api_error({asked.scope,
                   std::string(ctx.param("key")),
                   ctx.head().method_name,
                   {asked.sentence},
                   http_status::not_implemented});
  co_return http_response{};
}

} // namespace

void add_absent_routes(router& routes) {
  const auto act = admit::part_of_right("system", "action");
  routes.add(http_method::get, "system/actions", admit::own_view(), list_nothing);
  routes.add(http_method::get, "system/actions/{command}", act, no_system_action);
  routes.add(http_method::post, "system/actions/{command}", act, run_system_action);
  routes.add(http_method::post, "system/upgrade", admit::right("system", "upgrade"), no_upgrade);
  for (const auto& one : provisioning_routes) // Requirement: API-36.
    routes.add(one.method, one.pattern, admit::right(one.scope, one.action, "key"),
               [&one](request_context& ctx) { return refuse_provisioning(ctx, one); });
}

} // namespace holdfast::api
