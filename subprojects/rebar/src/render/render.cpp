#include "rebar/render/render.hpp"

#include "objects/error_body.hpp"
#include "objects/kinds.hpp"
#include "objects/query/projection.hpp"
#include "objects/text/stored_json.hpp"
#include "objects/text/text_trim.hpp"
#include "rebar/boot/images.hpp"
#include "rebar/render/session.hpp"
#include "rebar/render/text_forms.hpp"
#include "util/json_text.hpp"
#include "util/limit_values.hpp"
#include "util/utf8.hpp"

#include <algorithm>

namespace holdfast::api::rendering {
namespace {

constexpr std::string_view placeholder_note =
    "Tokens and secure values are placeholders; decode=true (--decode) shows them";

[[noreturn]] void refuse_rendering(const request& asked, std::vector<std::string> messages,
                                   bool forbidden = false) {
  throw api_error({asked.subject.prefix, asked.subject.key, forbidden ? "AUTH" : "ValidationError",
                   std::move(messages),
                   forbidden ? http_status::forbidden : http_status::unprocessable_content});
}

/// Turns a failure of `work` into the response. `what` names the part that was being rendered.
template <class Work>
auto reporting(session& scope, const std::string& what, const Work& work) {
  try {
    return work();
  } catch (const gt::error& failure) {
    std::vector<std::string> messages{"Cannot render " + what, failure.what()};
    if (scope.used_placeholders())
      messages.emplace_back(placeholder_note);
    refuse_rendering(scope.asked(), std::move(messages), scope.forbidden());
  }
}

result finish(const session& scope, std::string body) {
  result out{std::move(body), {}};
  if (scope.used_placeholders())
    out.warnings.emplace_back(placeholder_note);
  return out;
}

std::string render_source(session& scope, std::string_view name, std::string_view source) {
  auto out = has_actions(source) ? scope.context().render(scope.parse(name, source), scope.root)
                                 : std::string(source);
  // JSON would replace the invalid bytes, and the machine would get a damaged file.
  if (!msg::valid_utf8(out))
    throw gt::error(std::string(name) + ": the output is not UTF-8; pass binary data as base64");
  return out;
}

/// The source is converted rather than the output, so that params keep their bytes, unless actions print the `#!` line.
std::string render_content(session& scope, std::string_view name, std::string_view source) {
  const scoped_value converts(scope.converts_includes, is_damaged_script(source));
  const auto out =
      render_source(scope, name, scope.converts_includes ? as_unix_text(source) : std::string(source));
  const bool has_crlf = source.starts_with("{{") && source.substr(0, source.find('\n')).ends_with('\r');
  if (is_damaged_script(has_crlf ? out.substr(0, out.find('\n')) + '\r' : out))
    return as_unix_text(out);
  return is_hidden_by_mark(out, scope.boot_path()) ? std::string(without_mark(out)) : out;
}

/// A misspelled key of a map must not become the file name `<no value>`.
std::string render_file_name(session& scope, std::string_view name, std::string_view source) {
  scope.context().on_missing_key(gt::missing_key::error);
  const std::shared_ptr<void> restore(
      nullptr, [&scope](void*) { scope.context().on_missing_key(gt::missing_key::no_value); });
  return render_source(scope, name, source);
}

/// An entry of Templates, with the contents of the template that it refers to.
struct template_entry {
  const json::value& fields;
  std::string source;

