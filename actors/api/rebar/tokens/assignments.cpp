#include "actors/api/rebar/tokens/assignments.hpp"

#include "actors/api/objects/object_defaults.hpp"
#include "actors/api/objects/query/projection.hpp"
#include "actors/api/rebar/params/param_sources.hpp"
#include "actors/api/rebar/tokens/machine_tokens.hpp"
#include "actors/api/text/stored_json.hpp"
#include "util/json_texts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace holdfast::api {
namespace {

using assignment_set = std::set<std::string, std::less<>>;

std::string assignment(std::string_view kind, std::string_view name) {
  msg::work_meter::spend(16);
  return std::string(kind).append("/").append(name);
}

assignment_set assignments_of(const json::value& machine) {
  constexpr std::string_view stage_directive = "stage:";
  assignment_set out{assignment("stages", json::text_at(machine, "Stage"))};
  for (const auto& profile : json::array_at(machine, "Profiles"))
    out.insert(assignment("profiles", json::text(profile)));
  for (const auto& item : json::array_at(machine, "Tasks")) {
    const auto entry = json::text(item);
    if (entry.starts_with(stage_directive))
      out.insert(assignment("stages", entry.substr(stage_directive.size())));
    else if (entry.find(':') == std::string_view::npos)
      out.insert(assignment("tasks", entry));
  }
  return out;
}

std::string_view unapproved_list(const json::value& machine) {
  const auto* meta = json::member(machine, "Meta");
  return meta ? json::text_at(*meta, unapproved_key) : std::string_view();
}

assignment_set unapproved_of(const json::value& machine) {
  assignment_set out;
  for (auto rest = unapproved_list(machine); !rest.empty();) { // not trimmed: a name may end with a space
    const auto entry = rest.substr(0, rest.find(','));
    msg::work_meter::spend(16);
    out.emplace(entry);
    rest.remove_prefix(std::min(entry.size() + 1, rest.size()));
  }
  return out;
}

bool same_field(const json::value& left, const json::value& right, std::string_view name) {
  const auto* one = json::member(left, name);
  const auto* other = json::member(right, name);
  return one && other && json::equal(*one, *other);
}

/// Whether `asker` can read the machine's rendered tasks, but not everything that these may contain.
bool would_gain_secrets(const msg::object_view& view, const identity& asker, std::string_view machine) {
  const auto gains = [&](const identity& who) {
    return (is_machine(who) || can_act_as_machine(view, who, machine)) &&
           !holds_claims(view, who, {make_claim("profiles", "get,update,getSecure,updateSecure", "*")});
  };
  // The user may have a less restricted token than that of this request.
  const auto user = read_user(view, asker.name());
  return gains(asker) || (user && gains(user_identity(view, *user, {})));
}

bool supplies_params(const msg::object_view& view, std::string_view stage) {
  const auto doc = json::parse_stored(view.get("stages", stage));
  const auto* params = doc ? json::object_at(*doc, "Params") : nullptr;
  return !params || params->MemberCount() != 0 || !json::array_at(*doc, "Profiles").empty();
}

json::document claim_fields_of(const msg::object_view& view, std::string_view task) {
  const auto stored = view.get("tasks", task);
  // Most tasks have neither field, and a search in the text avoids parsing them.
  if (!stored || stored->json.find("\"Extra") == std::string_view::npos)
    return json::document(rapidjson::kObjectType);
  return projection({"ExtraRoles", "ExtraClaims"}).parse(*stored);
}

/// A profile or stage, and the profiles that it includes.
std::vector<param_source> sources_through(const msg::object_view& view, std::string_view kind,
                                          std::string_view name) {
  json::document holder(rapidjson::kObjectType);
  auto& memory = holder.GetAllocator();
  if (kind == "stages")
    json::set_text(holder, "Stage", name, memory);
  else
    json::set_member(holder, "Profiles", json::make_texts({std::string(name)}, memory), memory);
  auto sources = inherited_param_sources(view, "machines", holder);
  // Every machine inherits from `global` anyway.
  std::erase_if(sources, [](const param_source& one) {
    return one.reached_by.prefix == "profiles" && one.reached_by.key == "global";
  });
  return sources;
}

/// Also true for some plain values that look like secure ones.
bool has_secure_value(const param_source& source) {
  return msg::params_text(*source.object).find("\"Nonce\"") != std::string_view::npos;
}

bool writes_templates(const identity& who) {
  for (const auto* scope : {"tasks", "templates"})
    if (who.may_in_part(scope, "create", "") || who.may_in_part(scope, "update", ""))
      return true;
  return false;
}

/// Decides which assignments one client can approve for one machine.
class approver {
public:
  approver(const msg::object_view& view, const identity* asker, std::string_view machine)
      : view_(view), asker_(asker != nullptr && !asker->superuser() ? asker : nullptr),
        gains_secrets_(asker_ != nullptr && would_gain_secrets(view, *asker_, machine)) {}

