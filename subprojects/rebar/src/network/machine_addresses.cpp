#include "rebar/network/machine_addresses.hpp"

#include "objects/name_rules.hpp"
#include "objects/text/ipv4_range.hpp"
#include "rebar/jobs/job_machine.hpp"
#include "rebar/network/address_owners.hpp"
#include "rebar/tokens/machine_tokens.hpp"
#include "util/json_texts.hpp"
#include "util/work_meter.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::api {
namespace {

[[noreturn]] void refuse_address(std::string_view kind, std::string_view key, std::string_view address,
                                 std::string_view owner) {
  throw api_error(
      {std::string(kind),
       std::string(key),
       "AUTH",
       {fmt::format("The address {} belongs to {}. Use another one, or have an administrator remove it there",
                    address, owner)},
       http_status::forbidden});
}

void set_address(transaction_draft& draft, const std::string& key, std::string_view ip) {
  if (job_machine machine(draft, key); machine && !json::flag_at(*machine, "ReadOnly")) {
    json::set_text(*machine, "Address", ip, machine->GetAllocator());
    machine.put_plain(draft);
  }
}

/// Takes the IP address from other machines, for one that evidently has it now. False, with no change, if one of them is
/// known by nothing else.
bool take_address(transaction_draft& draft, std::string_view ip, std::string_view machine) {
  auto others = machines_at(draft.base(), ip);
  others.erase(std::string(machine));
  if (std::ranges::any_of(others,
                          [&](const auto& other) { return hardware_addresses(draft.base(), other).empty(); }))
    return false;
  for (const auto& other : others)
    set_address(draft, other, "");
  return true;
}

/// Whether the machine's Address stays although its host `mac` has got a lease for `leased`: the address is static, or that
/// of another interface.
bool keeps_address(const msg::object_view& view, const json::value& machine, const std::string& mac,
                   std::string_view leased, msg::log_time now) {
  const auto address = ip_address(machine);
  const auto own = ipv4_number(address);
  if (!own || address == leased)
    return !address.empty();
  bool in_subnet = false;
  bool in_same_subnet = false;
  bool dynamic = view.get("leases", address_key(address).value_or("")) != nullptr;
  view.scan("subnets", "", [&](std::string_view, const msg::object_ref& stored) {
    const auto subnet = projection({"Subnet", "ActiveStart", "ActiveEnd"}).parse(*stored);
    const auto number = [&subnet](std::string_view field) {
      return ipv4_number(json::text_at(subnet, field)).value_or(0);
    };
    dynamic = dynamic || ipv4_range{number("ActiveStart"), number("ActiveEnd")}.holds(own.value_or(0));
    if (const auto network = parse_ipv4_network(json::text_at(subnet, "Subnet"));
        network && network->holds(ipv4_number(leased).value_or(0))) {
      in_subnet = true;
      in_same_subnet = network->holds(own.value_or(0));
    }
    return true;
  });
  const auto holder = holder_of_address(view, address, now);
  if (holder.empty())
    return in_subnet && !dynamic;
  return holder == mac ? in_subnet && !in_same_subnet : hardware_addresses(machine).contains(holder);
}

/// A client may give a machine the address of another one only if it could also remove it there.
void check_claimed_addresses(transaction_draft& draft, const write_request& request,
                             const json::value& machine, const address_set& added, bool moved) {
  const auto& view = draft.base();
  const auto& asker = *request.asker;
  const auto key = json::text_at(machine, "Uuid");
  const auto is_foreign = [&](const std::string& other) {
    return other != key && (!asker.may("machines", "update", other) || asker.hidden("machines", other));
  };
  for (const auto& mac : added) {
    auto owners = machines_with(view, {mac});
    for (const auto& ip : addresses_of_host(view, mac, request.now))
      for (const auto& other : machines_at(view, ip))
        if (hardware_addresses(view, other).empty())
          owners.insert(other);
    if (std::ranges::any_of(owners, is_foreign))
      refuse_address("machines", key, mac, "another machine");
  }
  const auto ip = ip_address(machine);
  if (!moved || ip.empty())
    return;
  const auto holder = holder_of_address(view, ip, request.now);
  const bool holds_it = hardware_addresses(machine).contains(holder);
  const bool sent_from_it = request.client_ip == ip;
  if (!holder.empty() && !holds_it &&
      (std::ranges::any_of(machines_with(view, {holder}), is_foreign) ||
       (is_machine(asker) && !sent_from_it)))
    refuse_address("machines", key, ip, "the lease or reservation of another host");
  if (std::ranges::any_of(machines_at(view, ip), is_foreign) &&
      !((holds_it || sent_from_it) && take_address(draft, ip, key)))
    refuse_address("machines", key, ip, "another machine");
}

/// Boot requests wait while a path is rendered for each address. A list that is longer already may stay so.
void check_address_count(const json::value* before, const json::value& after) {
  constexpr std::size_t most = 1024;
  const auto count = json::array_at(after, "HardwareAddrs").size();
  if (count > most && (before == nullptr || count > json::array_at(*before, "HardwareAddrs").size()))
    throw api_error({"machines",
                     json::string_at(after, "Uuid"),
                     "ValidationError",
                     {fmt::format("HardwareAddrs has {} entries, but only a user who may update all machines "
                                  "can set more than {}: list the interfaces that boot",
                                  count, most)},
                     http_status::unprocessable_content});
}

} // namespace

