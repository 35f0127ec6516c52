#include "actors/api/objects/conditions/conditional_write.hpp"
#include "actors/api/rebar/provisioning.hpp"
#include "actors/api/system/system_services.hpp"
#include "rebar/grants/content_grants.hpp"
#include "rebar/prefs.hpp"
#include "util/http_status.hpp"
#include "util/json_value.hpp"

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

awaitable<net::http_response> get_prefs(request_context& ctx, system_services&) {
  const auto view = co_await ctx.view();
  co_return json_response(prefs_json(read_prefs(*view)));
}

pref_map decode(const request_context& ctx, std::string_view body) {
  const auto doc = json::parse(body);
  if (!doc)
    throw api_error(undecodable(ctx.head().method_name, doc.error()));
  if (!doc->IsObject())
    throw api_error(undecodable(ctx.head().method_name, "expected a map of preferences"));
  pref_map out;
  for (const auto& member : doc->GetObject()) {
    if (!member.value.IsString())
      throw api_error(undecodable(ctx.head().method_name, "json: cannot unmarshal " +
                                                              std::string(json::kind_word(member.value)) +
                                                              " into Go value of type string"));
    out.insert_or_assign(std::string(json::text(member.name)), std::string(json::text(member.value)));
  }
  return out;
}

/// Whoever sets a default approves its tasks, also by setting the same one again.
msg::transaction with_default_grants(const msg::view_ptr& view, const identity& asker, const msg::transaction& tx) {
  transaction_draft draft(view);
  for (const auto& change : tx.mutations)
    draft.put(change.prefix, change.key, std::string(change.json.value()));
  for (const auto& relied : tx.preconditions)
    draft.expect_unchanged(relied.prefix, relied.key);
  follow_defaults(draft, &asker, true);
  return draft.take();
}

awaitable<net::http_response> post_prefs(request_context& ctx, system_services& with) {
  const auto body = co_await ctx.json_body();
  auto read = [&] { return decode(ctx, body); };
  const auto wanted = co_await ctx.made(std::move(read));
  constexpr int most_attempts = 8;
  for (int attempt = 0; attempt < most_attempts; ++attempt) {
    const auto view = co_await ctx.view();
    auto plan = plan_prefs(*view, wanted);
    if (!plan.messages.empty())
      throw api_error(
          {"prefs", "", ctx.head().method_name, plan.messages, http_status::unprocessable_content});
    enforce_preconditions(ctx, *view, plan.tx);
    if (wanted.contains("defaultWorkflow") || wanted.contains("defaultStage")) {
      auto approve = [&] { return with_default_grants(view, *ctx.who, plan.tx); };
      plan.tx = co_await ctx.made(std::move(approve));
    }
    if (plan.tx.mutations.empty())
      co_return json_response(prefs_json(plan.after));
    // Made before the write: what is asked for after it may fail, and it is done.
    auto answer = prefs_json(plan.after);
    plan.tx.answer = {http_status::ok, answer};
    auto result = co_await ctx.write(std::move(plan.tx), view);
    if (result.status == msg::write_status::conflict)
      continue;
    with.auth.forget();
    const bool repeated = result.status == msg::write_status::repeated;
    co_return json_response(repeated ? std::move(result.answer.body) : std::move(answer));
  }
  throw api_error(unavailable(ctx.head().method_name, "The preferences keep changing; try again"));
}

} // namespace

void add_pref_routes(router& into, system_services& with) {
  into.add(net::http_method::get, "prefs", admit::right("preferences", "list"),
           bind_handler(get_prefs, with));
  into.add(net::http_method::post, "prefs", admit::right("preferences", "post"),
           bind_handler(post_prefs, with));
}

} // namespace holdfast::api
