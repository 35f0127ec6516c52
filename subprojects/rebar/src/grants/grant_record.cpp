#include "rebar/grants/grant_record.hpp"

#include "objects/text/stored_json.hpp"
#include "util/json_text.hpp"
#include "util/json_texts.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <array>

namespace holdfast::api {
namespace {

constexpr std::array<std::string_view, 4> grant_limit_names{"", "discovered", "restarted", "repeated"};

std::string quoted_list(std::vector<std::string> texts) {
  for (auto& text : texts)
    text = json::quoted(text);
  return msg::json_list(texts);
}

std::string grant_json(const assignment_grant& grant, std::vector<std::string> entries) {
  std::vector<std::string> claims;
  claims.reserve(grant.approved->claims.size());
  for (const auto& one : grant.approved->claims)
    claims.push_back(msg::json_object()
                         .raw("scope", quoted_list(one.scopes))
                         .raw("action", quoted_list(one.actions))
                         .raw("specific", quoted_list(one.specifics))
                         .take());
  msg::json_object out;
  out.text("By", grant.approved->by)
      .raw("Claims", msg::json_list(claims))
      .raw("Assignments", quoted_list(std::move(entries)));
  if (grant.limit != grant_limit::none)
    out.text("Limit", grant_limit_names.at(static_cast<std::size_t>(grant.limit)));
  if (!grant.edit.empty())
    out.text("Edit", grant.edit);
  return out.take();
}

assignment_grant parse_grant(const json::value& stored) {
  approval approved{json::string_at(stored, "By"), {}};
  for (const auto& one : json::array_at(stored, "Claims"))
    approved.claims.push_back(
        {json::texts_at(one, "scope"), json::texts_at(one, "action"), json::texts_at(one, "specific")});
  const auto limit =
      std::ranges::find(grant_limit_names, json::text_at(stored, "Limit")) - grant_limit_names.begin();
  return {std::make_shared<const approval>(std::move(approved)),
          std::min(static_cast<grant_limit>(limit), grant_limit::repeated), json::string_at(stored, "Edit")};
}

} // namespace

assignment_grant grant_record::grant_of(std::string_view entry) const {
  const auto found = assignments.find(entry);
  return found == assignments.end() ? assignment_grant() : found->second;
}

void grant_record::add_earlier(const assignment_set& entries, const assignment_set& listed) {
  const auto unrecorded = std::make_shared<const approval>(approval{"", all_claims()});
  for (const auto& entry : entries)
    assignments.try_emplace(entry, assignment_grant{listed.contains(entry) ? nullptr : unrecorded});
}

std::string assignment(std::string_view kind, std::string_view name) {
  msg::work_meter::spend(16);
  return std::string(kind).append("/").append(name);
}

assignment_set assignments_of(const json::value& machine) {
  constexpr std::string_view stage_head = "stage:";
  assignment_set out{assignment("stages", json::text_at(machine, "Stage"))};
  for (const auto& profile : json::array_at(machine, "Profiles"))
    out.insert(assignment("profiles", json::text(profile)));
  for (const auto& item : json::array_at(machine, "Tasks")) {
    const auto entry = json::text(item);
    if (entry.starts_with(stage_head))
      out.insert(assignment("stages", entry.substr(stage_head.size())));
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

std::pair<std::string_view, std::string_view> split_assignment(std::string_view entry) {
  const auto slash = entry.find('/');
  return {entry.substr(0, slash), entry.substr(slash + 1)};
}

grant_record read_grants(const msg::object_view& view, std::string_view key) {
  grant_record out;
  const auto doc = json::parse_stored(view.get(grants_prefix, key));
  if (!doc)
    return out;
  for (const auto& stored : json::array_at(*doc, "Grants")) {
    const auto grant = parse_grant(stored);
    for (const auto& entry : json::array_at(stored, "Assignments"))
      out.assignments.emplace(json::text(entry), grant);
  }
  for (const auto& entry : json::array_at(*doc, "Unapproved"))
    out.assignments.try_emplace(*out.unapproved.emplace(json::text(entry)).first);
  for (const auto& entry : json::array_at(*doc, "Unlisted"))
    out.assignments.insert_or_assign(std::string(json::text(entry)), assignment_grant());
  if (const auto* profiles = json::object_at(*doc, "Profiles"))
    for (const auto& [name, serial] : profiles->GetObject())
      out.profile_serials.emplace(json::text(name), serial.GetUint64());
  if (const auto* serial = json::member(*doc, "Serial"))
    out.serial = serial->GetUint64();
  out.self_reported = json::flag_at(*doc, "SelfReported");
  out.defaults = json::text_at(*doc, "Defaults");
  return out;
}

grant_record machine_grants(const msg::object_view& view, const json::value& machine) {
  auto out = read_grants(view, assignment("machines", json::text_at(machine, "Uuid")));
  const auto entries = assignments_of(machine);
  std::erase_if(out.assignments, [&entries](const auto& one) { return !entries.contains(one.first); });
  // Only an approval by an earlier release shortens the list without this record.
  for (const auto& entry : std::exchange(out.unapproved, unapproved_of(machine)))
    if (!out.unapproved.contains(entry))
      out.assignments.erase(entry);
  out.add_earlier(entries, out.unapproved);
  return out;
}

std::string to_json(const grant_record& record) {
  std::map<std::tuple<const approval*, grant_limit, std::string_view>, std::vector<std::string>> groups;
  std::vector<std::string> unapproved(record.unapproved.begin(), record.unapproved.end());
  std::vector<std::string> unlisted;
  for (const auto& [entry, grant] : record.assignments) {
    if (grant.approved)
      groups[{grant.approved.get(), grant.limit, grant.edit}].push_back(entry);
    else if (!record.unapproved.contains(entry))
      unlisted.push_back(entry);
  }
  std::vector<std::string> grants;
  grants.reserve(groups.size());
  for (const auto& group : groups)
    grants.push_back(grant_json(record.grant_of(group.second.front()), group.second));
  // A member of a pair may still run an earlier release, which must read these as grants of nothing.
  if (!unlisted.empty())
    grants.push_back(grant_json({std::make_shared<const approval>(), grant_limit::repeated}, unlisted));
  std::ranges::sort(grants);
  msg::json_object out;
  out.raw("Grants", msg::json_list(grants)).raw("Unapproved", quoted_list(std::move(unapproved)));
  if (!unlisted.empty())
    out.raw("Unlisted", quoted_list(std::move(unlisted)));
  if (record.serial != 0) {
    msg::json_object serials;
    for (const auto& [profile, serial] : record.profile_serials)
      serials.number(profile, serial);
    out.raw("Profiles", serials.take()).number("Serial", record.serial);
  }
  if (record.self_reported)
    out.flag("SelfReported", true);
  if (!record.defaults.empty())
    out.text("Defaults", record.defaults);
  return out.take();
}

void put_grants(transaction_draft& draft, std::string_view key, const grant_record& record) {
  draft.put(grants_prefix, key, to_json(record));
  draft.forget_if_unchanged(grants_prefix, key);
}

std::string last_foreign_edit(const msg::object_view& view, std::string_view entry) {
  const auto mark = json::parse_stored(view.get(grants_prefix, entry));
  return mark ? std::string(json::text(*mark)) : std::string();
}

} // namespace holdfast::api
