#include "actors/api/objects/object_defaults.hpp"

#include "actors/api/objects/name_rules.hpp"
#include "actors/api/rebar/network/network_rules.hpp"
#include "actors/api/text/stored_json.hpp"

namespace holdfast::api {
namespace {

void fill_text(json::value& object, std::string_view name, std::string_view text, json::allocator& memory) {
  if (json::text_at(object, name).empty())
    json::set_member(object, name, json::make_text(text, memory), memory);
}

} // namespace

void fill_new_machine(json::value& object, json::allocator& memory, const fresh_values& fresh,
                      const msg::object_view& view) {
  // Release 0.1.0 accepted a default workflow that does not exist.
  const auto workflow = pref_value(view, "defaultWorkflow", "");
  if (json::text_at(object, "Stage").empty() && json::member(object, "Tasks")->Empty() &&
      view.get("workflows", workflow))
    fill_text(object, "Workflow", workflow, memory);
  fill_text(object, "Secret", fresh.secret, memory);
  fill_text(object, "Arch", "amd64", memory);
  fill_text(object, "Stage", pref_value(view, "defaultStage", "none"), memory);
  fill_text(object, "BootEnv", pref_value(view, "defaultBootEnv", "local"), memory);
  fill_text(object, "Pool", "default", memory);
  fill_text(object, "PoolStatus", "Free", memory);
  json::set_member(object, "Runnable", json::value(true), memory);
}

void fill_new_user(json::value& object, json::allocator& memory, const fresh_values& fresh,
                   const msg::object_view&) {
  fill_text(object, "Secret", fresh.secret, memory);
}

void fill_new_stage(json::value& object, json::allocator& memory, const fresh_values&,
                    const msg::object_view&) {
  json::set_member(object, "RunnerWait", json::value(true), memory);
}

void complete_subnet(std::string_view, json::value& object, json::allocator& memory) {
  const auto fill_seconds = [&](std::string_view name, int seconds) {
    if (auto* given = json::member(object, name); given->GetDouble() == 0)
      given->SetInt(seconds);
  };
  fill_text(object, "Strategy", "MAC", memory);
  fill_seconds("ActiveLeaseTime", least_active_lease_s);
  fill_seconds("ReservedLeaseTime", least_reserved_lease_s);
  auto& pickers = *json::member(object, "Pickers");
  if (!pickers.Empty())
    return;
  if (json::flag_at(object, "OnlyReservations"))
    pickers.PushBack("none", memory);
  else
    pickers.PushBack("hint", memory).PushBack("nextFree", memory).PushBack("mostExpired", memory);
}

void complete_reservation(std::string_view, json::value& object, json::allocator& memory) {
  fill_text(object, "Strategy", "MAC", memory);
}

void keep_secrets(const json::value& stored, json::value& object, json::allocator& memory) {
  const auto* now = json::member(object, "Secret");
  if (now && json::text(*now).empty())
    fill_text(object, "Secret", json::text_at(stored, "Secret"), memory);
}

std::string pref_value(const msg::object_view& view, std::string_view name, std::string_view fallback) {
  const auto doc = json::parse_stored(view.get("preferences", name));
  return std::string(doc ? json::text_at(*doc, "Val") : fallback);
}

} // namespace holdfast::api
