#include "rebar/machines/machine_match.hpp"

#include "objects/error_body.hpp"
#include "objects/model/caller.hpp"
#include "objects/name_rules.hpp"
#include "rebar/machines/machine_terms.hpp"
#include "rebar/machines/pool_moves.hpp"
#include "rebar/network/address_owners.hpp"
#include "util/json_texts.hpp"
#include "util/values.hpp"

#include <algorithm>
#include <set>

namespace holdfast::api {
namespace {

/// A machine needs this many points: all of its memory or all of its links, or the three ids of its board.
constexpr std::size_t points_of_a_match = 100;
constexpr std::size_t points_of_its_uuid = 1000;
constexpr std::pair<std::string_view, std::size_t> points_of_ids[] = {
    {"SSNHash", 25}, {"CSNHash", 25}, {"SystemUUID", 50}, {"CloudInstanceID", 500}};

std::set<std::string> set_at(const json::value& object, std::string_view name, bool mac_addresses) {
  std::set<std::string> out;
  for (auto& text : json::texts_at(object, name)) {
    if (mac_addresses)
      text = normal_hardware_address(text);
    if (!text.empty())
      out.insert(std::move(text));
  }
  return out;
}

/// Points for the share of the stored parts that are still there.
std::size_t points_of_parts(const std::set<std::string>& stored, const std::set<std::string>& seen) {
  const auto same =
      std::ranges::count_if(stored, [&seen](const std::string& one) { return seen.contains(one); });
  return stored.empty() ? 0 : points_of_a_match * static_cast<std::size_t>(same) / stored.size();
}

} // namespace

std::string whoami_json(const msg::object_view& view, std::string_view body, const identity& asker,
                        std::string_view discovery_token) {
  auto asked = json::parse(body);
  if (!asked || !asked->IsObject())
    throw api_error(undecodable("POST", asked ? "whoami takes an object" : asked.error()));
  const json::value nothing;
  const auto* given = json::member(*asked, "Fingerprint");
  const auto& print = given ? *given : nothing;
  const auto memory_ids = set_at(print, "MemoryIds", false);
  const auto links = set_at(*asked, "MacAddrs", true);
  std::size_t best = points_of_a_match - 1;
  std::string found;
  auto candidates = machines_resembling(view, print, links);
  candidates.insert(util::to_lower(json::text_at(*asked, "OnDiskUUID")));
  const projection compared({"Fingerprint", "HardwareAddrs"});
  for (const auto& key : candidates) {
    const auto record = view.get("machines", key);
    if (!record || !may_use_machine(asker, "whoami", key))
      continue;
    json::small_memory trees;
    const auto machine = compared.parse(*record, &trees.get());
    const auto& stored = *json::member(machine, "Fingerprint");
    auto points =
        points_of_parts(set_at(stored, "MemoryIds", false), memory_ids) +
        points_of_parts(set_at(machine, "HardwareAddrs", true), links) +
        (util::equal_ignoring_case(json::text_at(*asked, "OnDiskUUID"), key) ? points_of_its_uuid : 0);
    for (const auto& [name, worth] : points_of_ids)
      if (const auto id = json::text_at(print, name); !id.empty() && id == json::text_at(stored, name))
        points += worth;
    if (points >= best)
      found = points > best ? key : "";
    best = std::max(best, points);
  }
  // A machine writes its own fingerprint, and could copy another's to have that host run its tasks.
  if (!discovery_token.empty())
    if (const auto owners = machines_with(view, links); !owners.empty() && !owners.contains(found))
      found.clear();
  auto& memory = asked->GetAllocator();
  json::value result(rapidjson::kObjectType);
  if (!found.empty()) {
    json::set_member(result, "Score", json::value(std::uint64_t{best}), memory);
    json::set_text(result, "Uuid", found, memory);
    if (!discovery_token.empty()) // the discovery scripts continue with this field
      json::set_text(result, "Token", discovery_token, memory);
  }
  json::set_member(*asked, "Result", std::move(result), memory);
  return json::compact(*asked);
}

} // namespace holdfast::api
