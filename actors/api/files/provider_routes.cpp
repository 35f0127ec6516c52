#include "actors/api/files/file_routes.hpp"
#include "actors/api/files/receive_body.hpp"
#include "actors/api/files/send_file.hpp"
#include "actors/api/http/router.hpp"
#include "actors/api/objects/run_write.hpp"
#include "objects/file_lists.hpp"
#include "store/file_path.hpp"
#include "util/json_text.hpp"
#include "util/work_meter.hpp"

namespace holdfast::api {

namespace {

using boost::asio::awaitable;
using net::http_method;
using net::http_response;

constexpr std::string_view providers = "plugin_providers";

awaitable<http_response> list_providers(request_context& ctx) {
  const auto view = co_await ctx.view();
  auto list = [&ctx, &view] {
    std::vector<std::string> out;
    view->scan(msg::providers_prefix, "", [&](std::string_view name, const msg::object_ref&) {
      msg::work_meter::spend();
      if (ctx.may(providers, "list", name) && !ctx.who->hidden(providers, name))
        out.push_back(describe_provider(name));
      return true;
    });
    return msg::json_list(out);
  };
  co_return json_response(co_await ctx.made(std::move(list)));
}

/// The name in the path; 404 when the asker's tenant hides that provider.
std::string provider_asked(const request_context& ctx) {
  if (ctx.who->hidden(providers, ctx.param("name")))
    throw api_error(not_found(ctx.head().method_name, providers, ctx.param("name")));
  return std::string(ctx.param("name"));
}

awaitable<http_response> get_provider(request_context& ctx) {
  const auto name = provider_asked(ctx);
  const auto view = co_await ctx.view();
  if (!find_file(*view, providers, name))
    throw api_error(not_found(ctx.head().method_name, providers, name));
  co_return json_response(describe_provider(name));
}

awaitable<void> get_program(request_context& ctx) {
  auto name = provider_asked(ctx);
  co_await send_file(ctx, std::string(providers), std::move(name));
}

awaitable<void> post_provider_program(request_context& ctx) {
  auto name = provider_asked(ctx);
  const auto defect = msg::path_defect(name);
  if (!defect.empty()) {
    const file_failure why{http_status::unprocessable_content, "Invalid provider name: " + defect};
    throw api_error(file_error(why, providers, name, ctx.head().method_name));
  }
  received_upload what{std::string(providers), std::move(name)};
  co_await receive_upload(ctx, std::move(what));
}

/// Answers with the provider as it was, as for every other object.
awaitable<http_response> delete_provider(request_context& ctx) {
  const auto name = provider_asked(ctx);
  const auto& method = ctx.head().method_name;
  planner plan = [&name, &method](const msg::view_ptr& view) {
    if (!find_file(*view, providers, name))
      throw api_error(not_found(method, providers, name));
    auto out = plan_file_delete(view, providers, name);
    out.status = http_status::ok;
    out.body = describe_provider(name);
    return out;
  };
  auto answer = co_await run_write(ctx, std::move(plan));
  co_return answer;
}

} // namespace

void add_provider_routes(router& routes) {
  const std::string prefix(providers);
  const auto one = prefix + "/{name}";
  const auto get = admit::right(prefix, "get", "name");
  const auto create = admit::right(prefix, "create", "name");
  routes.add(http_method::get, prefix, admit::own_view(), list_providers);
  routes.add(http_method::get, one, get, get_provider);
  routes.add(route{http_method::get, one + "/binary", get, raw_handler{get_program}});
  routes.add(route{http_method::post, one, create, raw_handler{post_provider_program}});
  routes.add(http_method::del, one, admit::right(prefix, "delete", "name"), delete_provider);
}

} // namespace holdfast::api
