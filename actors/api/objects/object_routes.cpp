#include "actors/api/objects/object_routes.hpp"

#include "actors/api/http/client_address.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/objects/long_poll.hpp"
#include "actors/api/objects/run_write.hpp"
#include "objects/access/ownership.hpp"
#include "objects/etag.hpp"
#include "objects/indirect_filters.hpp"
#include "objects/model/model.hpp"
#include "objects/name_rules.hpp"
#include "objects/object_list.hpp"
#include "objects/object_records.hpp"
#include "objects/object_shape.hpp"
#include "objects/object_sight.hpp"
#include "objects/write_plans.hpp"
#include "util/http_status.hpp"
#include "util/ip_text.hpp"
#include "util/json_text.hpp"
#include "util/values.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace holdfast::api {
namespace {

using boost::asio::awaitable;
using net::http_method;
using net::http_response;

constexpr std::size_t objects_a_step = 256;
/// Bytes of a list that are made in one turn of the loop. A longer list is streamed.
constexpr std::size_t list_piece = std::size_t{256} << 10;

/// `view` outlives the result.
list_query decode_query(const request_context& ctx, const kind& desc, const msg::object_view& view) {
  const auto pairs = spelled_out(desc, ctx.head().query, view, *ctx.who);
  auto decoded = parse_list_query(desc, pairs, ctx.head().method_name);
  if (!decoded)
    throw api_error(decoded.error());
  warn_of_misspelled_filter(*decoded, view);
  if (desc.has_params && ctx.query_flag("decode"))
    decoded->decode = [&desc, who = ctx.who, decrypt = installed_model().params.decryptor(desc, view)](
                          json::value& object, json::allocator& memory) {
      // The right to list an object gives no right to its secrets.
      if (const auto key = key_of(desc, object); who->may(desc.name, "getSecure", key))
        decrypt(object, memory);
    };
  return std::move(*decoded);
}

void add_query_warnings(const request_context& ctx, const std::vector<std::string>& of_query,
                        http_response& response) {
  for (const auto& text : of_query)
    add_warning(response, text);
  // Newer clients send these options, so they cannot be refused.
  for (const std::string_view name : {"aggregate", "expand", "commented", "exclude-self"})
    if (const auto text = ctx.head().query_value(name); text && util::parse_bool(*text).value_or(true))
      add_warning(response, std::string(name) + " is not supported on this route and has no effect");
}

std::function<bool(std::string_view)> visibility(const request_context& ctx, const kind& desc) {
  if (ctx.who &&
      (ctx.who->superuser() || (ctx.may(desc.name, "list", "") && !ctx.who->hides_some(desc.name))))
    return {};
  return [who = ctx.who, prefix = desc.name](std::string_view key) {
    return who && who->may(prefix, "list", key) && !who->hidden(prefix, key);
  };
}

/// Whose `Secret` is left out; empty: nobody's.
std::function<bool(std::string_view)> blanked(const request_context& ctx, const kind& desc) {
  if (!has_secret(desc.name) || (ctx.who && ctx.who->superuser()))
    return {};
  return [who = ctx.who, prefix = desc.name](std::string_view key) {
    return hides_secret(who.get(), prefix, key);
  };
}

/// The view ends with this call, so that a slow client keeps no version of the whole store alive.
awaitable<list_answer> make_list(request_context& ctx, bool head, std::vector<std::string>& warnings) {
  const auto& desc = kind_of(ctx);
  const auto view = co_await ctx.view();
  auto make = [&] {
    auto query = decode_query(ctx, desc, *view);
    warnings = query.warnings;
    if (query.counts_only)
      query.limit = 0;
    list_sight sight{visibility(ctx, desc), blanked(ctx, desc)};
    if (sight.visible && ctx.who)
      sight.among = ctx.who->tenant_keys(desc.name);
    list_maker maker(view, desc, std::move(query), std::move(sight), head, ctx.first_loop().indexes.get());
    while (!maker.step(objects_a_step)) {
    }
    return maker.take();
  };
  auto list = co_await ctx.made(std::move(make));
  co_return list;
}

/// A client that takes all as fast as it comes must leave the loop to others between two pieces.
awaitable<std::string> next_list_piece(stored_array& body, boost::asio::any_io_executor loop) {
  co_await boost::asio::post(loop, boost::asio::use_awaitable);
  co_return body.next(list_piece);
}

awaitable<void> list_objects(request_context& ctx) {
  const bool head = ctx.head().method == http_method::head;
  std::vector<std::string> warnings;
  auto list = co_await make_list(ctx, head, warnings);
  const auto size = list.body.size();
  auto answer = json_response({});
  add_query_warnings(ctx, warnings, answer);
  answer.headers.emplace_back("X-DRP-LIST-COUNT", std::to_string(list.returned));
  answer.headers.emplace_back("X-DRP-LIST-FILTER-COUNT", std::to_string(list.matched));
  answer.headers.emplace_back("X-DRP-LIST-TOTAL-COUNT", std::to_string(list.total));
  if (head) { // lets a client poll for changes without reading the list
    const auto view = co_await ctx.view(msg::consistency::local);
    answer.headers.emplace_back("X-Holdfast-Revision",
                                std::to_string(view->last_change(kind_of(ctx).name).value));
  }
  if (head || size <= list_piece) {
    if (!head)
      answer.body = list.body.next(size);
    co_await ctx.exchange->respond(std::move(answer));
    co_return;
  }
  // All of it counts: when the objects are replaced meanwhile, this list alone keeps them in memory.
  net::byte_budget::share held(ctx.first_loop().memory.streamed, ctx.who ? ctx.who->name() : std::string());
  if (!held.resize(size))
    throw api_error(unavailable("GET", "Too many list responses are waiting for slow clients; read them or "
                                       "close those connections, then try again"));
  std::function<awaitable<std::string>()> next = [&list, &ctx] {
    return next_list_piece(list.body, ctx.exchange->executor());
  };
  co_await ctx.exchange->respond_stream(std::move(answer), size, std::move(next));
}

awaitable<http_response> get_object(request_context& ctx) {
  const auto& desc = kind_of(ctx);
  const std::string asked(ctx.param("key"));
  const auto state = co_await await_change(ctx, desc, asked);
  if (!state.object || (ctx.who && ctx.who->hidden(desc.name, state.key)))
    throw api_error(not_found(ctx.head().method_name, desc.name, stored_key(desc, asked)));
  ctx.require(desc.name, "get", state.key); // by now the index may name another object
  if (desc.has_params && ctx.query_flag("decode"))
    ctx.require(desc.name, "getSecure", state.key);
  if (desc.of_agent)
    refuse_foreign_object(ctx.who.get(), *state.object);
  const auto etag = etag_of(state.object->rev);
  http_response answer;
  std::vector<std::string> warnings;
  if (state.unchanged) {
    answer = empty_response(http_status::not_modified);
  } else if (ctx.head().query.empty() && !hides_secret(ctx.who.get(), desc.name, state.key) &&
             !revalidation_pending(*state.view)) {
    answer = json_response({});
    // Not copied, however many ask for it.
    answer.shared = {state.object->json, std::make_shared<msg::object_ref>(state.object)};
  } else {
    auto present = [&] {
      const auto query = ctx.head().query.empty() ? list_query() : decode_query(ctx, desc, *state.view);
      warnings = query.warnings;
      auto text = shown_to(ctx.who.get(), desc.name, state.key,
                           availability(state.view, desc).refreshed_text(*state.object));
      return query.reshapes() ? present_object(desc, query, text) : text;
    };
    answer = json_response(co_await ctx.made(std::move(present)));
  }
  answer.headers.emplace_back("ETag", etag);
  add_query_warnings(ctx, warnings, answer);
  co_return answer;
}

using plan_function = write_plan (*)(const msg::view_ptr&, const write_request&);

awaitable<http_response> change_object(request_context& ctx, plan_function plan, bool with_body) {
  const auto& desc = kind_of(ctx);
  std::string body;
  if (with_body)
    body = co_await ctx.json_body();
  const auto request = write_request_of(ctx, desc, std::string(ctx.param("key")), std::move(body));
  planner attempt = [&request, plan](const msg::view_ptr& view) { return plan(view, request); };
  auto answer = co_await run_write(ctx, std::move(attempt));
  co_return answer;
}

awaitable<http_response> create_object(request_context& ctx) {
  return change_object(ctx, plan_create, true);
}
awaitable<http_response> replace_object(request_context& ctx) {
  return change_object(ctx, plan_replace, true);
}
awaitable<http_response> patch_object(request_context& ctx) {
  return change_object(ctx, plan_patch, true);
}
awaitable<http_response> delete_object(request_context& ctx) {
  return change_object(ctx, plan_delete, false);
}

awaitable<http_response> list_prefixes(request_context&) {
  std::string body = "[";
  for (const auto name : listed_kinds())
    body += (body.size() == 1 ? "" : ",") + json::quoted(name);
  co_return json_response(body + "]");
}

std::string index_text(const index_desc& index) {
  return msg::json_object()
      .text("Type", index.type)
      .flag("Unique", index.unique)
      .flag("Unordered", index.unordered)
      .flag("Regex", index.regex)
      .take();
}

std::string indexes_text(const kind& desc) {
  std::string body = "{";
  for (const auto& index : desc.indexes)
    body += (body.size() == 1 ? "" : ",") + json::quoted(index.name) + ":" + index_text(index);
  return body + "}";
}

awaitable<http_response> all_indexes(request_context&) {
  std::string body = "{";
  for (const auto& desc : all_kinds())
    body += (body.size() == 1 ? "" : ",") + json::quoted(desc.name) + ":" + indexes_text(desc);
  co_return json_response(body + "}");
}

awaitable<http_response> prefix_indexes(request_context& ctx) {
  const auto* desc = find_kind(ctx.param("prefix"));
  if (!desc)
    throw api_error(not_found(ctx.head().method_name, "indexes", ctx.param("prefix")));
  co_return json_response(indexes_text(*desc));
}

awaitable<http_response> one_index(request_context& ctx) {
  const auto* desc = find_kind(ctx.param("prefix"));
  if (!desc)
    throw api_error(not_found(ctx.head().method_name, "indexes", ctx.param("prefix")));
  const auto* index = desc->index(ctx.param("index"));
  co_return json_response(index_text(index ? *index : index_desc{}));
}

} // namespace

