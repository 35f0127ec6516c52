#include "actors/api/rebar/content/content_routes.hpp"

#include "actors/api/objects/run_write.hpp"
#include "objects/etag.hpp"
#include "rebar/content/backing_store.hpp"
#include "rebar/content/content_layers.hpp"
#include "rebar/content/features.hpp"
#include "store/transaction_codec.hpp"
#include "util/http_status.hpp"

namespace holdfast::api {
namespace {

using boost::asio::awaitable;
using net::http_method;
using net::http_response;

constexpr std::size_t pack_objects_a_step = 512;

awaitable<http_response> list_contents(request_context& ctx) {
  if (!ctx.may("contents", "list", ""))
    co_return json_response("[]");
  const auto view = co_await ctx.view();
  auto sum = [&] {
    backing_counts writable(view);
    while (!writable.step(pack_objects_a_step)) {
    }
    return content_summaries(*view, writable.summary(), claimed_features());
  };
  co_return json_response(co_await ctx.made(std::move(sum)));
}

awaitable<http_response> get_content(request_context& ctx) {
  const auto name = ctx.param("name");
  const auto view = co_await ctx.view();
  if (name == backing_store) {
    auto write = [&] {
      backing_text writable(view, *ctx.who);
      while (!writable.step(pack_objects_a_step)) {
      }
      return writable.take();
    };
    co_return json_response(co_await ctx.made(std::move(write)));
  }
  auto text = content_text(*view, name);
  if (!text)
    throw api_error({"contents",
                     std::string(name),
                     ctx.head().method_name,
                     {"No such content store"},
                     http_status::not_found});
  auto show = [&] { return shown_pack(*ctx.who, *text); };
  auto response = json_response(co_await ctx.made(std::move(show)));
  response.headers.emplace_back("ETag", etag_of(view->get(contents_prefix, name)->rev));
  co_return response;
}

/// Takes the body because reading it can replace `ctx.who`, to which the request points.
content_request request_of(request_context& ctx, std::string body) {
  ctx.most_changes = msg::transaction_limits{}.operations; // a pack cannot be changed in steps
  content_request out;
  out.name = ctx.param("name");
  out.method = ctx.head().method_name;
  out.body = std::move(body);
  out.asker = ctx.who.get();
  out.now = ctx.shared.now();
  out.check = [&ctx](std::string_view prefix, std::string_view action, std::string_view key) {
    ctx.require(prefix, action, key);
  };
  return out;
}

awaitable<http_response> put_content(request_context& ctx) {
  auto body = co_await ctx.json_body();
  auto request = request_of(ctx, std::move(body));
  request.replace_writable = ctx.query_flag("replaceWritable");
  request.strict = ctx.query_flag("strict");
  request.features = claimed_features();
  planner plan = [&request](const msg::view_ptr& view) { return plan_content_put(view, request); };
  auto answer = co_await run_write(ctx, std::move(plan));
  co_return answer;
}

awaitable<http_response> delete_content(request_context& ctx) {
  const auto request = request_of(ctx, {});
  planner plan = [&request](const msg::view_ptr& view) { return plan_content_delete(view, request); };
  auto answer = co_await run_write(ctx, std::move(plan));
  co_return answer;
}

} // namespace

void add_content_routes(router& routes) {
  const std::string one = "contents/{name}";
  routes.add(http_method::get, "contents", admit::own_view(), list_contents);
  routes.add(http_method::post, "contents", admit::right("contents", "create"), put_content);
  routes.add(http_method::get, one, admit::right("contents", "get", "name"), get_content);
  routes.add(http_method::put, one, admit::right("contents", "update", "name"), put_content);
  routes.add(http_method::del, one, admit::right("contents", "delete", "name"), delete_content);
}

} // namespace holdfast::api
