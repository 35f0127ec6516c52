#include "tools/holdfast/apply/manifest.hpp"

#include "objects/object_shape.hpp"
#include "objects/text/subnet_options.hpp"
#include "tools/holdfast/input/object_input.hpp"
#include "util/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

namespace holdfast::cli {

namespace {

/// In the order of writing. Params come first because they decide which values are secure.
constexpr declared_kind declared_kinds[] = {{"params"},
                                            {"roles"},
                                            {"users"},
                                            {"tenants"},
                                            {"templates", "ID"},
                                            {"contexts"},
                                            {"profiles", "Name", "Profiles"},
                                            {"tasks", "Name", "Prerequisites"},
                                            {"bootenvs"},
                                            {"stages"},
                                            {"workflows"},
                                            {"pools", "Id", "ParentPool"},
                                            {"plugins"},
                                            {"catalog_items", "Id"},
                                            {"version_sets", "Id"},
                                            {"endpoints", "Id"},
                                            {"subnets"},
                                            {"reservations", "Addr"},
                                            {"leases", "Addr"},
                                            {"machines"}};

/// An exported object has these. Writing back an old Secret would make revoked tokens valid again.
constexpr std::string_view server_owned_fields[] = {
    "Validated",   "Available",        "Errors",          "ReadOnly",        "Endpoint",      "Bundle",
    "Partial",     "Secret",           "PluginErrors",    "PoolStatus",      "PoolAllocated", "CurrentJob",
    "CurrentTask", "RetryTaskAttempt", "TaskErrorStacks", "WorkflowComplete"};

/// With these, a machine that is created from an export keeps its place in its workflow.
constexpr const char* progress_fields[] = {"CurrentJob", "CurrentTask", "WorkflowComplete"};

/// The server assigns these fields of a machine if they are empty.
constexpr const char* assigned_machine_fields[] = {"Uuid", "Address", "Arch", "Stage", "BootEnv", "Pool"};
/// Pools, jobs and discovery set these. A reset could install the machine again, or keep it from being recognized.
constexpr std::string_view running_machine_fields[] = {"Workflow", "Tasks",    "Context",
                                                       "OS",       "Runnable", "Fingerprint"};

/// Accepts `profiles`, `Profile` and `VersionSet`.
const declared_kind& kind_named(const std::string& word, const std::string& place) {
  const auto plain = [](std::string_view name) {
    auto out = util::to_lower(name);
    std::erase(out, '_');
    return out.ends_with('s') ? out : out + 's';
  };
  std::vector<std::string_view> known;
  for (const auto& kind : declared_kinds) {
    if (plain(kind.prefix) == plain(word))
      return kind;
    known.push_back(kind.prefix);
  }
  if (word.empty())
    throw failure{place +
                  ": the object has no Kind. Add a field such as `Kind: profiles`, or give --kind. For "
                  "a content pack, use `holdfast contents upload`"};
  std::ranges::sort(known);
  throw failure{
      fmt::format("{}: cannot apply the kind '{}'. Use one of {}", place, word, fmt::join(known, ", "))};
}

std::vector<std::string> manifest_files(const std::string& argument) {
  namespace fs = std::filesystem;
  if (argument == "-" || !fs::is_directory(argument))
    return {argument};
  std::vector<std::string> out;
  for (fs::recursive_directory_iterator at(argument, fs::directory_options::follow_directory_symlink), end;
       at != end; ++at) {
    if (at->path().filename().string().starts_with('.'))
      at.disable_recursion_pending();
    else if (names_document(at->path().extension().string()) && !at->is_directory())
      out.push_back(at->path());
  }
  if (out.empty())
    throw failure{argument + " has no .yaml, .yml or .json file"};
  std::ranges::sort(out);
  return out;
}

/// `fields` with every other field of the kind, as the server stores it. Checks the types as the server does.
value full_form(const declared_object& object, const value& fields, document::AllocatorType& memory) {
  api::kind description;
  description.groups = api::meta_group;
  description.fields = fields_of(object.kind->prefix);
  value full(fields, memory);
  if (const auto shaped = api::shape_object(description, full, memory); !shaped)
    throw failure{object.place + ": " + shaped.error()};
  return full;
}

/// Fills in what nested records leave out.
void normalize_fields(declared_object& object) {
  auto full = full_form(object, object.fields, object.fields.GetAllocator());
  for (auto& [name, given] : object.fields.GetObject())
    if (auto* stored = json::member(full, json::text(name)); name != "Params" && name != "Meta")
      given = stored != nullptr ? std::move(*stored) : value();
}

document omitted_fields(const declared_object& object) {
  const auto prefix = object.kind->prefix;
  document out(rapidjson::kObjectType);
  auto& memory = out.GetAllocator();
  auto defaults = full_form(object, out, memory);
  // The server fills in these two only when it creates an object.
  if (prefix == "stages")
    defaults["RunnerWait"] = true;
  if (prefix == "subnets")
    defaults["Options"] = api::default_subnet_options(json::text_at(object.fields, "Subnet"), memory);
  const auto reset = [&](std::string_view name) {
    const auto among = [name](const auto& names) { return std::ranges::count(names, name) > 0; };
    if (json::member(object.fields, name) != nullptr || name == object.kind->key ||
        among(server_owned_fields) ||
        (prefix == "machines" && (among(assigned_machine_fields) || among(running_machine_fields))))
      return;
    auto* empty = json::member(defaults, name);
    json::set_member(out, name, empty != nullptr ? std::move(*empty) : value(), memory);
  };
  reset("Meta");
  for (const auto& field : fields_of(prefix))
    reset(field.name);
  return out;
}

declared_object declare_object(listed_object listed, const std::string& file, bool whole,
                               const settings& config) {
  // An unset variable in a generated file looks like this, and must not clear the field.
  if (whole && !listed.valueless.empty())
    throw failure{
        fmt::format("{}: {} has no value. With --whole, give it one, or delete the line to reset the field",
                    listed.place, listed.valueless.back())};
  declared_object out{&kind_named(listed.kind, listed.place),
                      "",
                      std::move(listed.place),
                      std::move(listed.object),
                      std::move(listed.written_params),
                      std::move(listed.doubts),
                      file};
  const auto erase = [&out](std::string_view name) {
    out.fields.EraseMember(string_value(name, out.fields.GetAllocator()));
  };
  if (json::flag_at(out.fields, "Partial"))
    throw failure{out.place + ": the object is Partial. Export it without --slim and --params"};
  for (const auto* name : progress_fields)
    if (const auto* given = json::member(out.fields, name);
        given != nullptr && out.kind->prefix == "machines")
      out.progress.emplace_back(name, to_compact(*given));
  std::ranges::for_each(server_owned_fields, erase);
  if (whole)
    out.omitted = omitted_fields(out);
  if (config.nulls == null_meaning::keep)
    drop_null_fields(out.fields);
  normalize_fields(out);
  if (out.kind->prefix == "machines") {
    for (const auto* assigned : assigned_machine_fields)
      if (json::text_at(out.fields, assigned).empty())
        erase(assigned);
    if (auto* uuid = json::member(out.fields, "Uuid"))
      *uuid = string_value(util::to_lower(json::text(*uuid)), out.fields.GetAllocator());
  }
  out.name = json::text_at(out.fields, out.kind->key);
  if (out.name.empty())
    out.name = json::text_at(out.fields, "Uuid");
  if (out.name.empty())
    throw failure{fmt::format("{}: the object has no {}", out.place, out.kind->key)};
  return out;
}

/// Depth first, without recursion, because the input decides the depth. The server judges cycles.
std::vector<declared_object> in_dependency_order(std::vector<declared_object> objects) {
  std::ranges::stable_sort(objects, {}, &declared_object::kind);
  std::map<std::string, std::size_t> positions;
  for (std::size_t at = 0; at < objects.size(); ++at)
    if (const auto [first, added] = positions.emplace(objects[at].label(), at); !added)
      throw failure{fmt::format("{}: {} is also defined in {}", objects[at].place, first->first,
                                objects[first->second].place)};
  std::vector<declared_object> out;
  std::vector<bool> entered(objects.size());
  std::vector<std::pair<std::size_t, bool>> open; // position, and whether all that it needs is in `out`
  for (auto at = objects.size(); at-- > 0;)
    open.emplace_back(at, false);
  while (!open.empty()) {
    const auto [at, ready] = open.back();
    open.pop_back();
    if (ready)
      out.push_back(std::move(objects[at]));
    if (entered[at])
      continue;
    entered[at] = true;
    open.emplace_back(at, true);
    const auto& kind = *objects[at].kind;
    const auto* needs = json::member(objects[at].fields, kind.needs);
    for (const auto& name : needs != nullptr && needs->IsString()
                                ? std::span(needs, 1)
                                : json::array_at(objects[at].fields, kind.needs))
      if (const auto found = positions.find(fmt::format("{}/{}", kind.prefix, json::text(name)));
          found != positions.end())
        open.emplace_back(found->second, false);
  }
  return out;
}

} // namespace

std::string path_of_object(std::string_view prefix, const value& object) {
  const auto key = json::text_at(object, kind_named(std::string(prefix), "the command").key);
  if (const auto uuid = json::text_at(object, "Uuid"); prefix == "machines" && !uuid.empty())
    return fmt::format("machines/{}", uuid);
  return key.empty() ? "" : fmt::format("{}/{}{}", prefix, prefix == "machines" ? "Name:" : "", key);
}

std::vector<declared_object> read_manifests(const std::vector<std::string>& arguments,
                                            const std::string& default_kind, bool whole,
                                            const settings& config, const warning_sink& warn) {
  const auto* fallback = default_kind.empty() ? nullptr : &kind_named(default_kind, "--kind");
  const auto resolve = [fallback](const std::string& stated, const std::string& place) {
    return std::string(
        (stated.empty() && fallback != nullptr ? *fallback : kind_named(stated, place)).prefix);
  };
  std::vector<declared_object> objects;
  for (const auto& argument : arguments) {
    for (const auto& file : manifest_files(argument)) {
      const auto input = read_input(file, config.types);
      if (input.is_literal) // which may hold a secret, if it is an object instead of a name
        throw failure{file.find_first_of(":{\n") == std::string::npos
                          ? "cannot read " + file + ": there is no such file"
                          : "an argument is no file, directory or -. Give objects on standard input"};
      auto listed = parse_object_list(input, resolve);
      if (listed.empty())
        warn(input.source + " has no objects");
      for (auto& one : listed)
        objects.push_back(declare_object(std::move(one), input.source, whole, config));
    }
  }
  if (objects.empty())
    throw failure{"there are no objects to apply"};
  return in_dependency_order(std::move(objects));
}

} // namespace holdfast::cli
