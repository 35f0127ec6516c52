#include "tools/holdfast/etcd/etcd_accounts.hpp"

#include "objects/access/etcd_names.hpp"
#include "tools/client/documents/printable.hpp"
#include "util/shell_word.hpp"

#include <fmt/format.h>
#include <google/protobuf/stubs/strutil.h>

#include <map>

namespace holdfast::cli {

namespace {

namespace pb = etcd::pb;

std::string escaped_if_binary(const std::string& text) {
  return printable(text) == text ? text : google::protobuf::CEscape(text);
}

std::string etcd_create_command(std::string_view kind, const std::string& object) {
  constexpr std::size_t longest_argument =
      100'000; // Linux allows 128 KiB, and printf is built into the shell
  const auto word = util::shell_quoted(object);
  return word.size() > longest_argument ? fmt::format("printf %s {} | holdfast {} create -", word, kind)
                                        : fmt::format("holdfast {} create {}", kind, word);
}

/// Empty if no claim covers just these keys. A claim is split at commas and trimmed, and a final star makes a prefix.
std::string specific_for(const pb::Permission& granted) {
  const auto& key = granted.key();
  const auto& end = granted.range_end();
  if (end == std::string(1, '\0') && key <= end)
    return "*";
  if (key.empty() || printable(key) != key || key.find(',') != std::string::npos || key.starts_with(' '))
    return {};
  if (end.empty() || end == key + '\0')
    return key.ends_with('*') || key.ends_with(' ') ? "" : key;
  return end == key.substr(0, key.size() - 1) + static_cast<char>(key.back() + 1) ? key + '*' : "";
}

std::string claims_of_role(etcd_source& source, const std::string& role, std::vector<std::string>& warnings) {
  constexpr std::array actions{"get,list", "update,delete", "get,list,update,delete"};
  std::map<std::size_t, std::vector<std::string>> specifics;
  if (role == "root") // it has every key, whatever it lists
    specifics[pb::Permission::READWRITE] = {"*"};
  const auto listed = role == "root" ? pb::AuthRoleGetResponse() : source.role(role);
  for (const auto& granted : listed.perm()) {
    const auto specific = pb::Permission::Type_IsValid(granted.type()) ? specific_for(granted) : "";
    if (!specific.empty())
      specifics[static_cast<std::size_t>(granted.type())].push_back(specific);
    if (specific.empty() || specific.ends_with("**")) // "a**" lacks the key "a*"
      warnings.push_back(fmt::format(
          R"(role "{}": {} of "{}"{} is left out, because no claim matches it exactly. Grant a prefix instead)",
          escaped_if_binary(role), pb::Permission::Type_Name(granted.type()),
          escaped_if_binary(granted.key()),
          specific.empty() && !granted.range_end().empty()
              ? fmt::format(R"( up to "{}")", escaped_if_binary(granted.range_end()))
              : ""));
  }
  std::string claims;
  for (const auto& [type, list] : specifics)
    claims +=
        fmt::format(R"({}{{"scope": "etcd", "action": "{}", "specific": {}}})", claims.empty() ? "" : ", ",
                    actions.at(type), json::quoted(fmt::to_string(fmt::join(list, ","))));
  return '[' + claims + ']';
}

/// One field of each object, as JSON, by the object's name.
std::map<std::string, std::string> field_by_name(const document& objects, std::string_view field) {
  std::map<std::string, std::string> out;
  for (rapidjson::SizeType at = 0; objects.IsArray() && at < objects.Size(); ++at) {
    const auto* found = json::member(objects[at], field);
    out[json::string_at(objects[at], "Name")] = found != nullptr ? json::compact(*found) : "[]";
  }
  return out;
}

etcd_accounts plan_etcd_accounts(session& server, etcd_source& source) {
  etcd_accounts out;
  const auto same = [](const std::string& left, const std::string& right) {
    return json::equal(parse_json(left, "an account"), parse_json(right, "an account"));
  };
  auto claims_here = field_by_name(server.get("roles"), "Claims");
  std::map<std::string, std::string> new_names;
  const auto add_role = [&](const std::string& role) {
    const auto claims = claims_of_role(source, role, out.warnings);
    auto name =
        api::valid_name(api::key_rule::name, "etcd-" + role) ? "etcd-" + role : api::user_of_etcd_name(role);
    std::ranges::replace(name, '@', '.');
    while (claims_here.contains(name) && !same(claims_here[name], claims))
      name += "-new";
    if (claims_here.emplace(name, claims).second)
      out.commands.push_back(
          etcd_create_command("roles", fmt::format(R"({{"Name": "{}", "Claims": {}}})", name, claims)));
    out.roles.push_back(escaped_if_binary(role));
    return new_names[role] = json::quoted(name);
  };
  std::ranges::for_each(source.names("Auth/RoleList"), add_role);
  const auto roles_here = field_by_name(server.get("users"), "Roles");
  for (const auto& user : source.names("Auth/UserList")) {
    auto held = source.names("Auth/UserGet", user);
    for (auto& role : held) // root need not be in the list of roles
      role = new_names.contains(role) ? new_names[role] : add_role(role);
    const auto name = api::user_of_etcd_name(user);
    const auto roles = fmt::format("[{}]", fmt::join(held, ", "));
    out.users.push_back(escaped_if_binary(user));
    if (!roles_here.contains(name)) {
      out.commands.push_back(
          etcd_create_command("users", fmt::format(R"({{"Name": "{}", "Roles": {}}})", name, roles)));
      out.password_commands.push_back("holdfast users password " + util::shell_quoted(name));
    } else if (!same(roles_here.at(name), roles)) {
      out.warnings.push_back(fmt::format("user \"{}\" is left out, because it exists here with the roles {}. "
                                         "A client certificate with that name gets "
                                         "those. If it is the same user, add {} with holdfast users update",
                                         name, printable(roles_here.at(name)), roles));
    }
  }
  if (out.users.empty())
    out.warnings.emplace_back("the source has no users, but Holdfast requires a login: give each client a "
                              "user, with holdfast users create");
  return out;
}

} // namespace

etcd_accounts report_etcd_accounts(session& server, etcd_source& source) {
  auto out = plan_etcd_accounts(server, source);
  const auto& tell = server.config().person.tell;
  for (const auto& warning : out.warnings)
    tell("warning: " + warning);
  if (!out.commands.empty())
    tell(fmt::format("users and roles are not copied. These commands create them:\n{}",
                     fmt::join(out.commands, "\n")));
  if (!out.password_commands.empty())
    tell(
        fmt::format("etcd does not reveal passwords. Run these one at a time, for the users who had one:\n{}",
                    fmt::join(out.password_commands, "\n")));
  return out;
}

} // namespace holdfast::cli
