#include "rebar/install/inventory.hpp"

#include "rebar/install/hardware.hpp"
#include "rebar/install/machine_marks.hpp"
#include "rebar/jobs/job_machine.hpp"
#include "rebar/machines/machine_terms.hpp"
#include "rebar/machines/pool_moves.hpp"
#include "rebar/network/address_owners.hpp"
#include "rebar/tokens/machine_tokens.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::api {
namespace {

write_plan store_inventory(transaction_draft& draft, job_machine& machine) {
  if (!json::flag_at(*machine, "ReadOnly"))
    machine.put_plain(draft);
  return {draft.take(), http_status::ok,
          msg::json_object()
              .text("Uuid", json::text_at(*machine, "Uuid"))
              .text("Name", json::text_at(*machine, "Name"))
              .take()};
}

/// Empty unless exactly one machine is that server.
std::string machine_of_server(const transaction_draft& draft, const identity& asker, const hardware& seen) {
  auto candidates = machines_with(draft.base(), {seen.ports.begin(), seen.ports.end()});
  if (!seen.system_uuid.empty())
    candidates.merge(keys_with_term(draft.base(), system_uuid_key, seen.system_uuid));
  std::erase_if(candidates, [&](const std::string& key) {
    return !may_use_machine(asker, "whoami", key) ||
           !is_same_server(known_hardware(*job_machine(draft, key)), seen);
  });
  return candidates.size() == 1 ? *candidates.begin() : "";
}

} // namespace

std::string requested_machine(const msg::object_view& view, const write_request& request,
                              std::string_view field) {
  const auto key = locate(*request.desc, request.key, view);
  if (!key || !view.get("machines", *key))
    throw api_error(not_found(request.method, "machines", request.key));
  request.check(fmt::format("update:/{}", field), *key);
  return *key;
}

json::document request_object(const write_request& request) {
  auto body = json::parse(request.body);
  if (!body || !body->IsObject())
    throw api_error(undecodable(request.method, body ? "the body must be an object" : body.error()));
  return std::move(*body);
}

write_plan plan_inventory(const msg::view_ptr& view, const write_request& request) {
  const auto key = requested_machine(*view, request, "Meta");
  const auto seen = parse_hardware(request_object(request));
  transaction_draft draft(view);
  job_machine machine(draft, key);
  const auto known = known_hardware(*machine);
  const bool is_recorded = !meta_value(*machine, ports_key).empty();
  const bool matches = is_same_server(known, seen);
  if (is_recorded && !matches)
    throw api_error(
        {"machines",
         key,
         "Conflict",
         {fmt::format("This host ({}) is not the server of the machine {} ({}), so it gets no jobs. "
                      "If it is a clone, give it a machine of its own. If it replaces that server, "
                      "correct the machine's HardwareAddrs, and run: holdfast machines "
                      "forget-hardware {}",
                      hardware_text(seen), json::text_at(*machine, "Name"), hardware_text(known), key)},
         http_status::conflict});
  // An agent may run in a container, or on another host than the one that boots by HardwareAddrs.
  if (tracks_installations(*view) && !seen.ports.empty() && (matches || known.ports.empty()))
    put_hardware(seen, *machine, machine->GetAllocator());
  return store_inventory(draft, machine);
}

write_plan plan_inventory_removal(const msg::view_ptr& view, const write_request& request) {
  const auto key = requested_machine(*view, request, "Meta");
  if (is_machine(*request.asker))
    throw api_error({"machines",
                     key,
                     "AUTH",
                     {"Only a user can make a machine forget its hardware: log in with -U and -P"},
                     http_status::forbidden});
  transaction_draft draft(view);
  job_machine machine(draft, key);
  if (json::flag_at(*machine, "Locked"))
    throw api_error({"machines", key, request.method, {"Locked"}, http_status::conflict});
  forget_hardware(*machine, machine->GetAllocator());
  return store_inventory(draft, machine);
}

write_plan plan_recognition(const msg::view_ptr& view, const write_request& request) {
  const auto seen = parse_hardware(request_object(request));
  transaction_draft draft(view);
  const auto key = tracks_installations(*view) && !seen.ports.empty()
                       ? machine_of_server(draft, *request.asker, seen)
                       : "";
  if (key.empty())
    throw api_error(
        {"machines", "", request.method, {"No machine has this hardware"}, http_status::not_found});
  job_machine machine(draft, key);
  auto ports = reported_ports(*machine);
  if (const auto& port = seen.ports.front(); std::ranges::count(ports, port) == 0 &&
                                             machines_with(*view, {port}).empty() &&
                                             request.asker->may("machines", "create", "")) {
    if (ports.size() >= most_hardware_parts)
      ports.pop_back();
    ports.push_back(port);
    put_reported_ports(ports, *machine, machine->GetAllocator());
  }
  return store_inventory(draft, machine);
}

} // namespace holdfast::api