awaitable<std::string> find_object_key(services& shared, std::string_view scope, std::string_view asked) {
  const auto* desc = find_kind(scope);
  if (desc == nullptr || !desc->generic)
    co_return std::string(asked);
  if (asked.find(':') != std::string_view::npos) {
    const auto now = co_await shared.store.read(msg::consistency::local);
    if (auto known = now.view ? locate(*desc, asked, *now.view) : std::nullopt)
      co_return std::move(*known);
  }
  co_return stored_key(*desc, asked);
}

const kind& kind_of(const request_context& ctx) {
  const auto named = ctx.param("prefix");
  const auto* desc = find_kind(named.empty() ? ctx.path.substr(0, ctx.path.find('/')) : named);
  if (!desc || !desc->generic)
    throw api_error(no_route(ctx.head().method_name, ctx.head().path));
  return *desc;
}

write_request write_request_of(request_context& ctx, const kind& desc, std::string key, std::string body) {
  write_request request;
  request.desc = &desc;
  request.key = std::move(key);
  request.method = ctx.head().method_name;
  request.body = std::move(body);
  request.force = ctx.force();
  request.strict = ctx.query_flag("strict");
  request.declarative = ctx.query_flag("declarative");
  request.now = ctx.shared.now();
  if (request.key.empty()) // only a creation needs them
    request.fresh = draw_fresh_values();
  request.asker = ctx.who.get();
  request.client_ip = net::without_port(client_of(ctx.head()));
  request.check = [&ctx, &desc](std::string_view action, std::string_view object) {
    if (ctx.who && ctx.who->superuser())
      return;
    // A hidden object answers as a missing one, so that nobody learns that it exists.
    if (action != "create" && ctx.who && ctx.who->hidden(desc.name, object))
      throw api_error(not_found(ctx.head().method_name, desc.name, object));
    ctx.require(desc.name, action, object);
  };
  return request;
}