void follow_addresses(transaction_draft& draft, const write_request& request, const json::value* before,
                      json::value& after, json::allocator& memory) {
  const bool moved = !before || ip_address(*before) != ip_address(after);
  if (!moved && json::equal(*json::member(*before, "HardwareAddrs"), *json::member(after, "HardwareAddrs")))
    return;
  auto added = hardware_addresses(after);
  if (before)
    for (const auto& mac : hardware_addresses(*before))
      added.erase(mac);
  if (const auto* asker = request.asker;
      asker != nullptr && (!asker->may("machines", "update", "") || asker->hides_some("machines"))) {
    check_address_count(before, after);
    check_claimed_addresses(draft, request, after, added, moved);
  }
  for (auto mac = added.begin(); mac != added.end() && ip_address(after).empty(); ++mac)
    if (const auto held = addresses_of_host(draft.base(), *mac, request.now);
        !held.empty() && machines_with(draft.base(), {*mac}).empty() &&
        take_address(draft, held.front(), json::text_at(after, "Uuid")))
      json::set_text(after, "Address", held.front(), memory);
}

void follow_lease(transaction_draft& draft, const write_request& request, const json::value*,
                  json::value& after, json::allocator&) {
  const auto mac = client_of_lease(after, request.now);
  const auto owners = mac.empty() ? std::set<std::string>() : machines_with(draft.base(), {mac});
  if (owners.size() != 1)
    return;
  const auto& key = *owners.begin();
  const auto ip = json::text_at(after, "Addr");
  if (job_machine machine(draft, key);
      !keeps_address(draft.base(), *machine, mac, ip, request.now) && take_address(draft, ip, key))
    set_address(draft, key, ip);
}

void refuse_foreign_reservation(const msg::object_view& view, const identity* asker,
                                const json::value& reservation) {
  if (asker == nullptr || !is_machine(*asker) || asker->may("reservations", "create", "") ||
      asker->may("reservations", "update", ""))
    return;
  const auto ip = json::text_at(reservation, "Addr");
  const auto stored = view.get("machines", asker->name().substr(asker->name().find('/') + 1));
  const auto mac = parse_hardware_address(json::text_at(reservation, "Token")).value_or("");
  if (!stored || is_foreign_host(view, projection({"HardwareAddrs"}).parse(*stored), mac))
    refuse_address("reservations", ip, mac, "another host");
  if (machines_at(view, ip).size() > 1)
    refuse_address("reservations", ip, ip, "another machine too");
}

std::vector<std::string> hardware_address_defects(std::string_view, const json::value& machine,
                                                  const transaction_draft&) {
  constexpr std::size_t most_reported = 4;
  std::vector<std::string> out;
  for (const auto& text : json::array_at(machine, "HardwareAddrs")) {
    msg::work_meter::spend(32);
    if (out.size() < most_reported && !parse_hardware_address(json::text(text)))
      out.push_back(fmt::format("{:.64} in HardwareAddrs is not a hardware address, so no host boots by it: "
                                "write it as 52:54:00:12:34:56",
                                json::compact(text)));
  }
  return out;
}

} // namespace holdfast::api
