#include "rebar/install/installer_checks.hpp"

#include "objects/query/projection.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/install/installation.hpp"
#include "rebar/install/user_values.hpp"
#include "rebar/network/address_owners.hpp"
#include "util/json_texts.hpp"
#include "util/shell_word.hpp"
#include "util/work_meter.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::api {
namespace {

bool any_source_has(const std::vector<param_source>& sources, std::string_view param) {
  return std::ranges::any_of(sources, [name = json_escaped(param)](const param_source& one) {
    return msg::find_param(*one.object, name).has_value();
  });
}

bool has_param_default(const msg::object_view& view, std::string_view param) {
  const auto definition = json::parse_stored(view.get("params", param));
  const auto* schema = definition ? json::object_at(*definition, "Schema") : nullptr;
  return schema != nullptr && json::member(*schema, "default") != nullptr;
}

/// Only user-only params count, because an earlier task may set any other.
std::set<std::string> missing_installer_params(const transaction_draft& draft, const json::value& machine,
                                               const task_list& list) {
  const auto& view = draft.base();
  const auto values = user_values_of(draft, json::text_at(machine, "Uuid"));
  const msg::object_ref own(json::compact(machine), {});
  auto in_stage = projection({"Uuid", "Stage", "Profiles"}).parse(*own);
  bool in_installer = is_installer(list.boot_env) && checks_orders(view, list.boot_env);
  std::set<std::string> missing;
  for (const std::string_view entry : list.tasks) {
    msg::work_meter::spend(16);
    const auto name = entry.substr(entry.find(':') + 1);
    const auto task = in_installer && name == entry ? view.get("tasks", name) : nullptr;
    if (entry.starts_with("stage:"))
      json::set_text(in_stage, "Stage", name, in_stage.GetAllocator());
    else if (entry.starts_with("bootenv:"))
      in_installer = is_installer(name) && checks_orders(view, name);
    else if (task)
      for (auto& param : json::texts_at(projection({"RequiredParams"}).parse(*task), "RequiredParams"))
        if (is_user_only(view, param) && !has_param_default(view, param) &&
            !any_source_has(user_param_sources(view, in_stage, own, values, param), param))
          missing.insert(std::move(param));
  }
  return missing;
}

} // namespace

std::vector<std::string> installer_obstacles(const transaction_draft& draft, const json::value& machine,
                                             const task_list& list) {
  const auto pending = pending_installers(list);
  const auto checked =
      std::ranges::find_if(pending, [&draft](const auto& one) { return checks_orders(draft.base(), one); });
  if (checked == pending.end())
    return {};
  const auto key = json::text_at(machine, "Uuid");
  std::vector<std::string> out;
  if (hardware_addresses(machine).empty())
    out.push_back(
        fmt::format("{} has no HardwareAddrs, so it cannot boot the installer {}. Run `holdfast machines "
                    "update {} '{{HardwareAddrs: [MAC]}}'`",
                    json::text_at(machine, "Name"), *checked, key));
  for (const auto& param : missing_installer_params(draft, machine, list))
    out.push_back(
        fmt::format("the installer {} needs the param {}. Run `holdfast machines set {} param {} to VALUE`",
                    *checked, param, key, util::shell_word(param)));
  return out;
}

std::string shared_port_text(const msg::object_view& view, const json::value& machine) {
  const auto own = hardware_addresses(machine);
  auto ports = own;
  for (auto& port : reported_ports(machine))
    ports.insert(std::move(port));
  const auto key = json::string_at(machine, "Uuid");
  auto others = machines_with(view, ports);
  others.erase(key);
  const bool is_listed = !others.empty();
  for (auto port = own.begin(); port != own.end() && others.empty(); ++port) {
    others = machines_reporting(view, *port);
    others.erase(key);
  }
  if (others.empty())
    return {};
  return fmt::format(
      "a port of {} also belongs to the machine {}. If both are one server, destroy the record that "
      "you do not need. Otherwise {}",
      json::text_at(machine, "Name"), *others.begin(),
      is_listed ? "correct their HardwareAddrs"
                : "run `holdfast machines forget-hardware " + *others.begin() + '`');
}

bool has_stage_map(const msg::object_view& view, const json::value& machine) {
  constexpr std::string_view param = "change-stage/map";
  const auto* own = json::object_at(machine, "Params");
  return (own != nullptr && json::member(*own, param) != nullptr) ||
         any_source_has(inherited_param_sources(view, "machines", machine), param);
}

} // namespace holdfast::api
