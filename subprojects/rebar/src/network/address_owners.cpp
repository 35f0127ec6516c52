#include "rebar/network/address_owners.hpp"

#include "objects/name_rules.hpp"
#include "objects/query/index_range.hpp"
#include "objects/text/go_time.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/machines/machine_terms.hpp"
#include "util/work_meter.hpp"

#include <algorithm>

namespace holdfast::api {
namespace {

/// The index has only what is committed, so the machines of writes under way are candidates too.
std::set<std::string> matching_machines(const msg::object_view& view, std::set<std::string> keys,
                                        const std::function<bool(const json::value&)>& matches) {
  view.scan_newer("machines", "", {view.applied_index()},
                  [&keys](std::string_view key, const msg::object_ref&) {
                    keys.emplace(key);
                    return true;
                  });
  std::erase_if(keys, [&](const std::string& key) {
    const auto stored = view.get("machines", key);
    return !stored || !matches(projection({"Address", "HardwareAddrs"}).parse(*stored));
  });
  return keys;
}

} // namespace

address_set hardware_addresses(const json::value& machine) {
  address_set out;
  for (const auto& text : json::array_at(machine, "HardwareAddrs")) {
    msg::work_meter::spend(32);
    if (auto mac = parse_hardware_address(json::text(text)))
      out.insert(std::move(*mac));
  }
  return out;
}

address_set hardware_addresses(const msg::object_view& view, std::string_view machine) {
  const auto stored = view.get("machines", machine);
  return stored ? hardware_addresses(projection({"HardwareAddrs"}).parse(*stored)) : address_set();
}

std::string_view ip_address(const json::value& machine) {
  const auto address = json::text_at(machine, "Address");
  return address == "0.0.0.0" ? std::string_view() : address;
}

std::set<std::string> machines_at(const msg::object_view& view, std::string_view ip) {
  return matching_machines(view, keys_with_term(view, "Machine at", ip), [ip](const json::value& machine) {
    return !ip.empty() && ip_address(machine) == ip;
  });
}

std::set<std::string> machines_with(const msg::object_view& view, const address_set& macs) {
  return matching_machines(
      view, machines_resembling(view, json::value(), macs), [&macs](const json::value& machine) {
        return std::ranges::any_of(hardware_addresses(machine),
                                   [&macs](const auto& one) { return macs.contains(one); });
      });
}

std::string client_of_lease(const json::value& lease, msg::log_time now) {
  const auto expires = parse_time(json::text_at(lease, "ExpireTime"));
  if (json::text_at(lease, "State") == "EXPIRED" ||
      (expires && expires->seconds > 0 && expires->seconds < now.ms / 1000))
    return {};
  return parse_hardware_address(json::text_at(lease, "Token")).value_or("");
}

std::string holder_of_address(const msg::object_view& view, std::string_view ip, msg::log_time now) {
  const auto key = address_key(ip).value_or("");
  for (const std::string_view kind : {"leases", "reservations"})
    if (const auto doc = json::parse_stored(view.get(kind, key)))
      if (auto mac = client_of_lease(*doc, now); !mac.empty())
        return mac;
  return {};
}

std::vector<std::string> addresses_of_host(const msg::object_view& view, const std::string& mac,
                                           msg::log_time now) {
  std::vector<std::string> out;
  for (const std::string_view kind : {"leases", "reservations"})
    for (const auto& key : keys_with_term(view, kind, mac))
      if (const auto doc = json::parse_stored(view.get(kind, key));
          doc && holder_of_address(view, json::text_at(*doc, "Addr"), now) == mac)
        out.push_back(json::string_at(*doc, "Addr"));
  return out;
}

bool is_foreign_host(const msg::object_view& view, const json::value& machine, const std::string& mac) {
  if (mac.empty())
    return false;
  return json::array_at(machine, "HardwareAddrs").empty() ? !machines_with(view, {mac}).empty()
                                                          : !hardware_addresses(machine).contains(mac);
}

std::string host_term(std::string_view kind, const msg::object_record& object) {
  return index_term(kind,
                    parse_hardware_address(json::unquoted(msg::field_text(object, "Token"))).value_or(""));
}

} // namespace holdfast::api
