#include "actors/api/rebar/render/render_routes.hpp"

#include "actors/api/http/first_loop.hpp"
#include "objects/object_records.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/render/render.hpp"
#include "util/limit_values.hpp"

namespace holdfast::api {
namespace {

using boost::asio::awaitable;
using net::http_response;

rendering::request request_of(const request_context& ctx, const msg::object_view& view, object_name subject) {
  return {.view = view,
          .caller = *ctx.who,
          .server = ctx.first_loop().node.facts_for(ctx.head()),
          .now = ctx.shared.now(),
          .machine = {},
          .os = std::string(ctx.head().query_value("os").value_or("")),
          .subject = std::move(subject)};
}

awaitable<http_response> respond_rendered(request_context& ctx, std::function<rendering::result()> work) {
  auto result = co_await ctx.made(std::move(work));
  auto response = json_response(std::move(result.json));
  response.headers.emplace_back("Cache-Control", "no-store");
  for (const auto& warning : result.warnings)
    add_warning(response, warning);
  co_return response;
}

/// The key of an object that the caller may get.
std::string visible_key(const request_context& ctx, const msg::object_view& view, std::string_view prefix,
                        std::string_view asked) {
  const auto key = locate(*find_kind(prefix), asked, view);
  ctx.require(prefix, "get", key.value_or(std::string(asked)));
  if (!key || !view.get(prefix, *key) || ctx.who->hidden(prefix, *key))
    throw api_error(not_found(ctx.head().method_name, prefix, asked));
  return *key;
}

rendering::request preview_of(const request_context& ctx, const msg::object_view& view,
                              std::string_view prefix) {
  auto out = request_of(ctx, view, {std::string(prefix), visible_key(ctx, view, prefix, ctx.param("key"))});
  out.machine =
      prefix == "machines" ? out.subject.key : visible_key(ctx, view, "machines", ctx.param("machine"));
  out.reveal = ctx.query_flag("decode");
  return out;
}

awaitable<http_response> preview_stored(request_context& ctx, std::string_view prefix) {
  const auto view = co_await ctx.view();
  const auto asked = preview_of(ctx, *view, prefix);
  std::function<rendering::result()> work = [&asked] {
    const auto& [kind, key] = asked.subject;
    if (kind != "templates")
      return rendering::object_templates(asked);
    const auto stored = json::parse_stored(asked.view.get(kind, key));
    return rendering::single_template(asked, key, stored ? json::text_at(*stored, "Contents") : "");
  };
  co_return co_await respond_rendered(ctx, std::move(work));
}

awaitable<http_response> preview_body(request_context& ctx) {
  const auto body = co_await ctx.body(msg::limit_of::template_source);
  const auto view = co_await ctx.view();
  const auto asked = preview_of(ctx, *view, "machines");
  std::function<rendering::result()> work = [&] {
    return rendering::single_template(asked, "request", body);
  };
  co_return co_await respond_rendered(ctx, std::move(work));
}

} // namespace

awaitable<http_response> respond_with_actions(request_context& ctx, msg::view_ptr view, std::string job) {
  auto asked = request_of(ctx, *view, {"jobs", std::move(job)});
  asked.reveal = true;
  std::function<rendering::result()> work = [&asked] {
    const auto stored = json::parse_stored(asked.view.get("jobs", asked.subject.key));
    if (!stored)
      throw api_error(not_found("GET", "jobs", asked.subject.key));
    asked.machine = json::text_at(*stored, "Machine");
    return rendering::job_actions(asked, *stored);
  };
  co_return co_await respond_rendered(ctx, std::move(work));
}

void add_render_routes(router& routes) {
  for (const std::string_view prefix : {"bootenvs", "stages", "tasks", "templates"})
    routes.add(net::http_method::get, std::string(prefix) + "/{key}/render/{machine}",
               admit::right(std::string(prefix), "get", "key"),
               [prefix](request_context& ctx) { return preview_stored(ctx, prefix); });
  routes.add(net::http_method::post, "machines/{key}/render", admit::right("machines", "get", "key"),
             preview_body);
}

} // namespace holdfast::api
