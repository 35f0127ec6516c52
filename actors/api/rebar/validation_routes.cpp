#include "actors/api/rebar/validation_routes.hpp"

#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/router.hpp"
#include "actors/api/system/node_client.hpp"
#include "objects/kind_rules.hpp"
#include "objects/model/reference_rows.hpp"
#include "objects/object_defaults.hpp"
#include "objects/query/projection.hpp"
#include "objects/validation.hpp"
#include "rebar/boot/boot_audit.hpp"
#include "rebar/content/missing_content.hpp"
#include "rebar/grants/job_grants.hpp"
#include "rebar/jobs/machine_state.hpp"
#include "rebar/params/param_checks.hpp"
#include "rebar/params/secure_values.hpp"
#include "rebar/render/template_checks.hpp"
#include "util/json_text.hpp"
#include "util/shell_word.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

namespace holdfast::api {

namespace {

std::vector<std::string> audit_object(const kind& desc, std::string_view key, const json::value& object,
                                      const transaction_draft& draft) {
  auto found = tolerated_defects(desc, key, object, draft);
  for (const auto& text : template_syntax_defects(desc, object))
    found.push_back(std::string(key) + ": " + text);
  if (json::flag_at(object, "ReadOnly")) // the remaining rules do not apply to content packs
    return found;
  if (desc.rules->audit)
    std::ranges::move(desc.rules->audit(key, object, draft), std::back_inserter(found));
  for (const auto& name : unsealed_params(draft.base(), object))
    found.push_back("the value of the secure param " + name + " is not encrypted");
  // Values are not quoted, because this report goes into support archives.
  if (const auto* params = json::member(object, "Params"); params && params->IsObject())
    for (const auto& [name, v] : params->GetObject())
      if (!v.IsNull() && !param_violation(json::text(name), v, draft).empty())
        found.push_back("the value of the param " + std::string(json::text(name)) +
                        " does not match its schema");
  return found;
}

std::vector<std::string> provisioning_findings(const msg::object_view& view, bool serves_boot_files,
                                               msg::log_time now) {
  std::vector<std::string> out;
  const auto add = [&out](std::string_view rule, const std::string& what, const std::string& remedy) {
    out.push_back(msg::json_object().text("Rule", rule).text("What", what).text("Remedy", remedy).take());
  };
  for (const auto& [param, effect] :
       {std::pair(trust_param, "every machine can give itself the permissions of any task or profile"),
        std::pair(trust_discovery_param,
                  "whoever can register a machine gets the claims of the default workflow")})
    if (is_switched_on(view.get("profiles", "global"), param))
      add("machines-trusted", fmt::format("{} is true, so {}", param, effect),
          fmt::format("unless that is intended, run: holdfast profiles remove global param {}", param));
  view.scan("contexts", "", [&](std::string_view context, const msg::object_ref&) {
    for (const auto& key : referring_keys(view, "contexts", context, "machines")) {
      const auto stored = view.get("machines", key);
      if (!stored)
        continue;
      const auto machine = projection::all_fields().parse(*stored);
      if (const auto job = current_job(view, machine); json::flag_at(machine, "WorkflowComplete") ||
                                                       !json::flag_at(machine, "Runnable") ||
                                                       (job && is_under_way(*job)))
        continue;
      add("machine-waiting",
          fmt::format("the machine {} waits for an agent in the context {}, which Holdfast does not start",
                      json::text_at(machine, "Name"), context),
          fmt::format("assign another workflow, or run there: drpcli machines processjobs {} --context {}",
                      key, util::shell_quoted(context)));
      break;
    }
    return true;
  });
  for (const auto& found :
       {held_installations(view), stalled_machines(view, now), missing_content(view, serves_boot_files)})
    for (const auto& [rule, what, remedy] : found)
      add(rule, what, remedy);
  return out;
}

/// `from` is "kind/key". A page ends after a share of the request's CPU time, so that a store of any size can be checked.
std::string audit_page(const msg::view_ptr& view, std::string_view from, bool serves_boot_files,
                       msg::log_time now) {
  constexpr std::size_t page_rows = 1000;
  const auto deadline = msg::thread_cpu_time() + std::chrono::milliseconds(100);
  const auto first_kind = from.substr(0, from.find('/'));
  const transaction_draft draft(view);
  std::vector<std::string> rows;
  const auto report = [&rows](std::string_view model, std::string_view key, std::string_view message) {
    rows.push_back(msg::json_object().text("Model", model).text("Key", key).text("Message", message).take());
  };
  const auto workflow = pref_value(*view, "defaultWorkflow", "");
  if (from.empty() && !workflow.empty() && !view->get("workflows", workflow))
    report("prefs", "defaultWorkflow", "Workflow " + workflow + " does not exist");
  std::string next;
  for (const auto& desc : all_kinds()) {
    if (!desc.generic || desc.of_agent || desc.name < first_kind || !next.empty())
      continue;
    const auto first_key =
        desc.name == first_kind ? from.substr(std::min(first_kind.size() + 1, from.size())) : "";
    view->scan(desc.name, first_key, [&](std::string_view key, const msg::object_ref& stored) {
      if (rows.size() >= page_rows || msg::thread_cpu_time() > deadline)
        next = std::string(desc.name) + '/' + std::string(key);
      else if (const auto object = json::parse(stored->json))
        for (const auto& message : audit_object(desc, key, *object, draft))
          report(desc.name, key, message);
      return next.empty();
    });
  }
  std::vector<std::string> boot;
  if (from.empty() && serves_boot_files)
    for (const auto& [what, remedy] : boot_problems(view))
      boot.push_back(msg::json_object().text("What", what).text("Remedy", remedy).take());
  return msg::json_object()
      .raw("Defects", msg::json_list(rows))
      .raw("Boot", msg::json_list(boot))
      .raw("Findings",
           from.empty() ? msg::json_list(provisioning_findings(*view, serves_boot_files, now)) : "[]")
      .text("Next", next)
      .take();
}

boost::asio::awaitable<net::http_response> get_validation(request_context& ctx) {
  const auto view = co_await ctx.view();
  const bool boots = ctx.first_loop().node.server.boot_port != 0;
  auto audit = [&, now = ctx.shared.now()] {
    return audit_page(view, ctx.head().query_value("from").value_or(""), boots, now);
  };
  co_return json_response(co_await ctx.made(std::move(audit)));
}

} // namespace

void add_validation_routes(router& routes) {
  routes.add(net::http_method::get, "system/validation", admit::superuser(), get_validation);
}

} // namespace holdfast::api
