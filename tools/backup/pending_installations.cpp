#include "tools/backup/pending_installations.hpp"

#include "objects/query/projection.hpp"
#include "util/json_texts.hpp"
#include "util/json_value.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace holdfast::cli {
namespace {

bool awaits_installation(const json::value& machine) {
  if (json::text_at(machine, "BootEnv").ends_with("-install"))
    return true;
  const auto tasks = json::texts_at(machine, "Tasks");
  const auto next = std::clamp<std::int64_t>(json::integer_at(machine, "CurrentTask"), 0, std::ssize(tasks));
  return std::any_of(tasks.begin() + next, tasks.end(), [](const std::string& entry) {
    return entry.starts_with("bootenv:") && entry.ends_with("-install");
  });
}

} // namespace

std::string pending_installations_warning(const msg::object_view& view) {
  const api::projection fields({"Name", "BootEnv", "Tasks", "CurrentTask"});
  std::vector<std::string> names;
  view.scan("machines", {}, [&](std::string_view, const msg::object_ref& stored) {
    if (const auto machine = fields.parse(*stored); awaits_installation(machine))
      names.push_back(json::string_at(machine, "Name"));
    return true;
  });
  if (names.empty())
    return {};
  std::ranges::sort(names);
  return fmt::format(
      "these machines were being installed at this point, and would be erased again: {}. To keep a system "
      "that has been installed since, run this before the machine next boots: holdfast machines update NAME "
      R"('{{"Workflow": "", "Stage": "local"}}' --force)",
      fmt::join(names, ", "));
}

} // namespace holdfast::cli
