#include "rebar/grants/approver.hpp"

#include "objects/query/projection.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/log_format.hpp"
#include "rebar/tokens/machine_tokens.hpp"
#include "util/json_members.hpp"
#include "util/json_texts.hpp"
#include "util/work_meter.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cassert>

namespace holdfast::api {
namespace {

bool supplies_params(const msg::object_view& view, std::string_view stage) {
  const auto doc = json::parse_stored(view.get("stages", stage));
  const auto* params = doc ? json::object_at(*doc, "Params") : nullptr;
  return !params || params->MemberCount() != 0 || !json::array_at(*doc, "Profiles").empty();
}

/// Tasks form a cluster by creating and assigning a profile, in which later tasks share secure values.
bool can_share_profile(const msg::object_view& view, const identity& asker, std::string_view profile) {
  return profile != "global" && holds_claims(view, asker, {make_claim("profiles", "get,update", "*")}) &&
         std::ranges::none_of(sources_through(view, "profiles", profile), has_secure_value);
}

/// The stored JSON of the task and of the templates that it lists by ID.
std::string task_text(const msg::object_view& view, std::string_view task) {
  const auto stored = view.get("tasks", task);
  if (!stored)
    return {};
  std::string text(stored->json);
  const auto doc = projection({"Templates"}).parse(*stored);
  for (const auto& entry : json::array_at(doc, "Templates"))
    if (const auto listed = view.get("templates", json::text_at(entry, "ID"))) {
      msg::work_meter::spend(8 + listed->json.size() / 64);
      text += listed->json;
    }
  return text;
}

} // namespace

std::vector<param_source> sources_through(const msg::object_view& view, std::string_view kind,
                                          std::string_view name) {
  json::document holder(rapidjson::kObjectType);
  auto& memory = holder.GetAllocator();
  if (kind == "stages")
    json::set_text(holder, "Stage", name, memory);
  else
    json::set_member(holder, "Profiles", json::make_texts({std::string(name)}, memory), memory);
  auto sources = inherited_param_sources(view, "machines", holder);

  std::erase_if(sources, [&](const param_source& one) {
    return one.reached_by.prefix != kind || one.reached_by.key != name;
  });
  return sources;
}

bool has_secure_value(const param_source& source) {
  return msg::params_text(*source.object).find("\"Nonce\"") != std::string_view::npos;
}

bool may_decrypt(const identity& who, const object_name& source) {
  return who.may(source.prefix, "getSecure", source.key) && !who.hidden(source.prefix, source.key);
}

claim decryption_claim(const object_name& source) {
  return {{source.prefix}, {"getSecure"}, {source.key}};
}

approver::approver(const msg::object_view& view, const identity* asker, const json::value& machine)
    : view_(view), machine_(machine), name_(asker != nullptr ? asker->name() : "system"),
      asker_(asker != nullptr && !asker->superuser() ? asker : nullptr),
      is_machine_(
          asker_ != nullptr && is_machine(*asker_) &&
          !holds_claims(view, *asker_, {make_claim("profiles", "get,update,getSecure,updateSecure", "*")})) {}

const std::vector<param_source>& approver::all_sources() {
  if (sources_)
    return *sources_;
  auto all = sources_through(view_, "profiles", "global");
  for (const auto& entry : assignments_of(machine_))
    if (const auto [kind, name] = split_assignment(entry); kind != "tasks")
      std::ranges::move(sources_through(view_, kind, name), std::back_inserter(all));
  return sources_.emplace(std::move(all));
}

bool approver::can_approve(std::string_view entry) const {
  const auto [kind, name] = split_assignment(entry);
  if (asker_ == nullptr || (kind == "stages" && !supplies_params(view_, name)))
    return true;
  if (kind == "tasks")
    return !is_machine_ && holds_claims(view_, *asker_, task_claims(view_, name));
  if (is_machine_)
    return kind == "profiles" && can_share_profile(view_, *asker_, name);
  return !asker_->hidden(kind, name);
}

std::string approver::missing_permission(std::string_view entry) {
  assert(asker_ != nullptr);
  if (is_machine_)
    return "a user's permissions";
  const auto [kind, name] = split_assignment(entry);
  if (kind == "tasks")
    for (const auto& one : task_claims(view_, name))
      if (!holds_claims(view_, *asker_, {one}))
        return fmt::format("the permission {} {} {}, without a tenant", fmt::join(one.scopes, ","),
                           fmt::join(one.actions, ","), fmt::join(one.specifics, ","));
  for (const auto& source : kind == "tasks" ? all_sources() : sources_through(view_, kind, name))
    if (has_secure_value(source) && !asker_->hidden(source.name.prefix, source.name.key) &&
        !may_decrypt(*asker_, source.name))
      return fmt::format("the permission {} getSecure {}", source.name.prefix, source.name.key);
  return "access to a profile or stage outside this client's tenant";
}

std::vector<claim> approver::held_claims() {
  if (asker_ == nullptr)
    return all_claims();
  std::vector<claim> held;
  const auto add = [&held](claim one) {
    if (!contains_all(held, {one}))
      held.push_back(std::move(one));
  };
  auto wanted = std::vector{profile_claims("*").front(), decryption_claim({"profiles", "*"}),
                            decryption_claim({"stages", "*"})};
  for (const auto& entry : assignments_of(machine_)) {
    const auto [kind, name] = split_assignment(entry);
    if (kind == "tasks")
      std::ranges::move(task_claims(view_, name), std::back_inserter(wanted));
    if (kind != "profiles" || asker_->hidden(kind, name))
      continue;
    auto token = profile_claims(name).front();
    const auto has = [&](const std::string& action) {
      return asker_->may("profiles", action, token.specifics.front());
    };
    if (std::ranges::all_of(token.actions, has) ||
        (is_machine(*asker_) && can_share_profile(view_, *asker_, name)))
      add(std::move(token));
  }
  for (auto& one : wanted)
    if (holds_claims(view_, *asker_, {one}))
      add(std::move(one));
  for (const auto& source : all_sources())
    if (may_decrypt(*asker_, source.name))
      add(decryption_claim(source.name));
  return held;
}

assignment_grant approver::grant(std::string_view entry) {
  if (!can_approve(entry))
    return {};
  if (!approval_)
    approval_ = std::make_shared<const approval>(approval{name_, held_claims()});
  return {approval_, grant_limit::none, last_foreign_edit(view_, entry)};
}

bool approver::suffices(std::string_view entry, const assignment_grant& given) {
  const auto [kind, name] = split_assignment(entry);
  if (!given.approved || (kind == "tasks" && !contains_all(granted_task_claims(view_, machine_, name, given),
                                                           task_claims(view_, name))))
    return false;
  if (json::array_at(machine_, "Tasks").empty() || grants_secrets(given, all_claims()))
    return true;
  const auto is_granted = [&given](const param_source& one) {
    msg::work_meter::spend(8 + one.object->json.size() / 64);
    return !has_secure_value(one) || grants_secrets(given, {decryption_claim(one.name)});
  };
  return kind == "tasks" ? std::ranges::all_of(all_sources(), is_granted)
                         : std::ranges::all_of(sources_through(view_, kind, name), is_granted);
}

bool approver::needs_attention(std::string_view entry, const assignment_grant& given) {
  if (suffices(entry, given))
    return false;
  const auto [kind, name] = split_assignment(entry);
  // An earlier release takes a task without a grant for approved unless it is listed.
  return kind != "tasks" || (!given.approved && !has_log_format(view_, unlisted_grants_format)) ||
         !contains_all(granted_task_claims(view_, machine_, name, given), task_claims(view_, name)) ||
         lacks_named_secret(name, given);
}

bool approver::lacks_named_secret(std::string_view task, const assignment_grant& given) {
  std::optional<std::string> text;
  for (const auto& source : all_sources()) {
    if (!has_secure_value(source) || grants_secrets(given, {decryption_claim(source.name)}))
      continue;
    if (!text)
      text = task_text(view_, task);
    for (json::member_cursor params(msg::params_text(*source.object));
         const auto name = params.next_name();) {
      if (params.take_value().find("\"Nonce\"") == std::string_view::npos)
        continue;
      msg::work_meter::spend(8 + text->size() / 64);
      // In a list of params, or in a template, where JSON escapes the closing quote.
      if (const auto start = '"' + std::string(*name);
          text->find(start + '"') != std::string::npos || text->find(start + '\\') != std::string::npos)
        return true;
    }
  }
  return false;
}

} // namespace holdfast::api