  [[nodiscard]] std::string_view text_at(std::string_view name) const { return json::text_at(fields, name); }
  [[nodiscard]] bool is_plain() const { return !has_actions(source) && !has_actions(text_at("Path")); }
};

bool is_for_os(const json::value& entry, std::string_view os) {
  const auto* meta = json::member(entry, "Meta");
  const auto list = meta ? json::text_at(*meta, "OS") : std::string_view();
  return os.empty() || list.empty() ||
         std::ranges::any_of(parts_of(list, ','), [&](auto name) { return name == os || name == "any"; });
}

template_entry entry_of(const request& asked, const json::value& entry) {
  const auto id = json::string_at(entry, "ID");
  const auto stored = json::parse_stored(id.empty() ? nullptr : asked.view.get("templates", id));
  if (!id.empty() && !stored)
    refuse_rendering(asked, {"Template " + id + " does not exist"});
  return {entry, json::string_at(stored ? *stored : entry, "Contents")};
}

std::vector<template_entry> entries_of(const request& asked, const json::value& owner) {
  std::vector<template_entry> out;
  std::size_t bytes = 0;
  for (const auto& entry : json::array_at(owner, "Templates")) {
    if (!is_for_os(entry, asked.os))
      continue;
    out.push_back(entry_of(asked, entry));
    // Many entries can refer to one large template.
    if ((bytes += out.back().source.size()) > msg::limit_of::unread_answers_user)
      refuse_rendering(asked, {"The templates are larger than " +
                               std::to_string(msg::limit_of::unread_answers_user) + " bytes in all"});
  }
  return out;
}

std::string entry_json(session& scope, const template_entry& entry, bool is_task) {
  const std::string name(entry.text_at("Name"));
  const auto id = entry.text_at("ID");
  const auto* meta = json::member(entry.fields, "Meta");
  msg::json_object out;
  out.text("Name", name)
      .text("Path", scope.path)
      .text("Content", render_content(scope, id.empty() ? name : id, entry.source));
  if (const auto link = entry.text_at("Link"); !is_task && !link.empty())
    out.text("Link", render_file_name(scope, name + " (Link)", link));
  return out.raw("Meta", meta ? json::compact(*meta) : "{}").take();
}

/// Sets scope.path for the current scope.mac_index.
void render_path(session& scope, const json::value& entry) {
  const bool is_task = scope.owner().prefix == "tasks";
  const auto path = json::text_at(entry, "Path");
  scope.used_mac = scope.used_address = scope.used_missing_address = false;
  scope.path = render_file_name(scope, json::string_at(entry, "Name") + " (Path)", path);
  // Without a path, the agent would run the contents instead of writing them.
  if (scope.path.empty() && !path.empty())
    throw gt::error("its Path renders to an empty text");
  if (!is_task || has_actions(path))
    scope.path = clean_path(is_task ? scope.path : "/" + scope.path);
}

/// Calls `visit` with scope.path set. A boot file has a path for each of the machine's hardware addresses.
void each_path(session& scope, const json::value& entry, const std::function<void()>& visit) {
  scope.mac_index = 0;
  for (bool more = true; more; ++scope.mac_index) {
    render_path(scope, entry);
    more = scope.owner().prefix != "tasks" && scope.used_mac;
    if (more && scope.mac_index >= json::array_at(scope.machine(), "HardwareAddrs").size())
      return;
    visit();
  }
}

void add_entry(session& scope, const template_entry& entry, std::vector<std::string>& out) {
  each_path(scope, entry.fields, [&] {
    if (scope.mac_index > 0)
      scope.context().charge(entry.source.size());
    out.push_back(entry_json(scope, entry, scope.owner().prefix == "tasks"));
  });
}

/// Digital Rebar's `local` has such scripts, and discovery takes a machine without one for unknown. The stored
/// `local` cannot get them, because members of earlier releases would replace it again.
std::span<const json::value> boot_entries(const session& scope, const json::value& env) {
  static const auto local_boot = json::parse(R"({"Templates": [
      {"Name": "ipxe", "Path": "{{.Machine.Address}}.ipxe", "Contents": "#!ipxe\nexit\n"},
      {"Name": "ipxe-mac", "Path": "{{.Machine.MacAddr}}.ipxe", "Contents": "#!ipxe\nexit\n"}]})");
  const auto own = json::array_at(env, "Templates");
  const bool boots_locally = own.empty() && !scope.asked().machine.empty() && images_of(env).empty();
  return boots_locally ? json::array_at(*local_boot, "Templates") : own;
}

/// False, with nothing added, if a limit was reached. That is the entry's own fault if it had the `whole_budget`.
bool add_boot_paths(session& scope, const json::value& entry, std::uint32_t position, bool whole_budget,
                    boot_paths& out) {
  const auto before = out.paths.size();
  const auto fail = [&](std::string_view cause) {
    if (out.failure.empty())
      out.failure = cause;
  };
  try {
    each_path(scope, entry, [&] {
      // Otherwise all machines without an address would claim one path, which anyone can guess.
      if (!scope.used_missing_address && scope.path.find("<nil>") == std::string::npos)
        out.paths.emplace_back(scope.path,
                               boot_entry{position, static_cast<std::uint32_t>(scope.mac_index),
                                          scope.used_address, has_actions(json::text_at(entry, "Path"))});
    });
  } catch (const gt::error& failure) {
    const bool at_limit = failure.kind() == gt::error_kind::limit;
    if (!at_limit || whole_budget)
      fail(failure.what());
    if (at_limit)
      out.paths.resize(before);
    return !at_limit;
  } catch (const api_error& failure) {
    fail(failure.what());
  }
  return true;
}

std::string label_of(const object_name& owner) {
  return std::string(find_kind(owner.prefix)->singular) + " " + owner.key;
}

