#include "rebar/boot/path_index.hpp"

#include "objects/object_defaults.hpp"
#include "objects/query/projection.hpp"
#include "rebar/tokens/machine_tokens.hpp"
#include "store/comparable_view.hpp"

#include <algorithm>
#include <cassert>

namespace holdfast::api {
namespace {

/// Far less than a request's, because requests wait while the paths of all machines of a bootenv are rendered.
std::uint64_t steps_for_paths(const json::value& machine) {
  constexpr std::uint64_t base = 20'000;
  constexpr std::uint64_t per_address = 2'000;
  constexpr std::size_t most_addresses = 500;
  return base + per_address * std::min(json::array_at(machine, "HardwareAddrs").size(), most_addresses);
}

/// Records what is read through it. An empty key stands for the whole prefix.
class recording_view final : public msg::object_view {
public:
  explicit recording_view(const msg::object_view& inner) : inner_(inner) {}

  [[nodiscard]] msg::object_ref get(std::string_view prefix, std::string_view key) const override {
    if (!key.empty())
      read.emplace(prefix, key);
    return inner_.get(prefix, key);
  }
  void scan(std::string_view prefix, std::string_view from,
            const std::function<bool(std::string_view, const msg::object_ref&)>& visit) const override {
    read.emplace(prefix, "");
    inner_.scan(prefix, from, visit);
  }
  [[nodiscard]] std::size_t count(std::string_view prefix) const override {
    read.emplace(prefix, "");
    return inner_.count(prefix);
  }
  [[nodiscard]] msg::revision last_change(std::string_view prefix) const override {
    read.emplace(prefix, "");
    return inner_.last_change(prefix);
  }
  [[nodiscard]] std::uint64_t applied_index() const override { return inner_.applied_index(); }

  mutable std::set<std::pair<std::string, std::string>> read;

private:
  const msg::object_view& inner_;
};

std::vector<std::string_view> identity_values(const msg::object_record& machine) {
  std::vector<std::string_view> out;
  msg::each_field(machine, [&out](const json::raw_member& field) {
    if (std::ranges::count(rendering::identity_fields, field.name) != 0)
      out.insert(out.end(), {field.name, field.value});
    return true;
  });
  return out;
}

} // namespace

void path_index::advance(msg::view_ptr view) {
  const auto& now = dynamic_cast<const msg::comparable_view&>(*view);
  now.scan_changes(view_.get(), "machines",
                   [this](std::string_view key, const auto* before, const auto* after) {
                     const auto known = owners_.find(key);
                     if (!before || !after || known == owners_.end() || !known->second.only_identity ||
                         identity_values(*before) != identity_values(*after))
                       outdated_.emplace(key);
                   });
  std::set<const input_counts::value_type*> changed;
  for (const auto& prefix : input_prefixes_)
    now.scan_changes(view_.get(), prefix, [&](std::string_view key, const auto*, const auto*) {
      for (const auto name : {key, std::string_view()})
        if (const auto input = inputs_.find({prefix, std::string(name)}); input != inputs_.end())
          changed.insert(&*input);
    });
  if (!changed.empty())
    for (const auto& [machine, known] : owners_)
      if (std::ranges::any_of(known.inputs, [&changed](auto input) { return changed.contains(&*input); }))
        outdated_.insert(machine);
  view_ = std::move(view);
}

void path_index::forget(const std::string& machine) {
  const auto known = owners_.find(machine);
  if (known == owners_.end())
    return;
  for (const auto row : known->second.rows)
    rows_.erase(row);
  for (const auto input : known->second.inputs)
    if (--input->second == 0)
      inputs_.erase(input);
  owners_.erase(known);
}

void path_index::render(const std::string& machine) {
  forget(machine);
  const auto stored = view_->get("machines", machine);
  if (!stored && !machine.empty())
    return;
  const recording_view view(*view_);
  auto& [key, made] = *owners_.try_emplace(machine).first;
  const auto fields = stored ? projection({"BootEnv", "HardwareAddrs"}).parse(*stored)
                             : json::document(rapidjson::kObjectType);
  made.boot_env = stored ? json::string_at(fields, "BootEnv") : pref_value(view, "unknownBootEnv", "ignore");
  const auto caller = boot_identity(machine);
  const auto found = rendering::paths_of_boot_env({.view = view,
                                                   .caller = caller,
                                                   .server = {},
                                                   .now = {},
                                                   .machine = machine,
                                                   .os = {},
                                                   .subject = {"bootenvs", made.boot_env},
                                                   .max_steps = steps_for_paths(fields)});
  if (!found.failure.empty())
    failures_.try_emplace(made.boot_env, path_failure{machine, found.failure});
  made.only_identity = found.only_identity;
  made.rows.reserve(found.paths.size());
  for (const auto& [path, entry] : found.paths)
    made.rows.push_back(rows_.insert({std::hash<std::string>()(path), key, entry}).first);
  view.read.erase({"machines", machine});
  made.inputs.reserve(view.read.size());
  for (const auto& name : view.read) {
    ++made.inputs.emplace_back(inputs_.try_emplace(name).first)->second;
    input_prefixes_.insert(name.first);
  }
}

bool path_index::refresh(const std::function<bool()>& go_on) {
  for (; !outdated_.empty() && go_on(); outdated_.erase(outdated_.begin()))
    render(*outdated_.begin());
  return outdated_.empty();
}

std::optional<boot_template> path_index::of_unknown_machines(const std::string& path) {
  refresh([this] { return outdated_.begin()->empty(); });
  const auto hash = std::hash<std::string>()(path);
  const auto row = rows_.lower_bound({hash});
  if (row == rows_.end() || row->hash != hash || !row->machine.empty())
    return std::nullopt;
  return boot_template{"", owners_.at("").boot_env, row->entry, path};
}

std::vector<boot_template> path_index::of_machines(
    const std::string& path, std::size_t most,
    const std::function<bool(std::string_view machine, rendering::boot_entry)>& accept) const {
  assert(outdated_.empty());
  std::vector<boot_template> out;
  const auto hash = std::hash<std::string>()(path);
  for (auto row = rows_.lower_bound({hash}); row != rows_.end() && row->hash == hash && out.size() < most;
       ++row)
    if (!row->machine.empty() && (out.empty() || out.back().machine != row->machine) &&
        accept(row->machine, row->entry))
      out.push_back(
          {std::string(row->machine), owners_.find(row->machine)->second.boot_env, row->entry, path});
  return out;
}

} // namespace holdfast::api
