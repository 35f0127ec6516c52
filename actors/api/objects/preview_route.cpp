#include "actors/api/objects/preview_route.hpp"

#include "actors/api/objects/object_routes.hpp"
#include "objects/model/model.hpp"
#include "objects/name_rules.hpp"
#include "objects/object_records.hpp"
#include "objects/proposed/proposed_view.hpp"
#include "util/json_text.hpp"
#include "util/work_meter.hpp"

namespace holdfast::api {
namespace {

/// Makes the checks of the write's own route. Throws the refusal.
write_plan plan_previewed(request_context& ctx, const msg::view_ptr& view, const json::value& write) {
  const auto* desc = find_kind(json::text_at(write, "Model"));
  const auto* patch = json::member(write, "Patch");
  const auto* body = patch != nullptr ? patch : json::member(write, "Object");
  const auto key = patch != nullptr ? json::string_at(write, "Key") : std::string();
  // The response to an agent's object can hold a token.
  if (desc == nullptr || !desc->generic || desc->of_agent || body == nullptr ||
      (patch != nullptr && key.empty()))
    throw api_error(undecodable("POST", "a write needs a Model that can be previewed, and an Object or a Key "
                                        "with a Patch"));
  const std::string_view action = patch != nullptr ? "update" : "create";
  const auto specific = patch != nullptr ? locate(*desc, key, *view).value_or(stored_key(*desc, key)) : key;
  if (!ctx.who->superuser() && !ctx.who->may_in_part(desc->name, action, specific))
    throw api_error(claim_missing(ctx.head().target, desc->name, action, key.empty() ? "*" : key));
  auto request = write_request_of(ctx, *desc, key, json::compact(*body));
  request.method = patch != nullptr ? "PATCH" : "POST";
  auto plan = patch != nullptr ? plan_patch(view, request) : plan_create(view, request);
  if (!ctx.who->superuser())
    if (auto refusal = ctx.who->overreach(*view, plan.tx, ctx.head().target))
      throw api_error(std::move(*refusal));
  ctx.stamp(plan.tx); // checks the limits of one write
  return plan;
}

void add_previewed(proposed_table& table, msg::transaction tx, std::uint64_t number) {
  const auto write = std::make_shared<proposed_write>();
  tx.proposal = number;
  write->tx = std::make_shared<const msg::transaction>(std::move(tx));
  for (std::size_t at = 0; at < write->tx->mutations.size(); ++at) {
    const auto place = place_of(write->tx->mutations[at].prefix, write->tx->mutations[at].key);
    if (auto* earlier = table.find_for_update(std::string_view(place)))
      *earlier = {write, at};
    else
      table.insert_new(pmap::shared_string{place}, {write, at});
  }
}

/// Each write sees those before it, except the refused ones.
std::string preview_writes(request_context& ctx, const msg::view_ptr& committed, const std::string& body) {
  // A short patch can make a long object, which stays in memory until the end.
  constexpr std::size_t most_held = std::size_t{32} << 20;
  msg::work_meter::spend(body.size() / 4);
  const auto writes = json::parse(body);
  if (!writes || !writes->IsArray())
    throw api_error(undecodable("POST", writes ? "expected a list of writes" : writes.error()));
  proposed_table table;
  std::vector<std::string> results;
  std::size_t held = 0;
  for (const auto& write : writes->GetArray()) {
    msg::work_meter::spend(1000);
    write_plan plan;
    try {
      plan = plan_previewed(ctx, std::make_shared<const proposed_view>(committed, table), write);
    } catch (const api_error& refusal) {
      plan.status = refusal.body().code;
      plan.body = to_json(refusal.body());
    }
    for (auto& warning : plan.warnings)
      warning = json::quoted(warning);
    results.push_back(msg::json_object()
                          .number("Status", plan.status)
                          .raw("Body", plan.body)
                          .raw("Warnings", msg::json_list(plan.warnings))
                          .take());
    held += results.back().size() + written_bytes(plan.tx);
    if (held > most_held)
      throw api_error(too_large("POST", most_held));
    add_previewed(table, std::move(plan.tx), results.size());
  }
  return msg::json_list(results);
}

boost::asio::awaitable<net::http_response> post_preview(request_context& ctx) {
  if (ctx.who->name().starts_with(installed_model().agents.name_prefix))
    throw api_error(claim_missing(ctx.head().target, "*", "*", "*"));
  const auto body = co_await ctx.json_body();
  const auto view = co_await ctx.view();
  auto preview = [&] { return preview_writes(ctx, view, body); };
  co_return json_response(co_await ctx.made(std::move(preview)));
}

} // namespace

void add_preview_route(router& routes) {
  routes.add(net::http_method::post, "objects/preview", admit::every_account(), post_preview);
}

} // namespace holdfast::api
