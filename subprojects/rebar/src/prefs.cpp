#include "rebar/prefs.hpp"

#include "objects/access/identity.hpp"
#include "objects/text/stored_json.hpp"
#include "objects/text/time_span.hpp"
#include "util/json_text.hpp"

#include <algorithm>
#include <array>

namespace holdfast::api {

namespace {

constexpr std::string_view pref_prefix = "preferences";
constexpr std::size_t pref_secret_size = 32;

enum class pref_kind : std::uint8_t { boot_env, stage, workflow, level, seconds, count, span, secret };

struct pref_row {
  std::string_view name;
  std::string_view fallback;
  pref_kind kind;
};

constexpr std::array<pref_row, 16> pref_rows{{{"baseTokenSecret", "", pref_kind::secret},
                                              {"systemGrantorSecret", "", pref_kind::secret},
                                              {"completeJobsPurgedAfter", "", pref_kind::span},
                                              {"debugBootEnv", "warn", pref_kind::level},
                                              {"debugDhcp", "warn", pref_kind::level},
                                              {"debugFrontend", "warn", pref_kind::level},
                                              {"debugPlugins", "warn", pref_kind::level},
                                              {"debugRenderer", "warn", pref_kind::level},
                                              {"defaultBootEnv", "local", pref_kind::boot_env},
                                              {"defaultStage", "none", pref_kind::stage},
                                              {"defaultWorkflow", "", pref_kind::workflow},
                                              {"failedJobsPurgedAfter", "", pref_kind::span},
                                              {"jobsToKeep", "", pref_kind::count},
                                              {"knownTokenTimeout", "3600", pref_kind::seconds},
                                              {"logLevel", "warn", pref_kind::level},
                                              {"unknownTokenTimeout", "600", pref_kind::seconds}}};
constexpr pref_row unknown_boot_env{"unknownBootEnv", "ignore", pref_kind::boot_env};

const pref_row* find_row(std::string_view name) {
  if (name == unknown_boot_env.name)
    return &unknown_boot_env;
  const auto* found =
      std::find_if(pref_rows.begin(), pref_rows.end(), [&](const pref_row& row) { return row.name == name; });
  return found == pref_rows.end() ? nullptr : found;
}

/// The numbers of old clients.
std::string level_of(const std::string& setting) {
  if (setting == "0")
    return "warn";
  if (setting == "1")
    return "info";
  if (setting == "2")
    return "debug";
  return setting;
}

bool is_count(const std::string& setting) {
  return !setting.empty() && setting.size() <= 9 &&
         std::all_of(setting.begin(), setting.end(), [](char c) { return c >= '0' && c <= '9'; });
}

std::string defect(const pref_row& row, const std::string& setting) {
  const std::string name(row.name);
  switch (row.kind) {
  case pref_kind::secret:
    return setting.size() == pref_secret_size ? std::string() : name + ": Must be 32 bytes long";
  case pref_kind::level:
    for (const char* known : {"trace", "debug", "info", "warn", "error", "fatal", "panic", "audit"}) {
      if (setting == known)
        return {};
    }
    return name + ": " + setting + " is not a log level";
  case pref_kind::seconds:
    return is_count(setting) ? std::string() : name + ": " + setting + " is not a number of seconds";
  case pref_kind::count:
    return setting.empty() || is_count(setting) ? std::string() : name + ": " + setting + " is not a number";
  case pref_kind::span:
    return setting.empty() || parse_span(setting, std::chrono::seconds(1))
               ? std::string()
               : name + ": " + setting + " is not a duration such as 3600 or 7d";
  case pref_kind::boot_env:
  case pref_kind::stage:
  case pref_kind::workflow:
    return {};
  }
  return {};
}

/// The object that a preference names.
struct named_object {
  std::string_view prefix; ///< empty: it names none
  std::string_view label;
};

named_object named_by(const pref_row& row, const std::string& setting) {
  switch (row.kind) {
  case pref_kind::boot_env:
    return {"bootenvs", "Bootenv"};
  case pref_kind::stage:
    return {"stages", "Stage"};
  case pref_kind::workflow:
    return setting.empty() ? named_object{} : named_object{"workflows", "Workflow"};
  default:
    return {};
  }
}

std::string stored_value(const msg::object_ref& object) {
  const auto doc = json::parse_stored(object);
  return doc ? std::string(json::text_at(*doc, "Val")) : std::string();
}

/// The rest of the object (Meta) stays as it is.
std::string with_value(const msg::object_ref& before, std::string_view name, const std::string& setting) {
  auto doc = json::parse_stored(before);
  if (!doc || !doc->IsObject())
    return msg::json_object().raw("Meta", "{}").text("Name", name).text("Val", setting).take();
  json::set_member(*doc, "Val", json::make_text(setting, doc->GetAllocator()), doc->GetAllocator());
  return json::compact(*doc);
}

} // namespace

pref_map read_prefs(const msg::object_view& view) {
  pref_map out;
  for (const auto& row : pref_rows) {
    if (row.kind != pref_kind::secret)
      out.emplace(row.name, row.fallback);
  }
  out.emplace(unknown_boot_env.name, unknown_boot_env.fallback);
  view.scan(pref_prefix, "", [&](std::string_view key, const msg::object_ref& object) {
    const auto* row = find_row(key);
    if (row == nullptr || row->kind != pref_kind::secret)
      out.insert_or_assign(std::string(key), stored_value(object));
    return true;
  });
  return out;
}

std::string prefs_json(const pref_map& prefs) {
  std::string out = "{";
  for (const auto& [name, setting] : prefs) {
    out += out.size() > 1 ? "," : "";
    out += json::quoted(name) + ":" + json::quoted(setting);
  }
  return out + "}";
}

pref_plan plan_prefs(const msg::object_view& view, const pref_map& wanted) {
  pref_plan out;
  const auto current = read_prefs(view);
  out.after = current;
  for (const auto& [name, given] : wanted) {
    const auto* row = find_row(name);
    if (row == nullptr) {
      out.messages.push_back("Unknown Preference " + name);
      continue;
    }
    const auto setting = row->kind == pref_kind::level ? level_of(given) : given;
    if (auto text = defect(*row, setting); !text.empty()) {
      out.messages.push_back(std::move(text));
      continue;
    }
    const bool secret = row->kind == pref_kind::secret;
    if (!secret && current.at(name) == setting)
      continue;
    if (const auto named = named_by(*row, setting); !named.prefix.empty()) {
      if (!view.get(named.prefix, setting)) {
        out.messages.push_back(name + ": " + std::string(named.label) + " " + setting + " does not exist");
        continue;
      }
      out.tx.preconditions.push_back({std::string(named.prefix), setting, msg::expectation::exists, {}});
    }
    if (!secret)
      out.after.insert_or_assign(name, setting);
    const auto where = std::string(secret ? secrets_prefix : pref_prefix);
    const auto before = view.get(where, name);
    out.tx.preconditions.push_back({where, name,
                                    before ? msg::expectation::revision : msg::expectation::absent,
                                    before ? before->rev : msg::revision{}});
    out.tx.mutations.push_back(
        {where, name,
         secret ? msg::json_object().text("Val", setting).take() : with_value(before, name, setting)});
  }
  if (!out.messages.empty())
    out.tx = {};
  return out;
}

} // namespace holdfast::api
