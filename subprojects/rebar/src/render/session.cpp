#include "rebar/render/session.hpp"

#include "objects/model/caller.hpp"
#include "objects/query/projection.hpp"
#include "objects/text/stored_json.hpp"
#include "rebar/render/objects.hpp"
#include "rebar/render/text_forms.hpp"

namespace holdfast::api::rendering {

session::session(const request& asked, object_name owner, bool for_running_job)
    : asked_(asked), owner_(std::move(owner)), for_running_job_(for_running_job), context_([this] {
        auto options = metered_options();
        options.bounds.steps = asked_.max_steps;
        options.lookup = [this](std::string_view name) { return find_template(name); };
        return options;
      }()) {
  root = make_root(*this);
}

gt::value session::text(std::string_view content) {
  context_.charge_bytes(content.size());
  return context_.memory().string(content);
}

void session::forbid(std::string cause) {
  forbidden_ = true;
  throw gt::error(std::move(cause));
}

void session::require_get(std::string_view prefix, std::string_view key) {
  if (!asked_.caller.may(prefix, "get", key))
    forbid("requires the permission " + std::string(prefix) + " get " + std::string(key));
  if (asked_.caller.hidden(prefix, key))
    forbid("requires " + std::string(prefix) + "/" + std::string(key) +
           ", which is outside the caller's tenant");
}

const json::value& session::machine_unchecked() {
  static const auto unknown = json::parse(R"({"Arch":"amd64"})");
  if (asked_.machine.empty() && owner_.prefix == "bootenvs")
    return *unknown;
  const std::pair<std::string, std::string> name{"machines", asked_.machine};
  if (const auto known = loaded_.find(name); known != loaded_.end())
    return known->second;
  const auto stored = asked_.view.get(name.first, name.second);
  if (!stored)
    throw gt::error("machines/" + asked_.machine + " does not exist");
  return loaded_.emplace(name, projection::all_fields().parse(*stored, &json_memory_.get())).first->second;
}

const json::value& session::machine() {
  require_get("machines", asked_.machine);
  return machine_unchecked();
}

const json::value& session::load(std::string_view prefix, std::string_view key) {
  const std::pair<std::string, std::string> name(prefix, key);
  if (const auto known = loaded_.find(name); known != loaded_.end())
    return known->second;
  // The actions of a job show its task to whoever may get the job.
  if (prefix != owner_.prefix || key != owner_.key)
    require_get(prefix, key);
  const auto stored = asked_.view.get(prefix, key);
  if (!stored)
    throw gt::error(name.first + "/" + name.second + " does not exist");
  return loaded_.emplace(name, projection::all_fields().parse(*stored, &json_memory_.get())).first->second;
}

gt::template_ptr session::parse(std::string_view name, std::string_view source) {
  return parsed_.emplace_back(context_.parse(name, source));
}

gt::template_ptr session::parse_entry(const json::value& entry) {
  const auto id = json::text_at(entry, "ID");
  if (id.empty())
    return parse(json::text_at(entry, "Name"), json::text_at(entry, "Contents"));
  const auto stored = json::parse_stored(asked_.view.get("templates", id));
  if (!stored)
    return nullptr;
  require_get("templates", id);
  return parse(id, json::text_at(*stored, "Contents"));
}

// A name may be computed from data, so errors mention it only after it has matched a stored object.
gt::template_ptr session::find_template(std::string_view name) {
  const auto entries = owner_.prefix.empty() ? std::span<const json::value>()
                                             : json::array_at(load(owner_.prefix, owner_.key), "Templates");
  context_.charge(4 * (entries.size() + parsed_.size()));
  const auto named = [name](const json::value& entry) { return json::text_at(entry, "Name") == name; };
  const auto entry = std::ranges::find_if(entries, named);
  if (entry != entries.end() && json::text_at(*entry, "ID").empty())
    return parse_entry(*entry);
  if (const auto stored = json::parse_stored(asked_.view.get("templates", name))) {
    require_get("templates", name);
    const auto source = json::text_at(*stored, "Contents");
    const bool converts =
        converts_includes || is_damaged_script(source) || name.ends_with(".sh") || name.ends_with(".sh.tmpl");
    if (converts)
      return parse(name, as_unix_text(source));
    return parse(name, is_hidden_by_mark(source, boot_path()) ? without_mark(source) : source);
  }
  if (entry != entries.end())
    return parse_entry(*entry);
  for (const auto& earlier : parsed_)
    if (gt::defines(*earlier, name))
      return earlier;
  for (const auto& other : entries)
    if (auto parsed = parse_entry(other); parsed && gt::defines(*parsed, name))
      return parsed;
  return nullptr;
}

} // namespace holdfast::api::rendering
