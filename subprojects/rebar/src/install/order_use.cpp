#include "rebar/install/order_use.hpp"

#include "rebar/install/installation.hpp"
#include "rebar/install/inventory.hpp"
#include "rebar/install/machine_marks.hpp"
#include "rebar/install/user_values.hpp"
#include "rebar/jobs/job_machine.hpp"
#include "rebar/jobs/machine_state.hpp"
#include "util/values.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::api {
namespace {

struct erase_request {
  hardware server;
  disk_report disk;
  std::string label;       ///< the ID of its partition table
  bool unfinished = false; ///< nobody has used what the installation with that ID wrote
  bool guessed = false;    ///< the installer has chosen the disk because it sees no other
  std::string param{};     ///< the one that has chosen the disk; empty: none
  std::string value{};     ///< what the installer has read there
};

erase_request parse_erase_request(const write_request& request) {
  const auto body = request_object(request);
  erase_request out{parse_hardware(body),
                    {},
                    util::to_lower(json::text_at(body, "Label")),
                    json::flag_at(body, "Unfinished"),
                    json::flag_at(body, "Guessed"),
                    json::string_at(body, "Param"),
                    json::string_at(body, "Value")};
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
  const auto job = current_job(view, machine);
  if (!is_installer(json::text_at(machine, "BootEnv")) ||
      (job && is_under_way(*job) && json::array_at(machine, "Tasks").empty()))
    return "the installation was cancelled";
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

/// The only disk that is left is not the one that the user had in mind if another has failed since.
std::string guess_refusal(const erase_order& order, const erase_request& asked, std::string_view machine) {
  if (!asked.guessed || !asked.disk.has_data || asked.label == order.id)
    return {};
  for (const auto& disk : order.server.disks)
    if (std::ranges::count(asked.server.disks, disk.name, &disk_report::name) == 0 &&
        order.server.disks.size() > asked.server.disks.size())
      return fmt::format(
          "{} holds data, and the machine's disk {} is missing. Repair that, or name the disk to "
          R"(erase{}. Then run `holdfast machines update {} '{{"Runnable": true}}'`)",
          asked.disk.name, disk.name, asked.param.empty() ? "" : " in the param " + asked.param, machine);
  return {};
}

/// An installer's checks take minutes, in which a user may notice that the param names the wrong disk.
std::string param_refusal(const msg::object_view& view, const json::value& machine,
                          const erase_request& asked) {
  if (asked.param.empty() || !is_user_only(view, asked.param))
    return {};
  const auto key = json::text_at(machine, "Uuid");
  std::string now;
  for (const auto& source :
       user_param_sources(view, machine, view.get("machines", key), user_values_of(view, key), asked.param))
    if (auto found = msg::find_param(*source.object, json_escaped(asked.param))) {
      const auto value = json::parse(found->take_value());
      now = value ? json::text(*value) : "";
      break;
    }
  if (now == asked.value)
    return {};
  return fmt::format("the param {} has changed during this job. To go on, run `holdfast machines update {} "
                     R"('{{"Runnable": true}}'`)",
                     asked.param, key);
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
  if (refusal.empty())
    refusal = param_refusal(*view, *machine, asked);
  if (refusal.empty())
    refusal = guess_refusal(order, asked, key);
  const error_body refused{
      "machines", key, "Conflict", {"Nothing is erased: " + refusal}, http_status::conflict};
  const bool use_was_lost =
      order.open && asked.label == order.id && is_same_server(order.server, asked.server);
  if (!refusal.empty() && !use_was_lost)
    throw api_error(refused);
  auto& memory = machine->GetAllocator();
  const auto id = put_installation(draft, installation_state::used, order, *machine, memory);
  set_meta_value(*machine, system_disk_key, asked.disk.name + ' ' + id, memory);
  if (refusal.empty())
    set_meta_value(*machine, erased_key, "true", memory);
  machine.put_plain(draft);
  draft.expect_unchanged("machines", key);
  if (!refusal.empty())
    return {draft.take(), refused.code, to_json(refused)};
  return {draft.take(), http_status::ok, msg::json_object().text("ID", id).take()};
}

} // namespace holdfast::api
