#include "rebar/install/copied_record.hpp"

#include "objects/text/stored_json.hpp"
#include "rebar/install/installation.hpp"
#include "rebar/install/machine_marks.hpp"
#include "rebar/jobs/machine_state.hpp"
#include "rebar/network/address_owners.hpp"
#include "rebar/tokens/machine_tokens.hpp"

#include <algorithm>

namespace holdfast::api {
namespace {

/// False if someone has given the exported machine another workflow or stage.
bool is_list_of_its_work(const transaction_draft& draft, const task_list& list) {
  if (list.workflow.empty()) {
    const std::set<std::string_view> own(list.tasks.begin(), list.tasks.end());
    const auto stage = task_sources_in(draft).stage(list.stage);
    return stage && std::ranges::all_of(stage->tasks, [&own](const auto& one) { return own.contains(one); });
  }
  constexpr std::string_view head = "stage:";
  std::vector<std::string> stages;
  for (const auto& entry : list.tasks)
    if (entry.starts_with(head))
      stages.push_back(entry.substr(head.size()));
  return task_sources_in(draft).stages_of(list.workflow) == stages;
}

/// Scripts make new machines by editing an exported one. Other addresses alone do not show that, because cards are
/// replaced, so the original must still be here as another machine.
bool describes_other_server(const msg::object_view& view, const json::value& sent) {
  const auto own = hardware_addresses(sent);
  const auto job = json::parse_stored(view.get("jobs", json::text_at(sent, "CurrentJob")));
  const auto key = job ? json::string_at(*job, "Machine") : std::string();
  const auto original = hardware_addresses(view, key);
  return !own.empty() && !original.empty() && std::ranges::none_of(own, [&](const std::string& port) {
    return original.contains(port) || machines_reporting(view, port).contains(key);
  });
}

record_origin origin_of_new_record(const transaction_draft& draft, const write_request& request,
                                   const json::value& sent, const task_list& list) {
  if (describes_other_server(draft.base(), sent))
    return record_origin::written;
  const bool has_run = list.complete || !json::text_at(sent, "CurrentJob").empty();
  const bool keeps_uuid = json::text_at(sent, "Uuid") != request.fresh.uuid;
  if (is_installer_workflow_list(list) || (has_run && keeps_uuid && is_list_of_its_work(draft, list)))
    return record_origin::imported;
  const auto has_key = [&sent](std::string_view key) { return !meta_value(sent, key).empty(); };
  const bool has_marks =
      std::ranges::any_of(hardware_keys, has_key) || std::ranges::any_of(installation_keys, has_key);
  return has_marks || (has_run && list.workflow.empty()) ? record_origin::copied : record_origin::written;
}

} // namespace

bool is_installer_workflow_list(const task_list& list) {
  return !list.workflow.empty() && std::ranges::any_of(list.tasks, [](const std::string& entry) {
    return entry.starts_with("bootenv:") && is_installer(entry);
  });
}

record_origin origin_of_record(const transaction_draft& draft, const write_request& request,
                               const json::value* before, const json::value& sent) {
  if (request.asker != nullptr && is_machine(*request.asker))
    return record_origin::written;
  const auto list = task_list_of(sent);
  if (before == nullptr)
    return origin_of_new_record(draft, request, sent, list);
  if (list.workflow != json::text_at(*before, "Workflow") && is_installer_workflow_list(list) &&
      list.tasks != json::texts_at(*before, "Tasks"))
    return record_origin::imported;
  const auto is_outdated = [](std::string_view was, std::string_view is) { return !is.empty() && is != was; };
  return is_outdated(json::text_at(*before, "CurrentJob"), json::text_at(sent, "CurrentJob")) ||
                 is_outdated(meta_value(*before, installation_key), meta_value(sent, installation_key))
             ? record_origin::copied
             : record_origin::written;
}

} // namespace holdfast::api