  [[nodiscard]] bool approves(std::string_view entry) const {
    if (asker_ == nullptr)
      return true;
    const auto kind = entry.substr(0, entry.find('/'));
    const auto name = entry.substr(kind.size() + 1);
    if (kind == "tasks")
      return !gains_secrets_ && holds_claims(view_, *asker_, task_claims(view_, name));
    if (kind == "stages" && !supplies_params(view_, name))
      return true;
    const auto sources = sources_through(view_, kind, name);
    if (gains_secrets_) // tasks create and assign a profile to form a cluster
      return kind == "profiles" && std::ranges::none_of(sources, has_secure_value) &&
             holds_claims(view_, *asker_, {make_claim("profiles", "get,update", "*")});
    // The author of a task can print secure values into the job's log.
    const auto unreadable = [this](const param_source& one) {
      const auto& [prefix, key] = one.name;
      return has_secure_value(one) && (asker_->hidden(prefix, key) || !asker_->may(prefix, "getSecure", key));
    };
    return !asker_->hidden(kind, name) &&
           !(writes_templates(*asker_) && std::ranges::any_of(sources, unreadable));
  }

private:
  const msg::object_view& view_;
  const identity* asker_; ///< null: has all permissions
  bool gains_secrets_;
};

} // namespace

bool machines_are_trusted(const msg::object_view& view) {
  const auto global = view.get("profiles", "global");
  auto found = global ? msg::find_param(*global, trust_param) : std::nullopt;
  return found && found->take_value() == "true";
}

bool is_approved(const msg::object_view& view, const json::value& machine, std::string_view kind,
                 std::string_view name) {
  const auto is_it = [name](const json::value& entry) { return json::text(entry) == name; };
  // A machine can write any name into the Task of its job.
  const bool assigned = kind != "tasks" || std::ranges::any_of(json::array_at(machine, "Tasks"), is_it);
  return machines_are_trusted(view) || (assigned && !unapproved_of(machine).contains(assignment(kind, name)));
}

std::string unapproved_text(const json::value& machine, std::string_view kind, std::string_view name) {
  if (!unapproved_of(machine).contains(assignment(kind, name)))
    return fmt::format("{}/{} is not assigned to the machine", kind, name);
  return fmt::format(
      "{}/{} was assigned by the machine itself, or by a user who lacks the permissions that it "
      "gives. A superuser can approve this with `holdfast machines meta remove {} key {}`, or for "
      "all machines with `holdfast profiles set global param {} to true`",
      kind, name, json::text_at(machine, "Uuid"), unapproved_key, trust_param);
}

