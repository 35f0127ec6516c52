#include "rebar/install/order_use.hpp"

#include "rebar/install/installation.hpp"
#include "rebar/install/inventory.hpp"
#include "rebar/install/machine_marks.hpp"
#include "rebar/jobs/job_machine.hpp"
#include "rebar/jobs/machine_state.hpp"
#include "util/values.hpp"

#include <fmt/format.h>

namespace holdfast::api {
namespace {

struct erase_request {
  hardware server;
  disk_report disk;
  std::string label;       ///< the ID of its partition table
  bool unfinished = false; ///< nobody has used what the installation with that ID wrote
};

erase_request parse_erase_request(const write_request& request) {
  const auto body = request_object(request);
  erase_request out{parse_hardware(body),
                    {},
                    util::to_lower(json::text_at(body, "Label")),
                    json::flag_at(body, "Unfinished")};
  if (const auto* disk = json::object_at(body, "Disk");
      !disk || !json::read_value(*disk, out.disk, json::typing::strict))
    throw api_error(undecodable(request.method, "Disk must be an object with Name and HasData"));
  require_disk_name(out.disk.name);
  return out;
}

/// Why the installer must stop whatever its disk holds; empty if it may go on.
std::string assignment_refusal(const msg::object_view& view, const json::value& machine) {
  if (is_held(installation_of(machine)))
    return hold_text(machine) + ". " + order_remedy(machine);
  if (!is_installer(json::text_at(machine, "BootEnv")))
    return "the installation was cancelled";
  const auto job = current_job(view, machine);
  if (job && is_under_way(*job) &&
      (!is_for_current_task(machine, *job) || !json::flag_at(machine, "Runnable")))
    return fmt::format("the machine was paused or given other tasks during this job. To go on, run `holdfast "
                       R"(machines update {} '{{"Runnable": true}}'`)",
                       json::text_at(machine, "Uuid"));
  return {};
}

std::string order_refusal(const erase_order& order, const erase_request& asked) {
  if (!is_same_server(order.server, asked.server))
    return fmt::format("the installation was assigned to another server ({}) than this one ({})",
                       hardware_text(order.server), hardware_text(asked.server));
  // The disk decides, because a pair's failover or a recovery can lose the write that used the order.
  if (!order.id.empty() && asked.label == order.id)
    return asked.unfinished
               ? ""
               : "the system that this installation put on " + asked.disk.name + " has been in use";
  if (order.open || !asked.disk.has_data)
    return {};
  return asked.disk.name + " holds data, and no user has ordered its erasure";
}

} // namespace

write_plan plan_order_use(const msg::view_ptr& view, const write_request& request) {
  const auto key = requested_machine(*view, request, "Workflow");
  const auto asked = parse_erase_request(request);
  transaction_draft draft(view);
  job_machine machine(draft, key);
  const auto order = read_order(*view, key).value_or(erase_order{.server = known_hardware(*machine)});
  auto refusal = assignment_refusal(*view, *machine);
  if (refusal.empty() && !tracks_installations(*view))
    refusal =
        "this cluster keeps no orders until its upgrade is finished. Run `holdfast ha upgrade --finish`, "
        "and order the installation again";
  if (refusal.empty())
    if (const auto cause = order_refusal(order, asked); !cause.empty())
      refusal = cause + ". " + order_remedy(*machine);
  if (!refusal.empty())
    throw api_error({"machines", key, "Conflict", {"Nothing is erased: " + refusal}, http_status::conflict});
  auto& memory = machine->GetAllocator();
  const auto id = put_installation(draft, installation_state::used, order, *machine, memory);
  set_meta_value(*machine, system_disk_key, asked.disk.name + ' ' + id, memory);
  machine.put_plain(draft);
  draft.expect_unchanged("machines", key);
  return {draft.take(), http_status::ok, msg::json_object().text("ID", id).take()};
}

} // namespace holdfast::api
