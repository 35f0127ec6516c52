#include "rebar/default_rules.hpp"

#include "objects/text/stored_json.hpp"
#include "rebar/network/network_rules.hpp"

namespace holdfast::api {

namespace {

/// `prefs` are those that may name an object of this kind.
void refuse_preferred(const transaction_draft& draft, const kind& desc, std::string_view key,
                      std::initializer_list<std::string_view> prefs) {
  for (const auto pref : prefs) {
    const auto doc = json::parse_stored(draft.get("preferences", pref));
    if (doc && json::text_at(*doc, "Val") == key)
      in_use(desc, key,
             {std::string(desc.singular) + " " + std::string(key) + " is the active " + std::string(pref) +
              ", cannot remove it"});
  }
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

void refuse_preferred_boot_env(const transaction_draft& draft, const kind& desc, std::string_view key,
                               const json::value&) {
  refuse_preferred(draft, desc, key, {"defaultBootEnv", "unknownBootEnv"});
}

void refuse_preferred_stage(const transaction_draft& draft, const kind& desc, std::string_view key,
                            const json::value&) {
  refuse_preferred(draft, desc, key, {"defaultStage"});
}

void refuse_preferred_workflow(const transaction_draft& draft, const kind& desc, std::string_view key,
                               const json::value&) {
  refuse_preferred(draft, desc, key, {"defaultWorkflow"});
}

} // namespace holdfast::api
