#include "actors/api/keys/key_routes.hpp"

#include "actors/api/access/sealing_secret.hpp"
#include "actors/api/http/client_address.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/preconditions.hpp"
#include "actors/api/keys/key_expiry.hpp"
#include "actors/api/objects/run_write.hpp"
#include "crypto/digest.hpp"
#include "objects/access/identity.hpp"
#include "objects/etag.hpp"
#include "objects/keys/key_list.hpp"
#include "objects/keys/key_writes.hpp"
#include "store/cluster_records.hpp"
#include "util/json_text.hpp"
#include "util/limit_values.hpp"
#include "util/wall_clock.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <charconv>

namespace holdfast::api {

namespace {

using key_response = boost::asio::awaitable<net::http_response>;

constexpr std::chrono::milliseconds lag_poll{250};

/// A misspelt `sealed` or `ttl` must not be ignored.
void require_known_options(const request_context& ctx, std::initializer_list<std::string_view> known) {
  for (const auto& [name, text] : ctx.head().query) {
    if (name != "consistency" && name != "force" && std::ranges::count(known, name) == 0)
      refuse_key(http_status::bad_request, ctx.param("key"),
                 fmt::format("Unknown query parameter {}; this request takes [{}]", json::quoted(name),
                             fmt::join(known, ", ")));
  }
}

std::string requested_key(const request_context& ctx, std::string_view action) {
  auto key = ctx.head().path.substr(std::string_view("/api/v3/kv/").size()); // the router drops a final slash
  require_key_name(key);
  require_key_permission(*ctx.who, action, key);
  return key;
}

/// An older active would neither renew nor expire keys.
void require_keys_format(const request_context& ctx, const msg::object_view& view) {
  if (view.count(msg::keys_prefix) > 0 || ctx.first_loop().node.is_paired())
    return;
  const auto routing = ctx.first_loop().routing();
  const auto stored = view.get(msg::cluster_prefix, msg::global_key);
  msg::global_record global;
  if (routing && routing->clustered && stored && msg::parse_record(stored->json, global) &&
      global.format < msg::keys_format)
    refuse_key(http_status::not_implemented, "",
               "Keys need log format 3: upgrade every member, then run holdfast ha upgrade --finish");
}

/// The revision that the first attempt of a repeated request wrote; 0 if its keys have changed since.
std::uint64_t first_revision(const msg::object_view& view, const key_transaction& wanted) {
  for (const auto& [key, change] : wanted.changes) {
    const auto stored = view.get(msg::keys_prefix, key);
    if (stored && parse_key_value(stored->json).request == wanted.request)
      return stored->rev.value;
  }
  return 0;
}

/// Evaluates the conditional headers of a PUT or DELETE before any other rule.
void apply_key_headers(const request_context& ctx, const msg::object_view& view, key_transaction& wanted) {
  const auto& [key, change] = *wanted.changes.begin();
  const auto stored = view.get(msg::keys_prefix, key);
  const auto headers = read_preconditions(ctx.head());
  const auto violation =
      headers.empty()
          ? ""
          : headers.violation(stored ? std::optional(resource_version{etag_of(stored->rev)}) : std::nullopt);
  if (!violation.empty()) {
    error_body refusal{"kv",
                       std::string(key),
                       "KeyError",
                       {violation + ". Nothing was changed"},
                       http_status::precondition_failed};
    if (stored && !headers.if_match.empty() && !etag_matches_strongly(headers.if_match, etag_of(stored->rev)))
      refusal.cause = "stale-etag";
    throw api_error(refusal);
  }
  if (!stored && !change.value)
    throw api_error(not_found("DELETE", "kv", key));
  if (stored && headers.if_match.find('"') != std::string::npos)
    wanted.conditions[key] = stored->rev.value;
}

key_response write_keys(request_context& ctx, key_transaction& wanted) {
  auto view = ctx.view_at_once(msg::consistency::local);
  if (!view)
    view = co_await ctx.view(msg::consistency::local);
  require_keys_format(ctx, *view);
  if (std::ranges::any_of(wanted.changes, [](const auto& one) { return one.second.sealed; }))
    co_await param_secret(ctx);
  if (const auto scoped = ctx.scoped_idempotency_key(); !scoped.empty()) {
    wanted.request = net::sha256_hex(scoped).substr(0, 16);
    // The digest of the body enters the log, where it would let a reader guess a short sealed value.
    view = co_await ctx.view(msg::consistency::local);
    if (std::ranges::any_of(wanted.changes, [&view](const auto& one) {
          return one.second.value && (one.second.sealed || view->get(msg::sealed_keys_prefix, one.first));
        }))
      ctx.body_digest = net::hmac_sha256_hex(read_param_secret(*view), ctx.body_digest);
  }
  view.reset();
  if (std::ranges::any_of(wanted.changes, [](const auto& one) { return one.second.ttl_ms != 0; }))
    wanted.origin = {ctx.who->name(), std::string(client_of(ctx.head())), msg::wall_ms()};
  planner plan = [&ctx, &wanted](const msg::view_ptr& over) {
    if (ctx.head().method != net::http_method::post)
      apply_key_headers(ctx, *over, wanted);
    return write_plan{plan_key_transaction(over, *ctx.who, wanted), http_status::ok, "{}"};
  };
  auto response = co_await run_write(ctx, std::move(plan));
  if (response.status != http_status::ok)
    co_return response;
  auto revision = ctx.written_at;
  if (!ctx.wrote && !wanted.request.empty()) {
    view = co_await ctx.view(msg::consistency::local);
    auto find = [&] { return first_revision(*view, wanted); };
    revision = co_await ctx.made(find);
  }
  response.body = fmt::format(R"({{"Revision":{}}})", revision);
  if (revision != 0)
    response.headers.emplace_back("ETag", etag_of({revision}));
  co_return response;
}

key_response put_key(request_context& ctx) {
  require_known_options(ctx, {"ttl", "sealed"});
  const auto key = requested_key(ctx, "update");
  key_transaction wanted;
  auto& change = wanted.changes[key];
  if (ctx.head().query_value("sealed") == "") // an unset shell variable must not store a secret in plain text
    refuse_key(http_status::bad_request, ctx.param("key"), "sealed must be true or false");
  change.sealed = ctx.query_flag("sealed");
  if (const auto ttl = ctx.head().query_value("ttl"))
    change.ttl_ms = parse_key_lifetime(key, *ttl);
  const auto max_bytes = msg::limit_of::key_value;
  change.value = co_await ctx.body(max_bytes);
  co_return co_await write_keys(ctx, wanted);
}

key_response delete_key(request_context& ctx) {
  require_known_options(ctx, {});
  key_transaction wanted;
  wanted.changes[requested_key(ctx, "delete")] = {};
  co_return co_await write_keys(ctx, wanted);
}

key_response post_key_transaction(request_context& ctx) {
  require_known_options(ctx, {});
  if (!read_preconditions(ctx.head()).empty())
    refuse_key(http_status::bad_request, "",
               "A transaction takes its conditions in the body, not in headers");
  const auto body = co_await ctx.json_body();
  auto parse = [&body] { return parse_key_transaction(body); };
  auto wanted = co_await ctx.made(parse);
  co_return co_await write_keys(ctx, wanted);
}

key_response get_key(request_context& ctx) {
  require_known_options(ctx, {"decode"});
  const auto key = requested_key(ctx, "get");
  auto view = ctx.view_at_once();
  if (!view)
    view = co_await ctx.view();
  const auto stored = view->get(msg::keys_prefix, key);
  if (!stored)
    throw api_error(not_found(ctx.head().method_name, "kv", key));
  const auto etag = etag_of(stored->rev);
  net::http_response response;
  response.content_type = "application/octet-stream";
  response.headers = {{"ETag", etag}, {"X-Content-Type-Options", "nosniff"}};
  if (view->get(msg::sealed_keys_prefix, key)) {
    require_key_permission(*ctx.who, "getSecure", key);
    response.headers.emplace_back("Cache-Control", "no-store");
  }
  auto read = [&] { return plain_value(*view, key, parse_key_value(stored->json)); };
  if (etag_matches(ctx.head().header("if-none-match"), etag))
    response.status = http_status::not_modified;
  else
    response.body = co_await ctx.made(read);
  co_return response;
}

key_response renew_key(request_context& ctx, std::shared_ptr<key_expiry> expiry) {
  key_deadlines::version which{requested_key(ctx, "update")};
  const auto etag = ctx.head().header("if-match");
  if (!etag.empty())
    std::from_chars(etag.begin() + 1, etag.end(), which.revision);
  if (etag != etag_of({which.revision}))
    refuse_key(http_status::precondition_required, which.key,
               "A renewal needs If-Match with the ETag of the key");
  std::optional<bool> renewed;
  if (expiry)
    renewed = co_await expiry->renew(which);
  if (!renewed) {
    auto refusal = unavailable("POST", "The key was not renewed: no member is active yet; try again");
    refusal.not_done = true;
    throw api_error(std::move(refusal));
  }
  if (!*renewed)
    refuse_key(http_status::precondition_failed, which.key,
               "Not renewed: the key has expired, was revoked or changed, or has no lifetime");
  co_return empty_response();
}

key_response post_key(request_context& ctx, std::shared_ptr<key_expiry> expiry) {
  require_known_options(ctx, {"renew", "revoke"});
  const auto asks = [&ctx](std::string_view name) {
    return ctx.head().query_value(name) == "" || ctx.query_flag(name);
  };
  if (asks("renew") == asks("revoke"))
    refuse_key(http_status::bad_request, ctx.param("key"),
               "POST takes either ?renew or ?revoke; PUT stores a value");
  if (asks("renew"))
    co_return co_await renew_key(ctx, std::move(expiry));
  const auto key = requested_key(ctx, "delete");
  planner plan = [&](const msg::view_ptr& view) {
    if (view->get(msg::sealed_keys_prefix, key))
      require_key_permission(*ctx.who, "updateSecure", key);
    return write_plan{plan_revocation(view, key), http_status::no_content, ""};
  };
  co_return co_await run_write(ctx, std::move(plan));
}

key_response get_keys(request_context& ctx) {
  require_known_options(ctx, {"prefix", "after", "from", "values", "decode"});
  const auto option = [&ctx](std::string_view name) {
    return std::string(ctx.head().query_value(name).value_or(""));
  };
  const key_query query{option("prefix"),         option("after"),
                        option("from"),           option("values").empty() || ctx.query_flag("values"),
                        ctx.query_flag("decode"), option("consistency") == "local"};
  const auto preference = preferred_wait(ctx.head().header("prefer"));
  if (preference.unreadable)
    refuse_key(http_status::bad_request, "", "Prefer: wait must be a duration such as 30 or 5m");
  const auto deadline = runtime::clock::now() + preference.wait.value_or(std::chrono::milliseconds(0));
  const auto woken = std::make_shared<runtime::watched_value<bool>>();
  const auto wake = [woken] { woken->set(true); };
  ctx.exchange->on_gone(wake);
  ctx.long_poll = preference.wait && !query.after.empty();
  const auto subscription = ctx.first_loop().changes.subscribe_below(msg::keys_prefix, query.prefix, wake);
  while (!ctx.first_loop().changes.ended()) {
    const auto seen = woken->version();
    auto view = co_await ctx.view();
    co_await ctx.still_admitted();
    auto list = [&] { return list_keys(*view, *ctx.who, query); };
    auto page = co_await ctx.made(list);
    if (!page.unchanged || ctx.exchange->gone() || runtime::clock::now() >= deadline)
      co_return json_response(std::move(page.body));
    view.reset();
    // A log that is replayed announces no changes.
    const auto until = page.lagging ? std::min(deadline, runtime::clock::now() + lag_poll) : deadline;
    runtime::note_wait("a change of its keys");
    co_await woken->changed(seen, until);
  }
  throw api_error(unavailable("GET", "The API is restarting; try again"));
}

} // namespace

void add_key_routes(router& into, const std::weak_ptr<key_expiry>& expiry) {
  using enum net::http_method;
  const auto some = [](const char* action) { return admit::part_of_right("kv", action); };
  into.add_store_read("kv", some("list"), get_keys);
  into.add(post, "kv", some("update"), post_key_transaction);
  into.add({.method = get,
            .pattern = "kv/{key*}",
            .who = some("get"),
            .run = plain_handler(get_key),
            .fast = true,
            .reads_store = true});
  into.add({.method = put,
            .pattern = "kv/{key*}",
            .who = some("update"),
            .run = plain_handler(put_key),
            .fast = true});
  into.add(del, "kv/{key*}", some("delete"), delete_key);
  into.add(post, "kv/{key*}", some("update"),
           [&expiry](request_context& ctx) { return post_key(ctx, expiry.lock()); });
}

} // namespace holdfast::api
