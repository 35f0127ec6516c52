#include "rebar/grants/job_grants.hpp"

#include "objects/access/identity.hpp"
#include "objects/name_rules.hpp"
#include "objects/query/projection.hpp"
#include "rebar/grants/approver.hpp"
#include "rebar/jobs/machine_state.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::api {
namespace {

constexpr std::string_view withdrawn_claims = R"([{"scope":"info","action":"get","specific":"withdrawn"}])";

json::document claim_fields_of(const msg::object_view& view, std::string_view task) {
  const auto stored = view.get("tasks", task);
  // Most tasks have neither field, and a search in the text avoids parsing them.
  if (!stored || stored->json.find("\"Extra") == std::string_view::npos)
    return json::document(rapidjson::kObjectType);
  return projection({"ExtraRoles", "ExtraClaims"}).parse(*stored);
}

/// The part of the claims that cannot affect another machine. The machine's token already has those on itself.
std::vector<claim> confined_claims(std::vector<claim> claims, const json::value& machine, grant_limit limit) {
  std::vector<claim> harmless;
  if (const auto address = address_key(json::text_at(machine, "Address")))
    for (const auto* action : {"get", "create", "update", "delete"})
      harmless.push_back(make_claim("reservations", action, *address));
  if (limit == grant_limit::discovered)
    harmless.push_back(make_claim("profiles", "create", "*"));
  std::erase_if(claims, [](const claim& one) { return std::ranges::count(one.scopes, "*") != 0; });
  std::erase_if(harmless, [&claims](const claim& one) { return !contains_all(claims, {one}); });
  return harmless;
}

bool was_edited(const msg::object_view& view, std::string_view entry, const assignment_grant& grant) {
  const auto edit = last_foreign_edit(view, entry);
  return !edit.empty() && edit != grant.edit;
}

std::vector<claim> claims_for_job(const msg::object_view& view, const json::value& machine,
                                  std::string_view task) {
  if (machines_are_trusted(view))
    return task_claims(view, task);
  return granted_task_claims(view, machine, task,
                             machine_grants(view, machine).grant_of(assignment("tasks", task)));
}

} // namespace

bool is_switched_on(const msg::object_ref& global, std::string_view param) {
  auto found = global ? msg::find_param(*global, param) : std::nullopt;
  return found && found->take_value() == "true";
}

bool machines_are_trusted(const msg::object_view& view) {
  return is_switched_on(view.get("profiles", "global"), trust_param);
}

std::vector<claim> task_claims(const msg::object_view& view, std::string_view task) {
  auto doc = claim_fields_of(view, task);
  std::vector<claim> out;
  for (const auto& role : json::array_at(doc, "ExtraRoles"))
    std::ranges::move(role_claims(view, json::text(role)), std::back_inserter(out));
  std::ranges::move(claims_of(doc, "ExtraClaims"), std::back_inserter(out));
  return out;
}

std::vector<claim> granted_task_claims(const msg::object_view& view, const json::value& machine,
                                       std::string_view task, const assignment_grant& grant) {
  if (!grant.approved || was_edited(view, assignment("tasks", task), grant))
    return {};
  auto claims = task_claims(view, task);
  std::erase_if(claims, [&grant](const claim& one) { return !contains_all(grant.approved->claims, {one}); });
  return grant.limit == grant_limit::none ? claims : confined_claims(claims, machine, grant.limit);
}

bool grants_secrets(const assignment_grant& grant, const std::vector<claim>& wanted) {
  return grant.approved && (wanted.empty() || grant.limit < grant_limit::repeated) &&
         contains_all(grant.approved->claims, wanted);
}

std::string unapproved_text(const msg::object_view& view, const json::value& machine,
                            std::string_view entry) {
  const auto grant = machine_grants(view, machine).grant_of(entry);
  std::string cause =
      "was assigned by the machine itself, or by a user who lacks the permissions that it gives";
  if (grant.limit == grant_limit::discovered)
    cause = "was assigned by default, which gives no claims on other machines";
  else if (grant.limit != grant_limit::none)
    cause = "was repeated, or moved to another bootenv, by a client that could not have assigned it";
  else if (grant.approved && was_edited(view, entry, grant))
    cause = "was edited by a user who lacks its claims";
  else if (grant.approved)
    cause = fmt::format("was assigned by {}, whose approval does not include these permissions",
                        grant.approved->by);
  const bool discovered = grant.limit == grant_limit::discovered;
  return fmt::format(
      "{} {}. A superuser can approve this with `holdfast machines approve {}`, or for all {}machines with "
      "`holdfast profiles set global param {} to true`",
      entry, cause, json::text_at(machine, "Uuid"), discovered ? "new " : "",
      discovered ? trust_discovery_param : trust_param);
}

std::vector<claim> inherited_job_claims(const msg::object_view& view, const json::value& job) {
  const auto task = json::text_at(job, "Task");
  const auto stored =
      task_claims(view, task).empty() ? nullptr : view.get("machines", json::text_at(job, "Machine"));
  if (!stored)
    return {};
  const auto machine = projection::all_fields().parse(*stored);
  const auto is_it = [task](const json::value& entry) { return json::text(entry) == task; };
  return std::ranges::any_of(unfinished_entries(view, machine), is_it) ? claims_for_job(view, machine, task)
                                                                       : std::vector<claim>();
}

std::string missing_claims_notes(const msg::object_view& view, const json::value& machine,
                                 std::string_view task) {
  if (const auto wanted = task_claims(view, task);
      !wanted.empty() && !contains_all(claims_for_job(view, machine, task), wanted))
    return "Warning: this job lacks its task's extra claims, because " +
           unapproved_text(view, machine, assignment("tasks", task)) + "\n";
  // An agent that exits at a failure does not send the reason why its task could not be rendered.
  if (const auto entry = assignment("tasks", task);
      unapproved_of(machine).contains(entry) && !machines_are_trusted(view) &&
      approver(view, nullptr, machine)
          .lacks_named_secret(task, machine_grants(view, machine).grant_of(entry)))
    return "Warning: this job lacks secure values that its task names, because " +
           unapproved_text(view, machine, entry) + "\n";
  const auto doc = claim_fields_of(view, task);
  for (const auto& role : json::array_at(doc, "ExtraRoles"))
    if (json::text(role) != superuser_role && !view.get("roles", json::text(role)))
      return fmt::format("Warning: the task's extra role {:.256} does not exist\n", json::text(role));
  return {};
}

void withdraw_job_claims(json::value& job, json::allocator& memory) {
  if (!json::array_at(job, "ExtraClaims").empty())
    json::set_member(job, "ExtraClaims", json::value(*json::parse(withdrawn_claims), memory), memory);
}

} // namespace holdfast::api
