#include "rebar/content/content_layers.hpp"

#include "objects/access/grants.hpp"
#include "objects/delete_rules.hpp"
#include "objects/dependants/revalidation.hpp"
#include "objects/name_rules.hpp"
#include "objects/object_records.hpp"
#include "objects/object_shape.hpp"
#include "objects/object_sight.hpp"
#include "objects/text/stored_json.hpp"
#include "objects/text/text_trim.hpp"
#include "rebar/content/content_meta.hpp"
#include "rebar/content/pack_versions.hpp"
#include "rebar/grants/assignments.hpp"
#include "rebar/install/order_rules.hpp"
#include "rebar/network/machine_addresses.hpp"
#include "rebar/params/param_schema.hpp"
#include "rebar/render/template_checks.hpp"
#include "util/http_status.hpp"
#include "util/limit_values.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <map>

namespace holdfast::api {
namespace {

using json::value;

constexpr json::limits pack_limits{.bytes = std::size_t{16} << 20, .depth = 128};

[[noreturn]] void refuse(std::string_view name, std::string_view method, std::vector<std::string> messages,
                         unsigned code) {
  throw api_error({"contents", std::string(name), std::string(method), std::move(messages), code});
}

/// A pack in full form: {"meta": {...}, "sections": {prefix: {key: object}}}.
struct pack {
  json::document doc;
  value& meta() { return *json::member(doc, "meta"); }
  value& sections() { return *json::member(doc, "sections"); }
  std::string name() { return std::string(json::text_at(meta(), "Name")); }
};

pack decode_pack(const content_request& request) {
  auto body = json::parse(request.body, pack_limits);
  if (!body)
    throw api_error(undecodable(request.method, body.error()));
  pack out{std::move(*body)};
  if (!out.doc.IsObject())
    throw api_error(undecodable(request.method, "a content pack must be an object"));
  auto& memory = out.doc.GetAllocator();
  value meta, sections(rapidjson::kObjectType);
  if (auto* given = json::member_folded(out.doc, "meta"))
    meta.Swap(*given);
  if (auto* given = json::member_folded(out.doc, "sections"); given && !given->IsNull())
    sections.Swap(*given);
  if (auto why = shape_content_meta(meta, memory))
    throw api_error(undecodable(request.method, *why));
  if (!sections.IsObject())
    throw api_error(undecodable(request.method, "sections must be an object"));
  for (auto s = sections.MemberBegin(); s != sections.MemberEnd(); ++s)
    if (!s->value.IsObject())
      throw api_error(
          undecodable(request.method, "section " + std::string(json::text(s->name)) + " must be an object"));
  out.doc.SetObject();
  out.doc.AddMember("meta", meta, memory);
  out.doc.AddMember("sections", sections, memory);
  return out;
}

std::optional<pack> read_pack(std::optional<std::string_view> text) {
  auto doc = json::parse_stored(text, pack_limits);
  return doc ? std::optional(pack{std::move(*doc)}) : std::nullopt;
}

std::optional<pack> stored_pack(const transaction_draft& draft, std::string_view name) {
  return read_pack(draft.get(contents_prefix, name));
}

struct covered {
  json::document object; ///< full form
  std::string pack;
};

/// The object of that key which an overwritable pack holds.
std::optional<covered> covered_object(const transaction_draft& draft, const kind& desc,
                                      std::string_view key) {
  std::optional<covered> out;
  const auto quoted = json::quoted(key);
  draft.scan(contents_prefix, [&](std::string_view name, std::string_view text) {
    // A search in the text spares parsing the packs that do not hold the key.
    if (out || !is_overwritable(name) || text.find(quoted) == std::string_view::npos)
      return;
    auto p = read_pack(text);
    auto* section = p ? json::member(p->sections(), desc.name) : nullptr;
    auto* found = section ? json::member(*section, key) : nullptr;
    if (!found)
      return;
    out.emplace();
    out->pack = name;
    out->object.CopyFrom(*found, out->object.GetAllocator());
    if (!shape_object(desc, out->object, out->object.GetAllocator()))
      out.reset();
  });
  return out;
}

void check_features(pack& p, std::span<const std::string_view> features, std::vector<std::string>& why) {
  auto wanted = json::text_at(p.meta(), "RequiredFeatures");
  while (!wanted.empty()) {
    const auto end = std::min(wanted.find_first_of(", \t\r\n"), wanted.size());
    const auto feature = wanted.substr(0, end);
    if (!feature.empty() && std::find(features.begin(), features.end(), feature) == features.end())
      why.push_back("Missing required feature " + std::string(feature) +
                    ": content that relies on it will not work here");
    wanted.remove_prefix(std::min(end + 1, wanted.size()));
  }
}

struct prerequisite {
  std::string name;
  std::string_view range;
};

std::vector<prerequisite> prerequisites_of(pack& p) {
  std::vector<prerequisite> out;
  for (const auto entry : parts_of(json::text_at(p.meta(), "Prerequisites"), ',')) {
    msg::work_meter::spend(8);
    const auto colon = std::min(entry.find(':'), entry.size());
    out.push_back({std::string(trimmed(entry.substr(0, colon), " ")),
                   trimmed(entry.substr(std::min(colon + 1, entry.size())), " ")});
  }
  return out;
}

void check_versions(pack& p, std::vector<std::string>& why) {
  if (const auto version = json::text_at(p.meta(), "Version"); !is_pack_version(version))
    why.push_back("Version `" + std::string(version) + "` does not parse: write it as 1.2.3");
  for (const auto& [name, range] : prerequisites_of(p))
    if (!version_meets("", range).has_value())
      why.push_back("The range `" + std::string(range) + "` of the prerequisite " + name +
                    " does not parse: write it as >=1.2.x <2.0.0");
}

/// The versions of the stored packs; each pack is read once.
class stored_versions {
public:
  explicit stored_versions(const msg::object_view& view) : view_(view) {}
  [[nodiscard]] const msg::object_view& view() const { return view_; }

