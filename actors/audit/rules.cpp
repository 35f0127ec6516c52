#include "actors/audit/rules.hpp"

#include "util/http_status.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/log_names.hpp"
#include "util/logged_fields.hpp"
#include "util/utf8_repair.hpp"

#include <algorithm>
#include <set>

namespace holdfast::audit {

namespace {

bool is_one_of(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::find(names, name) != names.end();
}

std::optional<category> category_of(const msg::mutation& one, std::string_view principal) {
  const std::string_view kind = one.prefix;
  if (is_one_of(kind, {"users", "roles", "tenants", "_passwords", "_secrets", "_cluster"}))
    return category::security;
  if (kind == "_grants") // a machine uses up its own grants with each task
    return one.key == principal ? category::writes : category::grants;
  if (kind == "profiles" && one.key == "global") // its params can turn the checks of grants off
    return category::grants;
  if (!kind.starts_with('_') ||
      is_one_of(kind, {"_kv", "_files", "_isos", "_providers", "_contents", "_job_logs"}))
    return category::writes;
  return std::nullopt;
}

/// Questions, and the periodic calls of members. Every other route below system/ is recorded, so a new one is too.
bool is_routine(std::string_view path) {
  return is_one_of(path, {"system/consensus/failOverSafe", "system/consensus/backup", "system/backup/report",
                          "system/console/probe"});
}

/// A command has several steps, and may fail after some. A rotation reports every failure as a conflict.
bool is_outcome_unknown(std::string_view path, unsigned status, bool command) {
  using namespace http_status;
  if (status == gateway_timeout || status == internal_server_error)
    return true;
  return command && (status == accepted || status > not_implemented ||
                     (status == conflict && path == "system/consensus/rotate"));
}

struct audited_event {
  std::string_view event;
  std::string_view action;
  std::string_view object;
  std::string_view field{}; ///< its value completes the object
};

constexpr auto audited_events = std::to_array<audited_event>({
    {"cluster_founded", "create", "cluster/", "ha_id"},
    {"cluster_dissolved", "delete", "cluster/", "ha_id"},
    {"joined", "join", "cluster"},
    {"removed", "leave", "cluster"},
    {"member_added", "create", "members/", "member"},
    {"member_removed", "delete", "members/", "member"},
    {"learner_given_up", "abandon", "members/", "member"},
    {"member_key_renewed", "update", "member-keys/", "member"},
    {"renumbered", "update", "member-address/", "to"},
    {"join_token_created", "create", "join-tokens/", "id"},
    {"join_token_revoked", "delete", "join-tokens/", "id"},
    {"standby_registered", "create", "standbys/", "node"},
    {"standby_removed", "delete", "standbys/", "node"},
    {"standby_step", "update", "pair-role/", "role"},
    {"cluster_token_changed", "update", "cluster-token"},
    {"trust_root_spread", "create", "ca/", "root"},
    {"trust_root_signs", "activate", "ca/", "root"},
    {"trust_root_dropped", "delete", "ca/", "root"},
    {"trust_renewed", "update", "ca"},
    {"api_ca_generated", "create", "certificates/ca"},
    {"api_ca_requested", "update", "certificates/ca"},
    {"cluster_certificate_written", "update", "certificates/cluster"},
    {"api_certificate_read", "update", "certificates/node"},
    {"api_certificate_renewed", "update", "certificates/node"},
});

/// Those of `one` that `other` lacks.
std::string roles_only_in(const rapidjson::Value& one, const rapidjson::Value& other) {
  std::set<std::string_view> known;
  for (const auto& role : json::array_at(other, "Roles"))
    known.insert(json::text(role));
  std::string out;
  for (const auto& role : json::array_at(one, "Roles"))
    if (known.insert(json::text(role)).second)
      out.append(out.empty() ? "" : ",").append(json::text(role));
  return out;
}

void name_differences(std::string_view before, std::optional<std::string_view> after, change& into) {
  constexpr std::size_t largest = std::size_t{64} << 10; // this runs on the event loop
  rapidjson::Document old_object;
  rapidjson::Document new_object;
  if (std::max(before.size(), after.value_or("").size()) > largest ||
      !msg::parse_object(before, old_object) || !msg::parse_object(after.value_or("{}"), new_object))
    return;
  into.roles = roles_only_in(new_object, old_object);
  into.roles_revoked = roles_only_in(old_object, new_object);
  if (!after)
    return;
  const auto text_of = [](const rapidjson::Value& object, const char* name) {
    const auto* field = json::member(object, name);
    const auto text = field == nullptr ? std::string() : json::compact(*field);
    return is_one_of(text, {"null", "[]", "{}", "\"\""}) ? std::string() : text;
  };
  for (const auto* name : {"Roles", "Secret", "Claims", "Users", "Members"})
    if (text_of(old_object, name) != text_of(new_object, name))
      into.fields.append(into.fields.empty() ? "" : ",").append(name);
}

/// Escapes make it at most four times as long.
std::string bounded(std::string_view text) {
  constexpr std::size_t longest = 256;
  const auto end = std::min(text.find("hfjoin1."), longest); // a join token, given in place of its ID
  return msg::as_utf8(text.substr(0, end)) + (end < text.size() ? "..." : "");
}

} // namespace

std::vector<change> changes_of(const msg::transaction& tx, bool all) {
  std::vector<change> out;
  std::set<std::pair<std::string_view, std::string_view>> absent;
  for (const auto& one : tx.mutations) {
    const auto group = category_of(one, tx.principal);
    if (!group || (*group == category::writes && !all))
      continue;
    if (out.empty())
      for (const auto& condition : tx.preconditions)
        if (condition.expect == msg::expectation::absent)
          absent.emplace(condition.prefix, condition.key);
    const auto* action = !one.json ? "delete" : absent.contains({one.prefix, one.key}) ? "create" : "update";
    out.push_back({*group, action, one.prefix.substr(one.prefix.starts_with('_') ? 1 : 0) + '/' + one.key});
  }
  return out;
}

bool is_account_kind(std::string_view kind) {
  return is_one_of(kind, {"users", "roles", "tenants"});
}

void name_fields(std::vector<change>& changes, const msg::transaction& tx, const msg::object_view& before) {
  auto line = changes.begin(); // they are in the order of the mutations
  for (const auto& one : tx.mutations) {
    if (!is_account_kind(one.prefix))
      continue;
    line = std::ranges::find(line, changes.end(), one.prefix + '/' + one.key, &change::object);
    if (line == changes.end())
      return;
    const auto stored = before.get(one.prefix, one.key);
    name_differences(stored ? std::string_view(stored->json) : "{}",
                     one.json ? std::optional<std::string_view>(*one.json) : std::nullopt, *line);
  }
}

entry entry_of_request(std::string_view method, std::string_view path, unsigned status, bool authenticated) {
  const bool reads = method == "GET";
  const bool failed = http_status::is_error(status);
  const auto kind = path.substr(0, path.find('/'));
  // A joining node has no account. Other requests without one are calls between members, or failed logins.
  const bool joins = is_one_of(path, {"system/consensus/redeem", "system/consensus/members"});
  if ((!authenticated && !joins) || method == "HEAD" || is_routine(path))
    return {};
  const bool token = reads && ((is_one_of(kind, {"users", "machines"}) && path.ends_with("/token") &&
                                std::ranges::count(path, '/') == 2) ||
                               path.starts_with("system/signurl/") ||
                               is_one_of(path, {"system/consensus/introduction", "system/cert", "static/cert",
                                                "system/param-secret"}));
  const bool command = !reads && is_one_of(kind, {"system", "static"});
  if (!token && !command && (reads || (!failed && path != "etcd/import")))
    return {};
  const bool open = !reads && is_outcome_unknown(path, status, command);
  auto group = category::writes;
  if ((command && !failed) || (open && authenticated && (command || is_account_kind(kind))))
    group = category::security;
  else if (token && kind != "machines")
    group = failed ? category::failures : category::tokens;
  else if (command || is_one_of(kind, {"users", "roles", "tenants", "contents", "prefs"}) ||
           (kind == "machines" && path.ends_with("/approve")))
    group = category::failures;
  return {.changes = {change{group, token     ? "issue"
                                    : command ? "command"
                                              : "write"}},
          .result = open     ? outcome::unknown
                    : failed ? outcome::not_done
                             : outcome::done,
          .status = status};
}

std::string member_of_command(std::string_view path, std::string_view own) {
  for (const std::string_view start : {"system/consensus/node/", "system/consensus/transfer/"})
    if (path.starts_with(start))
      return "members/" + std::string(path.substr(start.size()));
  const bool concerns_self =
      path.starts_with("system/actors/") ||
      is_one_of(path, {"system/drain", "system/restart", "system/active", "system/passive",
                       "system/consensus/leave", "system/consensus/renumber"});
  return concerns_self && !own.empty() ? "members/" + std::string(own) : "";
}

entry entry_of_event(std::string_view line) {
  constexpr std::string_view start = "event=";
  if (!line.starts_with(start))
    return {};
  const auto* rule = std::ranges::find(audited_events, line.substr(0, line.find(' ')).substr(start.size()),
                                       &audited_event::event);
  if (rule == audited_events.end())
    return {};
  std::string object(rule->object);
  for (const auto& [name, value] : msg::logged_fields(line))
    if (name == rule->field)
      object += value;
  if (object.ends_with('/')) // a step that changes no role
    return {};
  return {.principal = "node/system",
          .changes = {change{category::security, rule->action, object}},
          .result = outcome::done};
}

std::string line_of(const entry& from, const change& what) {
  constexpr std::array<std::string_view, 3> outcomes{"done", "not-done", "unknown"};
  msg::log_line line("audit");
  const auto add = [&line](std::string_view key, std::string_view text) {
    if (!text.empty())
      line.with(key, bounded(text));
  };
  line.with("category", category_names.at(static_cast<std::size_t>(what.group)));
  add("principal", from.principal);
  add("client", from.client);
  line.with("action", what.action);
  add("object", what.object);
  line.with("outcome", outcomes.at(static_cast<std::size_t>(from.result)));
  if (from.status != 0)
    line.with("status", from.status);
  if (from.index != 0)
    line.with("index", from.index);
  add("request", from.request);
  add("fields", what.fields);
  add("object_name", msg::node_names_in(what.object));
  add("roles", what.roles);
  add("roles_revoked", what.roles_revoked);
  add("via", from.via);
  return line.str();
}

} // namespace holdfast::audit
