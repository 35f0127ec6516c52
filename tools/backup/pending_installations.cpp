#include "tools/backup/pending_installations.hpp"

#include "objects/query/projection.hpp"
#include "rebar/install/machine_marks.hpp"
#include "util/json_texts.hpp"
#include "util/json_value.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace holdfast::cli {
namespace {

std::vector<std::string> machine_names(const msg::object_view& view, bool (*accept)(const json::value&)) {
  const api::projection fields({"Name", "BootEnv", "Tasks", "CurrentTask"});
  std::vector<std::string> names;
  view.scan("machines", {}, [&](std::string_view, const msg::object_ref& stored) {
    if (const auto machine = fields.parse(*stored); accept(machine))
      names.push_back(json::string_at(machine, "Name"));
    return true;
  });
  std::ranges::sort(names);
  return names;
}

} // namespace

bool awaits_installation(const json::value& machine) {
  if (json::text_at(machine, "BootEnv").ends_with("-install"))
    return true;
  const auto tasks = json::texts_at(machine, "Tasks");
  const auto next = std::clamp<std::int64_t>(json::integer_at(machine, "CurrentTask"), 0, std::ssize(tasks));
  return std::any_of(tasks.begin() + next, tasks.end(), [](const std::string& entry) {
    return entry.starts_with("bootenv:") && entry.ends_with("-install");
  });
}

std::vector<msg::transaction> held_installations(const msg::object_view& view) {
  std::vector<msg::transaction> out;
  view.scan("machines", {}, [&](std::string_view key, const msg::object_ref& stored) {
    auto machine = api::projection::all_fields().parse(*stored);
    if (!awaits_installation(machine) || json::object_at(machine, "Meta") == nullptr)
      return true;
    api::set_meta_value(machine, api::installation_key, "held-restored", machine.GetAllocator());
    auto& changes = out.emplace_back().mutations;
    if (view.get(api::installations_prefix, key))
      changes.push_back({std::string(api::installations_prefix), std::string(key), std::nullopt});
    changes.push_back({"machines", std::string(key), api::with_params_of(*stored, json::compact(machine))});
    return true;
  });
  return out;
}

std::string pending_installations_warning(const msg::object_view& view) {
  const auto names = machine_names(view, awaits_installation);
  if (names.empty())
    return {};
  return fmt::format(
      "these machines were being installed at this point. Their installations are held, so that they "
      "are not erased again: {}. To install one, run `holdfast machines reinstall NAME`. To keep its "
      "system, run: holdfast machines cancel-install NAME",
      fmt::join(names, ", "));
}

std::string network_boots_warning(const msg::object_view& view) {
  const auto names = machine_names(view, [](const json::value& machine) {
    const auto boot_env = json::text_at(machine, "BootEnv");
    return !boot_env.empty() && boot_env != "local" && !awaits_installation(machine);
  });
  if (names.empty())
    return {};
  return fmt::format(
      "these machines were in another bootenv than local at this point, and boot it again: {}. If one "
      "has been installed since, run: holdfast machines update NAME "
      R"('{{"Workflow": "", "Stage": "local"}}' --force)",
      fmt::join(names, ", "));
}

} // namespace holdfast::cli
