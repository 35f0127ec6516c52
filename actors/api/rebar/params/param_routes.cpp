#include "actors/api/rebar/params/param_routes.hpp"

#include "actors/api/access/sealing_secret.hpp"
#include "actors/api/objects/object_routes.hpp"
#include "actors/api/objects/run_write.hpp"
#include "crypto/random.hpp"
#include "objects/access/identity.hpp"
#include "objects/access/ownership.hpp"
#include "objects/etag.hpp"
#include "objects/object_records.hpp"
#include "objects/object_shape.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/params/param_values.hpp"
#include "rebar/params/secure_values.hpp"
#include "store/param_secret.hpp"
#include "store/system_secrets.hpp"
#include "util/http_status.hpp"
#include "util/log_line.hpp"

namespace holdfast::api {
namespace {

using boost::asio::awaitable;
using net::http_method;
using net::http_response;

/// The object of a sub-resource, readable by the asker; throws 404 and AUTH errors.
json::document load_object(const request_context& ctx, const kind& desc, const msg::object_view& view) {
  const auto asked = ctx.param("key");
  const auto key = locate(desc, asked, view);
  ctx.require(desc.name, "get", key ? std::string_view(*key) : asked);
  const bool shown = key && !(ctx.who && ctx.who->hidden(desc.name, *key));
  auto doc = json::parse_stored(shown ? view.get(desc.name, *key) : nullptr);
  if (!doc)
    throw api_error(not_found(ctx.head().method_name, desc.name, asked));
  if (desc.of_agent)
    refuse_foreign_object(ctx.who.get(), json::text_at(*doc, "Machine"));
  return std::move(*doc);
}

/// Adds the ETag that a write of this sub-resource takes in If-Match. Merged values also depend on other objects, and get none.
http_response with_object_etag(const request_context& ctx, const msg::object_view& view, std::string body) {
  auto response = json_response(std::move(body));
  const auto& desc = kind_of(ctx);
  const auto stored = view.get(desc.name, locate(desc, ctx.param("key"), view).value_or(""));
  if (stored && !ctx.query_flag("aggregate") && !ctx.query_flag("compose"))
    response.headers.emplace_back("ETag", etag_of(stored->rev));
  return response;
}

param_query query_of(const request_context& ctx, const kind& desc, const json::value& object) {
  param_query out;
  out.aggregate = ctx.query_flag("aggregate");
  out.compose = ctx.query_flag("compose");
  out.decode = ctx.query_flag("decode");
  if (out.decode)
    ctx.require(desc.name, "getSecure", key_of(desc, object));
  if (const auto names = ctx.head().query_value("params")) {
    out.only = true;
    std::string_view rest = *names;
    while (!rest.empty()) {
      const auto end = std::min(rest.find(','), rest.size());
      out.names.emplace_back(rest.substr(0, end));
      rest.remove_prefix(std::min(end + 1, rest.size()));
    }
  }
  return out;
}

awaitable<http_response> get_params(request_context& ctx) {
  const auto& desc = kind_of(ctx);
  const auto view = co_await ctx.view();
  auto merge = [&] {
    const auto object = load_object(ctx, desc, *view);
    return json::compact(params_of(*view, desc, object, query_of(ctx, desc, object), ctx.who.get()).values);
  };
  co_return with_object_etag(ctx, *view, co_await ctx.made(std::move(merge)));
}

awaitable<http_response> get_param(request_context& ctx) {
  const auto& desc = kind_of(ctx);
  const auto view = co_await ctx.view();
  auto merge = [&] {
    const auto object = load_object(ctx, desc, *view);
    auto query = query_of(ctx, desc, object);
    query.only = true;
    query.names = {std::string(ctx.param("param"))};
    query.aggregate = query.aggregate || query.compose;
    const auto params = params_of(*view, desc, object, query, ctx.who.get());
    if (const auto from = params.withheld.find(ctx.param("param")); from != params.withheld.end())
      throw api_error(claim_missing(ctx.head().target, from->second.prefix, "get", from->second.key));
    if (const auto from = params.left_sealed.find(ctx.param("param")); from != params.left_sealed.end())
      throw api_error(claim_missing(ctx.head().target, from->second.prefix, "getSecure", from->second.key));
    const auto* found = json::member(params.values, ctx.param("param"));
    return found ? json::compact(*found) : std::string("null");
  };
  co_return with_object_etag(ctx, *view, co_await ctx.made(std::move(merge)));
}

awaitable<http_response> change_params(request_context& ctx, param_change what) {
  const auto& desc = kind_of(ctx);
  std::string body;
  if (what != param_change::remove_one)
    body = co_await ctx.json_body();
  const auto request = write_request_of(ctx, desc, std::string(ctx.param("key")), std::move(body));
  const std::string param(ctx.param("param"));
  planner plan = [&](const msg::view_ptr& view) { return plan_params(view, request, what, param); };
  auto answer = co_await run_write(ctx, std::move(plan));
  co_return answer;
}

awaitable<http_response> get_meta(request_context& ctx) {
  const auto& desc = kind_of(ctx);
  const auto view = co_await ctx.view();
  auto read = [&] {
    const auto object = load_object(ctx, desc, *view);
    const auto* meta = json::member(object, "Meta");
    return meta ? json::compact(*meta) : std::string("{}");
  };
  co_return with_object_etag(ctx, *view, co_await ctx.made(std::move(read)));
}

awaitable<http_response> patch_meta(request_context& ctx) {
  const auto& desc = kind_of(ctx);
  std::string body = co_await ctx.json_body();
  const auto request = write_request_of(ctx, desc, std::string(ctx.param("key")), std::move(body));
  planner plan = [&](const msg::view_ptr& view) { return plan_meta(view, request); };
  auto answer = co_await run_write(ctx, std::move(plan));
  co_return answer;
}

/// That there is one, and the asker may read it.
awaitable<void> check_object(request_context& ctx, const kind& desc, const msg::object_view& view) {
  auto read = [&] { return load_object(ctx, desc, view).IsObject(); };
  co_await ctx.made(std::move(read));
}

awaitable<http_response> get_public_key(request_context& ctx) {
  const auto& desc = kind_of(ctx);
  const auto view = co_await ctx.view();
  const auto key = locate(desc, ctx.param("key"), *view);
  if (!key || ctx.who->hidden(desc.name, *key))
    throw api_error(not_found(ctx.head().method_name, desc.name, ctx.param("key")));
  const auto secret = co_await param_secret(ctx);
  co_return json_response(json::quoted(public_key_of(*view, secret, desc.name, *key)));
}

awaitable<http_response> get_param_secret(request_context& ctx) {
  const auto secret = co_await param_secret(ctx);
  msg::log_line("param_secret_read").with("principal", ctx.who->name()).warn();
  co_return json_response(json::quoted(secret));
}

write_plan plan_param_secret(const msg::view_ptr& view, const std::string& body, bool force) {
  constexpr std::size_t least = 32;
  const auto refuse = [](const char* text, unsigned code) {
    throw api_error({"system", "param-secret", "PUT", {text}, code});
  };
  const auto given = json::parse(body);
  if (!given || json::text(*given).size() < least)
    refuse("The secret must be a JSON string of at least 32 bytes, as returned by GET",
           http_status::unprocessable_content);
  const auto known = read_param_secret(*view);
  if (!known.empty() && known != json::text(*given) && !force)
    refuse("A different secret is already set. ?force=true replaces it: values sealed with the old secret "
           "can then no longer be decrypted",
           http_status::conflict);
  transaction_draft draft(view);
  draft.put(secrets_prefix, msg::secure_param_secret, msg::secret_json(json::text(*given)));
  draft.forget_if_unchanged(secrets_prefix, msg::secure_param_secret);
  return {draft.take(), http_status::no_content, {}};
}

awaitable<http_response> put_param_secret(request_context& ctx) {
  constexpr std::size_t longest = 1024;
  const auto body = co_await ctx.json_body(longest);
  planner plan = [&](const msg::view_ptr& view) { return plan_param_secret(view, body, ctx.force()); };
  auto answer = co_await run_write(ctx, std::move(plan));
  co_return answer;
}

/// Without plugins no object has actions.
awaitable<http_response> list_actions(request_context& ctx) {
  const auto& desc = kind_of(ctx);
  const auto view = co_await ctx.view();
  co_await check_object(ctx, desc, *view);
  co_return json_response("[]");
}

awaitable<http_response> get_action(request_context& ctx) {
  const auto& desc = kind_of(ctx);
  const auto view = co_await ctx.view();
  co_await check_object(ctx, desc, *view);
  throw api_error({std::string(desc.name),
                   std::string(ctx.param("key")),
                   "GET",
                   {std::string(ctx.param("command")) + ": Not Found"},
                   http_status::not_found});
}

awaitable<http_response> run_action(request_context& ctx) {
  const auto& desc = kind_of(ctx);
  const std::string command(ctx.param("command"));
  ctx.require(desc.name, "action:" + command, ctx.param("key"));
  const auto view = co_await ctx.view();
  co_await check_object(ctx, desc, *view);
  throw api_error({std::string(desc.name),
                   std::string(ctx.param("key")),
                   "INVOKE",
                   {"Action " + command + " on " + std::string(desc.name) + ": Not Found"},
                   http_status::not_found});
}

void add_actions(router& routes, const std::string& prefix, const std::string& head) {
  const auto get = admit::right(prefix, "get", "key");
  routes.add(http_method::get, head, get, list_actions);
  routes.add(http_method::get, head + "/{command}", get, get_action);
  routes.add(http_method::post, head + "/{command}", admit::part_of_right(prefix, "action", "key"),
             run_action);
}

void add_params(router& routes, const std::string& prefix, const std::string& all) {
  const auto get = admit::right(prefix, "get", "key");
  const auto update = admit::part_of_right(prefix, "update", "key");
  const auto change = [](param_change what) {
    return [what](request_context& ctx) { return change_params(ctx, what); };
  };
  const auto one = all + "/{param*}";
  routes.add_store_read(all, get, get_params);
  routes.add(http_method::post, all, update, change(param_change::replace_all));
  routes.add(http_method::patch, all, update, change(param_change::patch_all));
  routes.add_store_read(one, get, get_param);
  routes.add(http_method::post, one, update, change(param_change::set_one));
  routes.add(http_method::del, one, update, change(param_change::remove_one));
}

} // namespace

void add_param_routes(router& routes) {
  routes.add_store_read("meta/{prefix}/{key*}", admit::right("", "get", "key"), get_meta);
  routes.add(http_method::patch, "meta/{prefix}/{key*}", admit::part_of_right("", "update", "key"),
             patch_meta);
  routes.add(http_method::get, "system/param-secret", admit::superuser(), get_param_secret);
  routes.add(http_method::put, "system/param-secret", admit::superuser(), put_param_secret);
  for (const auto& desc : all_kinds()) {
    if (!desc.generic)
      continue;
    const std::string prefix(desc.name);
    const auto one = prefix + "/{key*}";
    add_actions(routes, prefix, one + "/" + std::string(desc.actions));
    if (!desc.has_params)
      continue;
    add_params(routes, prefix, one + "/params");
    routes.add(http_method::get, one + "/pubkey", admit::right(prefix, "updateSecure", "key"),
               get_public_key);
  }
}

} // namespace holdfast::api