std::vector<std::string> missing_params(session& scope, const json::value& owner) {
  std::vector<std::string> out;
  for (const auto& name : json::array_at(owner, "RequiredParams"))
    if (!scope.has_param(json::text(name)))
      out.push_back(label_of(scope.owner()) + " requires the param " + std::string(json::text(name)) +
                    ": set it on the machine or in one of its profiles");
  return out;
}

void require_params(session& scope, const json::value& owner) {
  auto missing = reporting(scope, label_of(scope.owner()), [&] { return missing_params(scope, owner); });
  if (!missing.empty())
    refuse_rendering(scope.asked(), std::move(missing));
}

result render_entries(session& scope, const std::vector<template_entry>& entries) {
  std::vector<std::string> out;
  for (const auto& entry : entries)
    reporting(scope, "template " + std::string(entry.text_at("Name")) + " of " + label_of(scope.owner()),
              [&] { add_entry(scope, entry, out); });
  return finish(scope, msg::json_list(out));
}

} // namespace

result job_actions(const request& asked, const json::value& job) {
  const auto name = json::string_at(job, "Task");
  if (name.empty())
    return {"[]", {}};
  const auto task = json::parse_stored(asked.view.get("tasks", name));
  if (!task)
    refuse_rendering(asked, {"Task " + name + " does not exist"});
  const auto entries = entries_of(asked, *task);
  const auto stored = asked.view.get("machines", asked.machine);
  const auto machine = stored ? projection({"CurrentJob"}).parse(*stored) : json::document();
  const auto state = json::text_at(job, "State");
  const bool running = (state == "created" || state == "running") &&
                       json::text_at(machine, "CurrentJob") == json::text_at(job, "Uuid");
  session scope(asked, {"tasks", name}, running);
  // Releases without rendering ran plain tasks without this check, and they must keep running.
  if (!std::ranges::all_of(entries, &template_entry::is_plain))
    require_params(scope, *task);
  return render_entries(scope, entries);
}

result object_templates(const request& asked) {
  session scope(asked, asked.subject, false);
  const auto label = label_of(asked.subject);
  const auto& owner =
      *reporting(scope, label, [&] { return &scope.load(asked.subject.prefix, asked.subject.key); });
  reporting(scope, label, [&] {
    for (const auto& entry : json::array_at(owner, "Templates"))
      if (const auto id = json::text_at(entry, "ID"); !id.empty())
        scope.require_get("templates", id);
  });
  require_params(scope, owner);
  return render_entries(scope, entries_of(asked, owner));
}

result single_template(const request& asked, std::string_view name, std::string_view source) {
  session scope(asked, {}, false);
  const auto text =
      reporting(scope, "template " + std::string(name), [&] { return render_source(scope, name, source); });
  return finish(scope, msg::json_string(text));
}

boot_paths paths_of_boot_env(const request& asked) {
  constexpr std::size_t most_runaway_entries = 3;
  boot_paths out;
  if (!asked.view.get(asked.subject.prefix, asked.subject.key))
    return out;
  // A broken entry must not take the others away, so those behind one that reaches a limit get a new budget.
  std::size_t runaways = 0;
  for (std::uint32_t at = 0; runaways < most_runaway_entries;) {
    session scope(asked, asked.subject, false);
    const auto entries = boot_entries(scope, scope.load(asked.subject.prefix, asked.subject.key));
    const auto first = at;
    while (at < entries.size() && add_boot_paths(scope, entries[at], at, at == first, out))
      ++at;
    out.only_identity = out.only_identity && !scope.read_machine_state;
    if (at >= entries.size())
      break;
    if (at == first) {
      ++runaways;
      ++at;
    }
  }
  return out;
}

boot_file render_boot_file(const request& asked, boot_entry which) {
  session scope(asked, asked.subject, false);
  const auto& env = scope.load(asked.subject.prefix, asked.subject.key);
  const auto entries = boot_entries(scope, env);
  if (which.position >= entries.size())
    return {};
  if (!asked.machine.empty())
    require_params(scope, env);
  const auto entry = entry_of(asked, entries[which.position]);
  const std::string name(entry.text_at("Name"));
  return reporting(scope, "template " + name + " of " + label_of(asked.subject), [&]() -> boot_file {
    scope.mac_index = which.mac_index;
    render_path(scope, entry.fields);
    if (const auto link = entry.text_at("Link"); !link.empty()) {
      const auto target = render_file_name(scope, name + " (Link)", link);
      if (target.find("://") != std::string::npos)
        throw gt::error("its Link is a URL; upload that file, and link to files/NAME");
      return {scope.path, {}, clean_path("/" + target)};
    }
    const auto id = entry.text_at("ID");
    return {scope.path, render_content(scope, id.empty() ? name : id, entry.source), {}};
  });
}

} // namespace holdfast::api::rendering