void add_object_routes(router& routes) {
  routes.add(http_method::get, "objects", admit::every_account(), list_prefixes);
  routes.add(http_method::get, "indexes", admit::every_account(), all_indexes);
  routes.add(http_method::get, "indexes/{prefix}", admit::every_account(), prefix_indexes);
  routes.add(http_method::get, "indexes/{prefix}/{index}", admit::every_account(), one_index);
  for (const auto& desc : all_kinds()) {
    if (!desc.generic)
      continue;
    const std::string all(desc.name);
    const std::string one = all + "/{key*}";
    routes.add_store_read(all, admit::own_view(), raw_handler{list_objects});
    const auto add_fast = [&routes](http_method method, const std::string& pattern, admit who,
                                    plain_handler run) {
      routes.add({.method = method,
                  .pattern = pattern,
                  .who = std::move(who),
                  .run = std::move(run),
                  .fast = true,
                  .reads_store = method == http_method::get});
    };
    add_fast(http_method::post, all, admit::part_of_right(all, "create"), create_object);
    add_fast(http_method::get, one, admit::right(all, "get", "key"), get_object);
    add_fast(http_method::put, one, admit::right(all, "update", "key"), replace_object);
    add_fast(http_method::patch, one, admit::part_of_right(all, "update", "key"), patch_object);
    add_fast(http_method::del, one, admit::right(all, "delete", "key"), delete_object);
  }
}

} // namespace holdfast::api