void follow_assignments(const msg::object_view& view, const identity* asker, const json::value* before,
                        json::value& after, json::allocator& memory) {
  const auto unchanged = [&](std::string_view field) { return before && same_field(*before, after, field); };
  if (before && unapproved_list(*before) == unapproved_list(after) && unchanged("Tasks") &&
      unchanged("Profiles") && unchanged("Stage") && unchanged("Workflow"))
    return;
  const auto old = before ? assignments_of(*before) : assignment_set();
  const auto pending = before ? unapproved_of(*before) : assignment_set();
  const auto submitted = unapproved_of(after);
  const auto workflow = json::text_at(after, "Workflow");
  // A new workflow replaces the stage and all tasks. Who set the preference has chosen the default one.
  const bool new_workflow = !workflow.empty() && !unchanged("Workflow");
  const bool by_default = !before && new_workflow && workflow == pref_value(view, "defaultWorkflow", "");
  const approver client(view, asker, json::text_at(after, "Uuid"));
  std::string list;
  for (const auto& entry : assignments_of(after)) {
    const bool from_workflow = new_workflow && !entry.starts_with("profiles/");
    const bool is_new = !old.contains(entry);
    if ((!is_new && !pending.contains(entry)) || (by_default && from_workflow))
      continue;
    const bool decided_now = is_new || from_workflow || !submitted.contains(entry);
    if (!decided_now || !client.approves(entry))
      list.append(list.empty() ? "" : ",").append(entry);
  }
  auto& meta = *json::member(after, "Meta");
  if (list.empty())
    meta.EraseMember(json::make_text(unapproved_key, memory));
  else
    json::set_text(meta, unapproved_key, list, memory);
}

std::vector<std::string> assignment_warnings(const json::value& machine, const transaction_draft& draft) {
  const auto list = unapproved_list(machine);
  if (list.empty() || machines_are_trusted(draft.base()))
    return {};
  return {fmt::format("These assignments give the machine no extra claims or secure values until a superuser "
                      "removes its Meta key {}: {}",
                      unapproved_key, list)};
}

void check_included_profiles(const msg::object_view& view, const identity* asker, const json::value* before,
                             const json::value& after) {
  if (!before || !asker || !json::member(after, "Profiles") || same_field(*before, after, "Profiles") ||
      machines_are_trusted(view))
    return;
  if (is_machine(*asker) && !asker->may("profiles", "getSecure", ""))
    throw api_error(claim_missing("the included profiles", "profiles", "getSecure", "*"));
  if (!asker->hides_some("profiles"))
    return;
  const auto old = json::texts_at(*before, "Profiles");
  const auto is_foreign_secret = [asker](const param_source& one) {
    return asker->hidden("profiles", one.name.key) && has_secure_value(one);
  };
  for (const auto& name : json::texts_at(after, "Profiles")) {
    msg::work_meter::spend(old.size());
    if (std::ranges::count(old, name) == 0 &&
        std::ranges::any_of(sources_through(view, "profiles", name), is_foreign_secret))
      throw api_error(claim_missing("secure values outside the tenant", "profiles", "getSecure", name));
  }
}

std::string missing_claims_notes(const msg::object_view& view, const json::value& machine,
                                 std::string_view task) {
  if (!task_claims(view, task).empty() && !is_approved(view, machine, "tasks", task))
    return "Warning: this job lacks its task's extra claims, because " +
           unapproved_text(machine, "tasks", task) + "\n";
  const auto doc = claim_fields_of(view, task);
  for (const auto& role : json::array_at(doc, "ExtraRoles"))
    if (json::text(role) != superuser_role && !view.get("roles", json::text(role)))
      return fmt::format("Warning: the task's extra role {:.256} does not exist\n", json::text(role));
  return {};
}

std::vector<claim> task_claims(const msg::object_view& view, std::string_view task) {
  auto doc = claim_fields_of(view, task);
  std::vector<claim> out;
  for (const auto& role : json::array_at(doc, "ExtraRoles"))
    std::ranges::move(role_claims(view, json::text(role)), std::back_inserter(out));
  std::ranges::move(claims_of(doc, "ExtraClaims"), std::back_inserter(out));
  return out;
}

std::vector<claim> inherited_job_claims(const msg::object_view& view, const json::value& job) {
  const auto task = json::text_at(job, "Task");
  auto claims = task_claims(view, task);
  const auto machine = claims.empty() ? nullptr : view.get("machines", json::text_at(job, "Machine"));
  if (!machine || !is_approved(view, projection({"Tasks", "Meta"}).parse(*machine), "tasks", task))
    return {};
  return claims;
}

} // namespace holdfast::api
