#include "tools/holdfast/apply/hardware_addresses.hpp"

#include "objects/name_rules.hpp"
#include "rebar/install/machine_marks.hpp"
#include "util/http_status.hpp"
#include "util/json_texts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace holdfast::cli {
namespace {

std::set<std::string> addresses_in(const value& machine) {
  std::set<std::string> out;
  for (const auto& text : json::array_at(machine, "HardwareAddrs"))
    if (auto address = api::parse_hardware_address(json::text(text)))
      out.insert(std::move(*address));
  return out;
}

bool sets_addresses(const apply_item& item) {
  return item.declared.kind->prefix == "machines" && item.needs_write() &&
         std::ranges::count(item.planned, "HardwareAddrs", &field_change::field) != 0;
}

/// For each address that stays with a stored machine, what to do about it.
std::map<std::string, std::string> stored_owners(session& server, const std::vector<apply_item>& items) {
  std::map<std::string_view, std::set<std::string>> declared; // by Uuid
  for (const auto& item : items)
    if (sets_addresses(item))
      declared[json::text_at(item.seen.object, "Uuid")] = addresses_in(item.declared.fields);
  request what;
  what.path = "machines";
  what.parameters = {{"slim", "Params"}};
  const auto response = server.call_any(std::move(what));
  std::map<std::string, std::string> owners;
  if (response.status == http_status::forbidden) // the server refuses such a user the addresses of others
    return owners;
  if (http_status::is_error(response.status))
    throw_error(response);
  const auto machines = parse_json(response.body, "the response");
  for (rapidjson::SizeType at = 0; machines.IsArray() && at < machines.Size(); ++at) {
    const auto key = json::text_at(machines[at], "Uuid");
    const auto next = declared.find(key);
    auto addresses = next != declared.end() ? next->second : addresses_in(machines[at]);
    std::erase_if(addresses,
                  [had = addresses_in(machines[at])](const auto& one) { return !had.contains(one); });
    if (next == declared.end())
      for (auto& port : api::meta_list(api::meta_value(machines[at], api::ports_key), ' '))
        addresses.insert(std::move(port));
    for (const auto& address : addresses)
      owners[address] =
          fmt::format("{}. If this is the same server, add `Uuid: {}` to the file, which renames it",
                      json::text_at(machines[at], "Name"), key);
  }
  return owners;
}

} // namespace

void refuse_shared_hardware_addresses(session& server, std::vector<apply_item>& items) {
  const auto has_addresses = [](const apply_item& one) {
    return sets_addresses(one) && !addresses_in(one.declared.fields).empty();
  };
  if (std::ranges::none_of(items, has_addresses))
    return;
  auto owners = stored_owners(server, items);
  for (auto& item : items) {
    if (!has_addresses(item))
      continue;
    const auto had = addresses_in(item.seen.object);
    for (const auto& address : addresses_in(item.declared.fields)) {
      if (had.contains(address))
        continue;
      const auto [owner, is_free] =
          owners.try_emplace(address, item.declared.name + " in " + item.declared.place);
      if (!is_free) {
        item.result = apply_result::failed;
        item.error = fmt::format("the hardware address {} belongs to the machine {}", address, owner->second);
      }
    }
  }
}

} // namespace holdfast::cli
