#include "rebar/own_checks.hpp"

#include "objects/kinds.hpp"
#include "objects/text/stored_json.hpp"
#include "objects/text/text_trim.hpp"
#include "rebar/params/param_schema.hpp"
#include "util/work_meter.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <set>

namespace holdfast::api {
namespace {

using texts = std::vector<std::string>;

const json::value* users_of(const json::value& tenant) {
  const auto* users = json::member(tenant, "Users");
  return users && users->IsArray() ? users : nullptr;
}

/// A user belongs to one tenant at the most.
void check_single_tenancy(std::string_view key, const json::value& tenant, const transaction_draft& draft,
                          texts& out) {
  const auto* users = users_of(tenant);
  if (!users || users->Empty())
    return;
  std::set<std::string> mine;
  for (const auto& name : users->GetArray())
    mine.emplace(json::text(name));
  draft.scan("tenants", [&](std::string_view other, std::string_view text) {
    if (other == key)
      return;
    const auto doc = json::parse(text);
    if (const auto* theirs = doc ? users_of(*doc) : nullptr)
      for (const auto& name : theirs->GetArray())
        if (mine.contains(std::string(json::text(name))))
          out.push_back("User " + std::string(json::text(name)) + " is already in tenant " +
                        std::string(other));
  });
}

void check_template_systems(const json::value& task, texts& out) {
  constexpr std::array<std::string_view, 9> systems = {"any",    "darwin",  "esxi",    "freebsd", "linux",
                                                       "netbsd", "openbsd", "solaris", "windows"};
  std::size_t at = 0;
  for (const auto& entry : json::member(task, "Templates")->GetArray()) {
    for (const auto system : parts_of(json::text_at(*json::member(entry, "Meta"), "OS"), ',')) {
      if (std::find(systems.begin(), systems.end(), system) != systems.end())
        continue;
      out.push_back("Template[" + std::to_string(at) + "]: Invalid OS `" + std::string(system) +
                    "`: use any, darwin, esxi, freebsd, linux, netbsd, openbsd, solaris or windows");
      break;
    }
    ++at;
  }
}

/// The shortest way along Prerequisites from the task back to it, as "a -> b -> a". Empty: there is none.
std::string circle_of_prerequisites(std::string_view key, const json::value& task,
                                    const transaction_draft& draft) {
  std::map<std::string, std::string, std::less<>> needed_by;
  std::deque<std::string> waiting;
  const auto note = [&](std::string_view name, const json::value& object) {
    for (const auto& needed : json::member(object, "Prerequisites")->GetArray()) {
      msg::work_meter::spend(8);
      if (needed_by.emplace(json::text(needed), name).second)
        waiting.emplace_back(json::text(needed));
    }
  };
  for (note(key, task); !waiting.empty() && !needed_by.contains(key); waiting.pop_front())
    if (const auto next = json::parse_stored(draft.get("tasks", waiting.front())))
      note(waiting.front(), *next);
  if (!needed_by.contains(key))
    return {};
  std::vector<std::string_view> backwards{key};
  do
    backwards.emplace_back(needed_by.find(backwards.back())->second);
  while (backwards.back() != key);
  std::string path;
  for (auto name = backwards.rbegin(); name != backwards.rend(); ++name)
    path += (path.empty() ? "" : " -> ") + std::string(*name);
  return path;
}

} // namespace

texts boot_env_defects(std::string_view, const json::value& object, const transaction_draft&) {
  constexpr std::array<std::string_view, 3> known = {"386-pcbios", "amd64-uefi", "arm64-uefi"};
  texts out;
  if (const auto* loaders = json::member(object, "Loaders"); loaders && loaders->IsObject())
    for (auto m = loaders->MemberBegin(); m != loaders->MemberEnd(); ++m)
      if (std::find(known.begin(), known.end(), json::text(m->name)) == known.end())
        out.push_back(
            fmt::format("Invalid loader {}: use one of {}", json::text(m->name), fmt::join(known, ", ")));
  return out;
}

texts machine_defects(std::string_view, const json::value& object, const transaction_draft&) {
  constexpr std::array<std::string_view, 12> arches = {"amd64",  "arm64",   "386",      "arm",
                                                       "ppc64",  "ppc64le", "s390x",    "mips",
                                                       "mipsle", "mips64",  "mips64le", "rpi4"};
  constexpr std::array<std::pair<std::string_view, std::string_view>, 5> aliases = {
      {{"x86_64", "amd64"}, {"aarch64", "arm64"}, {"i386", "386"}, {"i486", "386"}, {"i686", "386"}}};
  const auto arch = json::text_at(object, "Arch");
  if (std::find(arches.begin(), arches.end(), arch) != arches.end())
    return {};
  for (const auto& [alias, right] : aliases)
    if (arch == alias)
      return {"Please use " + std::string(right) + " for Arch instead of " + std::string(alias)};
  return {fmt::format("Invalid Arch `{}`: use one of {}", arch, fmt::join(arches, ", "))};
}

texts task_defects(std::string_view key, const json::value& object, const transaction_draft& draft) {
  texts out;
  check_template_systems(object, out);
  if (const auto circle = circle_of_prerequisites(key, object, draft); !circle.empty()) {
    out.push_back("Task " + std::string(key) + " depends on itself!");
    out.push_back(circle);
  }
  return out;
}

texts param_defects(std::string_view, const json::value& object, const transaction_draft&) {
  texts out;
  if (const auto* schema = json::member(object, "Schema"))
    if (auto why = schema_defect(*schema))
      out.push_back("Invalid Schema: " + *why);
  return out;
}

texts param_warnings(const json::value& object, const transaction_draft&) {
  const auto* schema = json::member(object, "Schema");
  return schema ? schema_warnings(*schema) : texts();
}

texts plugin_defects(std::string_view, const json::value& object, const transaction_draft&) {
  if (!json::text_at(object, "Provider").empty())
    return {};
  return {"Plugin must have a provider"};
}

texts tenant_defects(std::string_view key, const json::value& object, const transaction_draft& draft) {
  texts out;
  if (const auto* members = json::member(object, "Members"); members && members->IsObject())
    for (auto m = members->MemberBegin(); m != members->MemberEnd(); ++m)
      if (const auto name = json::text(m->name);
          !find_kind(name) && name != "interfaces" && name != "plugin_providers")
        out.push_back("No such object type '" + std::string(json::text(m->name)) + "'");
  check_single_tenancy(key, object, draft, out);
  return out;
}

std::vector<std::string> template_defects(const kind& desc, const json::value& object) {
  const auto templates = json::array_at(object, "Templates");
  texts out;
  std::set<std::string_view> seen;
  std::size_t at = 0, with_os = 0;
  for (const auto& entry : templates) {
    const std::string label = "Template[" + std::to_string(at++) + "]";
    const auto name = json::text_at(entry, "Name");
    const int sources = !json::text_at(entry, "ID").empty() + !json::text_at(entry, "Contents").empty() +
                        !json::text_at(entry, "Link").empty();
    if (name.empty())
      out.emplace_back(label + ": No Name");
    else if (!seen.insert(name).second)
      out.emplace_back(label + ": Duplicate Name " + std::string(name));
    if (sources != 1)
      out.emplace_back(label + ": Must have exactly one of ID or Contents");
    if (!desc.agent_templates && json::text_at(entry, "Path").empty())
      out.emplace_back(label + ": No Path");
    if (const auto* meta = json::member(entry, "Meta"))
      with_os += !json::text_at(*meta, "OS").empty();
  }
  if (desc.agent_templates && with_os != 0 && with_os != templates.size())
    out.emplace_back("Either all templates or none must have Meta OS");
  return out;
}

} // namespace holdfast::api