  /// Nothing when there is no such pack.
  const std::optional<std::string>& of(const std::string& name) {
    const auto [known, fresh] = known_.try_emplace(name);
    if (const auto stored = fresh ? view_.get(contents_prefix, name) : nullptr)
      if (auto other = read_pack(stored->json))
        known->second = json::text_at(other->meta(), "Version");
    return known->second;
  }

private:
  const msg::object_view& view_;
  std::map<std::string, std::optional<std::string>> known_;
};

/// Packs are uploaded in any order, so a prerequisite that is not met refuses none. Requirement: API-08.
void warn_of_prerequisites(pack& p, stored_versions& versions, value& warnings, json::allocator& memory) {
  const auto warn = [&](const std::string& text) {
    warnings.PushBack(json::make_text("Layer " + p.name() + text, memory), memory);
  };
  for (const auto& [name, range] : prerequisites_of(p)) {
    const auto& version = versions.of(name);
    if (!version)
      warn(" has " + name + " as a prerequisite, but " + name + " does not exist!");
    else if (!version_meets(*version, range).value_or(false))
      warn(" prerequisite test on " + name + " failed");
  }
}

void visit_objects(pack& p, const std::function<void(const kind&, std::string_view key, value&)>& visit) {
  for (auto s = p.sections().MemberBegin(); s != p.sections().MemberEnd(); ++s) {
    const auto* desc = find_kind(json::text(s->name));
    if (!desc || !desc->generic)
      continue;
    for (auto o = s->value.MemberBegin(); o != s->value.MemberEnd(); ++o)
      visit(*desc, json::text(o->name), o->value);
  }
}

/// Users, roles and tenants decide about rights. A pack that brings them needs the same rights as a direct
/// change.
void check_object(const content_request& request, const kind& desc, std::string_view action,
                  std::string_view key) {
  if (request.check && (desc.name == "users" || desc.name == "roles" || desc.name == "tenants"))
    request.check(desc.name, action, key);
}

write_request as_write(const content_request& request) {
  write_request out;
  out.method = request.method;
  out.asker = request.asker;
  out.now = request.now;
  return out;
}

/// Takes a pack's objects out, bringing back what they covered.
void withdraw(transaction_draft& draft, pack& p, const content_request& request, std::string_view action) {
  const auto name = p.name();
  visit_objects(p, [&](const kind& desc, std::string_view key, value&) {
    const auto doc = json::parse_stored(draft.get(desc.name, key));
    if (!doc || json::text_at(*doc, "Bundle") != name)
      return;
    check_object(request, desc, action, key);
    remove_object(draft, desc, key);
    restore_lower_layer(draft, desc, key);
  });
}

/// What stands in the way of one object of the pack; empty: nothing.
struct standing_object {
  bool skip = false;      ///< a higher layer covers it
  std::string overridden; ///< label of the layer it would override
};

standing_object look_below(const transaction_draft& draft, pack& p, const content_request& request,
                           const kind& desc, std::string_view key) {
  standing_object out;
  const auto doc = json::parse_stored(draft.get(desc.name, key));
  if (!doc)
    return out;
  const std::string bundle(json::text_at(*doc, "Bundle"));
  if (is_overwritable(p.name())) {
    out.skip = true;
  } else if (bundle.empty() || bundle == backing_store) {
    if (!request.replace_writable)
      out.overridden = "writable-BackingStore";
  } else if (!is_overwritable(bundle)) {
    auto other = stored_pack(draft, bundle);
    out.overridden = other ? layer_label(other->meta()) : "dynamic-" + bundle;
  }
  return out;
}

/// Inserts either the objects of strict kinds or all others.
void insert(transaction_draft& draft, pack& p, const content_request& request, bool strict,
            std::vector<std::string>& why) {
  const auto name = p.name();
  visit_objects(p, [&](const kind& desc, std::string_view key, value& raw) {
    if (desc.strict != strict)
      return;
    const std::string where = std::string(desc.name) + ":" + std::string(key);
    check_object(request, desc, draft.base().get(desc.name, key) ? "update" : "create", key);
    auto below = look_below(draft, p, request, desc, key);
    // A covered object comes back when the one above it goes. Nobody checks its rights then, so they are
    // checked now.
    if (below.skip && request.check && (gives_rights(desc.name) || desc.name == "machines" ||
                                        (desc.name == "profiles" && key == "global")))
      request.check("*", "*", "*");
    if (request.check && request.replace_writable && (desc.name == "machines" || desc.of_agent) &&
        draft.exists(desc.name, key))
      request.check(desc.name, "update", key);
    if (!below.overridden.empty())
      why.push_back(where + " in layer " + layer_label(p.meta()) + " would override layer " +
                    below.overridden);
    if (below.skip || !below.overridden.empty())
      return;
    json::document object;
    object.CopyFrom(raw, object.GetAllocator());
    if (const auto shaped = shape_object(desc, object, object.GetAllocator()); !shaped) {
      why.push_back(where + ": " + shaped.error());
      return;
    }
    if (key_of(desc, object) != key) {
      why.push_back(where + ": has key " + key_of(desc, object));
      return;
    }
    try {
      if (request.strict) {
        const auto before = json::parse_stored(draft.base().get(desc.name, key));
        require_parsable_templates(desc, before ? &*before : nullptr, object, true);
      }
      if (desc.name == "machines") {
        const auto before = json::parse_stored(draft.base().get(desc.name, key));
        follow_addresses(draft, as_write(request), before ? &*before : nullptr, object, object.GetAllocator());
        const auto* stored = before ? &*before : nullptr;
        follow_installation(draft, as_write(request), {stored, origin_of_record(draft, as_write(request), stored, object)},
                            object, object.GetAllocator());
        follow_assignments(draft, as_write(request), before ? &*before : nullptr, object, object.GetAllocator());
      }
      put_object(draft, desc, key, object, object.GetAllocator(), name, true);
    } catch (const api_error& refused) {
      for (const auto& text : refused.body().messages)
        why.push_back(where + ": " + text);
    }
  });
}

/// What the pack asks for and this server does not provide.
std::vector<std::string> unsupported_parts(pack& p, const msg::object_view& view,
                                           std::span<const std::string_view> features) {
  std::vector<std::string> out;
  check_features(p, features, out);
  check_versions(p, out);
  if (auto* params = json::member(p.sections(), "params"))
    for (auto& [name, param] : params->GetObject())
      if (const auto* schema = json::member_folded(param, "Schema"))
        for (const auto& text : schema_warnings(*schema))
          out.push_back("params:" + std::string(json::text(name)) + ": " + text);
  const auto* own = json::member(p.sections(), "templates");
  const auto has_template = [&](std::string_view id) {
    return view.get("templates", id) || (own && json::member(*own, id));
  };
  visit_objects(p, [&](const kind& desc, std::string_view key, value& raw) {
    for (const auto& text : template_warnings(desc.name, raw, has_template))
      out.push_back(std::string(desc.name) + ":" + std::string(key) + ": " + text);
  });
  return out;
}

/// Only additions count, so that a larger pack from an earlier release can be replaced and deleted.
void check_added_objects(const transaction_draft& draft, const content_request& request,
                         const std::string& name) {
  const auto most = msg::limit_of::changes_a_write;
  std::size_t added = 0;
  draft.each_change([&](std::string_view prefix, std::string_view key, bool present) {
    added += present && !draft.base().get(prefix, key) ? 1U : 0U;
  });
  if (added > most)
    refuse(name, request.method,
           {"The pack adds more than " + std::to_string(most) +
            " objects and references, the limit for one write; nothing was changed. Split it into several "
            "packs"},
           http_status::content_too_large);
}

std::string summary(pack& p, stored_versions& versions, std::span<const std::string_view> features) {
  json::document out(rapidjson::kObjectType);
  auto& memory = out.GetAllocator();
  value meta, counts(rapidjson::kObjectType), warnings(rapidjson::kArrayType);
  meta.CopyFrom(p.meta(), memory);
  for (auto s = p.sections().MemberBegin(); s != p.sections().MemberEnd(); ++s) {
    const auto section = json::text(s->name);
    counts.AddMember(json::make_text(section, memory), value(s->value.MemberCount()), memory);
    if (!find_kind(section))
      warnings.PushBack(
          json::make_text("Section " + std::string(section) + " is not known to this server", memory),
          memory);
  }
  warn_of_prerequisites(p, versions, warnings, memory);
  for (const auto& text : unsupported_parts(p, versions.view(), features))
    warnings.PushBack(json::make_text(text, memory), memory);
  out.AddMember("meta", meta, memory);
  out.AddMember("Counts", counts, memory);
  out.AddMember("Warnings", warnings, memory);
  return json::compact(out);
}

void check_name(const transaction_draft& draft, const content_request& request, const std::string& name) {
  const bool post = request.name.empty();
  if (name.empty())
    refuse("", request.method, {"Store at content- has no Name metadata"},
           http_status::unprocessable_content);
  // '0' is appended because a name of one letter is fine here.
  if (post && !valid_name(key_rule::number_name, name + '0'))
    refuse(name, request.method,
           {"Name metadata `" + name +
            "` must contain only letters, numbers, spaces and - _ . and begin with a letter or a number"},
           http_status::unprocessable_content);
  if (post && !request.by_server && (name == backing_store || draft.exists(contents_prefix, name)))
    refuse(name, request.method, {"Content " + name + " already exists"}, http_status::conflict);
  if (!post && (request.name == backing_store || request.name == "BasicStore"))
    refuse(request.name, request.method, {"Content " + request.name + " cannot be replaced"},
           http_status::conflict);
  if (!post && !draft.exists(contents_prefix, request.name))
    refuse(request.name, request.method, {"No such content store"}, http_status::not_found);
  if (!post && name != request.name)
    refuse(request.name, request.method, {"Name metadata is " + name + ", not " + request.name},
           http_status::unprocessable_content);
}

} // namespace

write_plan plan_content_put(const msg::view_ptr& view, const content_request& request) {
  auto p = decode_pack(request);
  const auto name = p.name();
  transaction_draft draft(view);
  check_name(draft, request, name);
  std::vector<std::string> why;
  // The old version leaves first, so that objects which the new one does not have are gone.
  if (auto before = stored_pack(draft, name))
    withdraw(draft, *before, request, "update");
  insert(draft, p, request, false, why);
  revalidate_written(draft);
  // Strict objects are refused if a reference is unavailable, so they come last.
  insert(draft, p, request, true, why);
  if (!why.empty())
    refuse(name, request.method, std::move(why), http_status::unprocessable_content);
  check_added_objects(draft, request, name);
  draft.put(contents_prefix, name, json::compact(p.doc));
  settle_users(draft);
  settle_write(draft, as_write(request));
  write_plan plan;
  plan.status = request.name.empty() ? http_status::created : http_status::ok;
  stored_versions versions(*view);
  plan.body = summary(p, versions, request.features);
  plan.tx = draft.take();
  return plan;
}

write_plan plan_content_delete(const msg::view_ptr& view, const content_request& request) {
  const auto& name = request.name;
  const auto& method = request.method;
  transaction_draft draft(view);
  auto p = stored_pack(draft, name);
  if (name == backing_store || is_overwritable(name))
    refuse(name, method, {"Content " + std::string(name) + " cannot be deleted"}, http_status::conflict);
  if (!p)
    refuse(name, method, {"No such content store"}, http_status::not_found);
  draft.remove(contents_prefix, name);
  withdraw(draft, *p, request, "delete");
  revalidate_written(draft);
  settle_users(draft);
  settle_write(draft, as_write(request));
  write_plan plan;
  plan.status = http_status::no_content;
  plan.tx = draft.take();
  return plan;
}

std::string content_summaries(const msg::object_view& view, std::string_view backing,
                              std::span<const std::string_view> features) {
  std::string out = "[" + std::string(backing);
  stored_versions versions(view);
  view.scan(contents_prefix, "", [&](std::string_view, const msg::object_ref& object) {
    if (auto p = read_pack(object->json))
      out += "," + summary(*p, versions, features);
    return true;
  });
  return out + "]";
}

std::string shown_pack(const identity& who, const std::string& text) {
  if (who.superuser())
    return text;
  auto p = read_pack(text);
  if (!p)
    return text;
  bool changed = false;
  visit_objects(*p, [&](const kind& desc, std::string_view key, value& object) {
    auto* secret = hides_secret(&who, desc.name, key) ? json::member_folded(object, "Secret") : nullptr;
    if (secret == nullptr)
      return;
    secret->SetString("");
    changed = true;
  });
  return changed ? json::compact(p->doc) : text;
}

std::optional<std::string> content_text(const msg::object_view& view, std::string_view name) {
  const auto stored = view.get(contents_prefix, name);
  return stored ? std::optional<std::string>(stored->json) : std::nullopt;
}

void restore_lower_layer(transaction_draft& draft, const kind& desc, std::string_view key) {
  if (auto below = covered_object(draft, desc, key))
    put_object(draft, desc, key, below->object, below->object.GetAllocator(), below->pack, true);
}

} // namespace holdfast::api
