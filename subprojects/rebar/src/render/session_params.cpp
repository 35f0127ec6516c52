// Looks up and expands params for templates.
#include "objects/query/projection.hpp"
#include "rebar/install/user_values.hpp"
#include "rebar/params/param_values.hpp"
#include "rebar/params/secure_values.hpp"
#include "rebar/render/session.hpp"
#include "util/limit_values.hpp"

namespace holdfast::api::rendering {

void session::each_value(std::string_view name,
                         const std::function<bool(const param_source&, std::string_view)>& visit) {
  read_machine_state = true;
  if (sources_.empty()) {
    sources_ = inherited_param_sources(asked_.view, "machines", machine_unchecked());
    if (auto own = asked_.view.get("machines", asked_.machine))
      sources_.insert(sources_.begin(), {{"machines", asked_.machine}, std::move(own), {}});
    user_values_ = user_values_of(asked_.view, asked_.machine);
  }
  std::optional<std::vector<param_source>> by_users;
  if (user_values_.IsObject() && is_user_only(asked_.view, name)) {
    context_.charge(64 * sources_.size());
    by_users =
        user_param_sources(asked_.view, machine_unchecked(), sources_.front().object, user_values_, name);
  }
  const auto escaped = json_escaped(name);
  for (const auto& source : by_users ? *by_users : sources_) {
    context_.charge(32 + escaped.size());
    auto found = msg::find_param(*source.object, escaped);
    if (!found)
      continue;
    require_get(source.name.prefix, source.name.key);
    const auto raw = found->take_value();
    context_.charge_bytes(raw.size());
    if (!visit(source, raw))
      return;
  }
  const auto definition = asked_.view.get("params", name);
  if (!definition)
    return;
  context_.charge_bytes(definition->json.size());
  json::small_memory memory;
  const auto doc = projection({"Schema"}).parse(*definition, &memory.get());
  const auto* schema = json::object_at(doc, "Schema");
  if (const auto* fallback = schema ? json::member(*schema, "default") : nullptr) {
    require_get("params", name);
    visit({{"params", std::string(name)}, definition, {}}, json::compact(*fallback));
  }
}

bool session::has_param(std::string_view name) {
  bool found = false;
  each_value(name, [&found](const param_source&, std::string_view) {
    found = true;
    return false;
  });
  return found;
}

param_value session::param(std::string_view name, bool compose) {
  context_.charge_bytes(name.size());
  std::pair<std::string, bool> key(name, compose);
  if (const auto known = params_.find(key); known != params_.end())
    return known->second;
  json::small_memory memory;
  json::value merged;
  param_value out;
  bool found = false;
  bool secure = false;
  each_value(name, [&](const param_source& source, std::string_view raw) {
    context_.charge(raw.size() / 2); // before parsing, whose memory the arena does not count
    auto next = json::parse(raw, {}, &memory.get());
    if (!next)
      throw gt::error("the stored value cannot be read");
    if (is_sealed(*next)) {
      secure = true;
      open_secure(source, name, *next, memory.get());
    }
    out.set_on_machine = out.set_on_machine || source.name.prefix == "machines";
    if (std::exchange(found, true))
      compose_param(merged, *next, memory.get());
    else
      merged.Swap(*next);
    return compose && (merged.IsArray() || merged.IsObject());
  });
  if (!found) // the name may be computed from a secret, unless a param has it
    throw gt::error(asked_.view.get("params", name) ? "the machine has no value for the param " + key.first
                                                    : "the machine has no such param");
  out.value = context_.from_json(json::compact(merged));
  if (!secure) { // access to a secure value depends on the text that reads it
    context_.memory().reserve(name.size() + 128);
    params_.emplace(std::move(key), out);
  }
  return out;
}

gt::value session::expand(std::string_view name, gt::value data, bool trusted) {
  const scoped_value trust(trusted_text_, trusted_text_ && trusted);
  if (data.is_string())
    return context_.expand(name, data.as_string(), root);
  if ((!data.is_list() && !data.is_dict()) || data.is_typed_nil())
    return data;
  const scoped_value depth(expansion_depth_, expansion_depth_ + 1);
  if (expansion_depth_ > msg::limit_of::template_depth)
    throw gt::error("the value is nested too deeply", gt::error_kind::limit);
  auto& memory = context_.memory();
  if (data.is_list()) {
    context_.charge(1 + data.as_list().size());
    memory.reserve(data.as_list().size_bytes());
    std::vector<gt::value> items;
    items.reserve(data.as_list().size());
    for (const auto item : data.as_list())
      items.push_back(expand(name, item, trusted));
    return memory.list(items, data.kind());
  }
  // The keys are copied, because an expanded text may remove entries from the dictionary.
  std::vector<std::pair<gt::value, gt::value>> entries;
  for (const auto key : context_.keys(data))
    entries.emplace_back(text(key), context_.find(data, key).value_or(gt::value()));
  const auto out = memory.dict(data.kind());
  memory.reserve(entries.size() * sizeof(entries.front()));
  for (const auto& [key, item] : entries)
    memory.set(out, key.as_string(), expand(name, item, trusted));
  return out;
}

} // namespace holdfast::api::rendering
