#include "rebar/params/param_values.hpp"

#include "objects/access/ownership.hpp"
#include "objects/model/caller.hpp"
#include "objects/object_records.hpp"
#include "objects/object_shape.hpp"
#include "objects/object_sight.hpp"
#include "objects/query/projection.hpp"
#include "objects/text/json_patch.hpp"
#include "objects/text/stored_json.hpp"
#include "objects/validation.hpp"
#include "rebar/grants/assignments.hpp"
#include "rebar/install/order_rules.hpp"
#include "rebar/install/user_values.hpp"
#include "rebar/params/param_checks.hpp"
#include "rebar/params/secure_values.hpp"
#include "util/http_status.hpp"
#include "util/json_texts.hpp"
#include "util/work_meter.hpp"

#include <algorithm>
#include <set>

namespace holdfast::api {
namespace {

using json::value;

/// Where a value comes from, and whether the asker may see it there.
struct layer {
  std::string_view prefix;
  std::string_view key;
  bool shown = true;
};

/// Finds the members of a growing JSON object by name, which RapidJSON does in linear time.
struct member_index {
  rapidjson::SizeType position = 0; ///< of this object in its parent
  std::map<std::string, member_index, std::less<>> members;

  /// Null if `object` has no such member. Members must only be appended between calls.
  member_index* find(const value& object, std::string_view name) {
    msg::work_meter::spend(16);
    for (auto at = static_cast<rapidjson::SizeType>(members.size()); at < object.MemberCount(); ++at) {
      msg::work_meter::spend(16);
      members[std::string(json::text(object.MemberBegin()[at].name))].position = at;
    }
    const auto found = members.find(name);
    return found == members.end() ? nullptr : &found->second;
  }
};

bool can_merge(const value& upper, const value& lower) {
  return (upper.IsArray() && lower.IsArray()) || (upper.IsObject() && lower.IsObject() && !is_sealed(upper));
}

void merge(value& upper, member_index& index, value& lower, json::allocator& memory) {
  if (!can_merge(upper, lower))
    return;
  if (upper.IsArray()) {
    for (auto& item : lower.GetArray())
      upper.PushBack(item, memory);
  } else {
    for (auto m = lower.MemberBegin(); m != lower.MemberEnd(); ++m) {
      if (auto* known = index.find(upper, json::text(m->name)))
        merge(upper.MemberBegin()[known->position].value, *known, m->value, memory);
      else
        upper.AddMember(m->name, m->value, memory);
    }
  }
}

/// Merges params layer by layer. A value that the asker may not see is withheld with its name. Otherwise the
/// value of the layer beneath would look as if it were in force.
class aggregation {
public:
  aggregation(const msg::object_view& view, merged_params& out, bool compose, const identity* asker,
              const value_opener* opener)
      : view_(view), out_(out.values), withheld_(out.withheld), sealed_(out.left_sealed), compose_(compose),
        asker_(asker), opener_(opener) {}

  void add_object(const value& object, const layer& from) {
    if (const auto* params = json::object_at(object, "Params"))
      for (const auto& [name, v] : params->GetObject())
        add_one(json::text(name), v, from);
  }

  void add_source(const param_source& source) {
    if (const auto doc = json::parse_stored(source.object))
      add_object(*doc, layer_of(source.name.prefix, source.name.key));
  }

  void add_defaults() {
    view_.scan("params", "", [this](std::string_view name, const msg::object_ref& stored) {
      add_default(name, *stored);
      return true;
    });
  }

  void add_defaults_of(const std::set<std::string_view>& names) {
    for (const auto name : names) {
      msg::work_meter::spend(16);
      if (const auto stored = view_.get("params", name))
        add_default(name, *stored);
    }
  }

  /// Call it last. A composed value is dropped if one of its layers is withheld.
  void remove_withheld() {
    for (auto at = out_.MemberBegin(); at != out_.MemberEnd();)
      at = withheld_.contains(json::text(at->name)) ? out_.RemoveMember(at) : at + 1;
  }

private:
  void add_default(std::string_view name, const msg::object_record& param) {
    msg::work_meter::spend(1 + param.json.size() / 32);
    // A search in the text spares parsing the params without a default.
    if (param.json.find("\"default\"") == std::string::npos)
      return;
    const auto doc = json::parse(param.json);
    const auto* schema = doc ? json::member(*doc, "Schema") : nullptr;
    if (const auto* fallback = schema ? json::member(*schema, "default") : nullptr)
      add_one(name, *fallback, layer_of("params", name));
  }

  [[nodiscard]] layer layer_of(std::string_view prefix, std::string_view key) const {
    return {prefix, key,
            asker_ != nullptr && asker_->may(prefix, "get", key) && !asker_->hidden(prefix, key)};
  }

  void add_one(std::string_view name, const value& v, const layer& from) {
    auto& memory = out_.GetAllocator();
    auto* index = index_.find(out_, name);
    auto* known = index ? &out_.MemberBegin()[index->position].value : nullptr;
    if (withheld_.contains(name) || (known && !(compose_ && can_merge(*known, v))))
      return;
    if (!from.shown) {
      withheld_.emplace(name, object_name{std::string(from.prefix), std::string(from.key)});

      return;
    }
    value copy;
    copy.CopyFrom(v, memory);
    if (opener_ != nullptr && is_sealed(v)) {
      if (asker_ != nullptr && asker_->may(from.prefix, "getSecure", from.key))
        opener_->open(from.prefix, from.key, name, copy, memory);
      else
        sealed_.emplace(name, object_name{std::string(from.prefix), std::string(from.key)});
    }
    if (!known)
      out_.AddMember(json::make_text(name, memory), copy, memory);
    else if (!is_sealed(copy))
      merge(*known, *index, copy, memory);
  }

  const msg::object_view& view_;
  json::document& out_;
  member_index index_;
  withheld_params& withheld_;
  withheld_params& sealed_;
  bool compose_;
  const identity* asker_;
  const value_opener* opener_; ///< null: sealed values stay sealed
};

struct target {
  json::document object;
  std::string key;
  server_fields server;
};

/// The object that a sub-resource belongs to. A missing one is an error of the object (contract §3.8).
target fetch_draft(const transaction_draft& draft, const write_request& request) {
  const auto& desc = *request.desc;
  target out;
  const auto key = locate(desc, request.key, draft.base());
  if (!key)
    throw api_error(not_found(request.method, desc.name, request.key));
  out.key = *key;
  const auto refuse = [&](std::string text, unsigned code) {
    throw api_error({std::string(desc.name), out.key, request.method, {std::move(text)}, code});
  };
  auto stored = json::parse_stored(draft.get(desc.name, out.key));
  if (!stored)
    refuse("stored object cannot be read", http_status::internal_server_error);
  out.object = std::move(*stored);
  if (desc.of_agent)
    refuse_foreign_object(request.asker, json::text_at(out.object, "Machine"));
  out.server = get_server_fields(out.object);
  if (out.server.read_only)
    refuse("ReadOnly", http_status::forbidden);
  if (json::flag_at(out.object, "Locked") && !is_own_object(request.asker, desc.name, out.key))
    refuse("Locked", http_status::conflict);
  return out;
}

write_plan store_back(transaction_draft& draft, const write_request& request, target& t, std::string body) {
  put_object(draft, *request.desc, t.key, t.object, t.object.GetAllocator(), t.server.bundle, false);
  draft.forget_if_unchanged(request.desc->name, t.key);
  settle_write(draft, request);
  write_plan plan;
  plan.body = std::move(body);
  plan.tx = draft.take();
  return plan;
}

json::document decode_body(const write_request& request) {
  auto out = json::parse(request.body);
  if (!out)
    throw api_error(undecodable(request.method, out.error()));
  return std::move(*out);
}

value& map_of(target& t, std::string_view field) {
  if (!json::member(t.object, field))
    json::set_member(t.object, field, value(rapidjson::kObjectType), t.object.GetAllocator());
  return *json::member(t.object, field);
}

/// Applies the body as a JSON patch to one map of the object.
void patch_map(const write_request& request, target& t, std::string_view field) {
  const auto body = decode_body(request);
  const auto decoded = decode_patch(body);
  if (!decoded)
    throw api_error(undecodable(request.method, decoded.error()));
  const auto& steps = *decoded;
  check_patch_reads(request, t.key, steps);
  auto& memory = t.object.GetAllocator();
  value changed;
  changed.CopyFrom(map_of(t, field), memory);
  if (const auto patched = apply_patch(steps, changed, memory); !patched)
    throw api_error({std::string(request.desc->name), t.key, "PATCH", patch_messages(steps, patched.error()),
                     http_status::conflict});
  if (!changed.IsObject())
    throw api_error(undecodable(request.method, std::string(field) + " must be an object"));
  map_of(t, field) = changed;
}

void check_values(const write_request& request, const target& t, const value& before,
                  const transaction_draft& draft) {
  auto messages = changed_param_violations(&before, json::member(t.object, "Params"), draft, false);
  if (!messages.empty())
    throw api_error({std::string(request.desc->name), t.key, request.method, std::move(messages),
                     http_status::unprocessable_content});
}

} // namespace

void compose_param(value& upper, value& lower, json::allocator& memory) {
  member_index index;
  merge(upper, index, lower, memory);
}

merged_params params_of(const msg::object_view& view, const kind& desc, const value& object,
                        const param_query& query, const identity* asker) {
  merged_params out;
  auto& memory = out.values.GetAllocator();
  const auto key = key_of(desc, object);
  const auto opener = query.decode ? std::optional<value_opener>(view) : std::nullopt;
  if (query.aggregate) {
    aggregation sum(view, out, query.compose, asker, opener ? &*opener : nullptr);
    sum.add_object(object, {desc.name, key}); // the asker may get the object itself
    for (const auto& source : inherited_param_sources(view, desc.name, object))
      sum.add_source(source);
    if (query.only)
      sum.add_defaults_of({query.names.begin(), query.names.end()});
    else
      sum.add_defaults();
    sum.remove_withheld();
  } else if (const auto* params = json::member(object, "Params"); params && params->IsObject()) {
    out.values.CopyFrom(*params, memory);
    for (auto& [name, v] : out.values.GetObject())
      if (opener && (!query.only || std::ranges::count(query.names, json::text(name)) != 0))
        opener->open(desc.name, key, json::text(name), v, memory);
  }
  if (!query.only)
    return out;
  json::document kept(rapidjson::kObjectType);
  for (const auto& name : query.names)
    if (const auto* found = json::member(std::as_const(out.values), name);
        found && !json::member(kept, name)) {
      value copy;
      copy.CopyFrom(*found, kept.GetAllocator());
      kept.AddMember(json::make_text(name, kept.GetAllocator()), copy, kept.GetAllocator());
    }
  out.values.Swap(kept);
  return out;
}

write_plan plan_params(const msg::view_ptr& view, const write_request& request, param_change what,
                       std::string_view param) {
  transaction_draft draft(view);
  auto t = fetch_draft(draft, request);
  auto& memory = t.object.GetAllocator();
  const std::string field = what == param_change::set_one || what == param_change::remove_one
                                ? "/Params/" + escape_pointer_token(param)
                                : "/Params";
  if (request.check)
    request.check("update:" + field, t.key);
  value before;
  before.CopyFrom(map_of(t, "Params"), memory);
  std::string answer;
  if (what == param_change::patch_all) {
    patch_map(request, t, "Params");
    answer = part_after_change(request.asker, *request.desc, t.key, json::compact(map_of(t, "Params")));
  } else if (what == param_change::remove_one) {
    auto* found = json::member(map_of(t, "Params"), param);
    if (!found)
      throw api_error(not_found(request.method, "params", param));
    answer = part_after_change(request.asker, *request.desc, t.key, json::compact(*found));
    map_of(t, "Params").RemoveMember(json::make_text(param, memory));
  } else {
    // Clients send null as an empty body. Requirement: API-07.
    const auto body =
        what == param_change::set_one && request.body.empty() ? json::document() : decode_body(request);
    if (what == param_change::replace_all && !body.IsObject())
      throw api_error(undecodable(request.method, "params must be an object"));
    answer = json::compact(body);
    value copy;
    copy.CopyFrom(body, memory);
    if (what == param_change::replace_all)
      map_of(t, "Params") = copy;
    else
      json::set_member(map_of(t, "Params"), param, std::move(copy), memory);
  }
  check_secure_values(draft, request, t.key, &before, &map_of(t, "Params"));
  check_values(request, t, before, draft);
  if (request.desc->name == "machines") {
    value earlier(rapidjson::kObjectType);
    json::set_member(earlier, "Profiles", json::make_texts(json::texts_at(t.object, "Profiles"), memory), memory);
    json::set_member(earlier, "Params", std::move(before), memory);
    follow_user_values(draft, request.asker, &earlier, t.object, param);
  }
  return store_back(draft, request, t, std::move(answer));
}

write_plan plan_meta(const msg::view_ptr& view, const write_request& request) {
  transaction_draft draft(view);
  auto t = fetch_draft(draft, request);
  if (request.check)
    request.check("update:/Meta", t.key);
  patch_map(request, t, "Meta");
  const auto& meta = map_of(t, "Meta");
  for (auto m = meta.MemberBegin(); m != meta.MemberEnd(); ++m)
    if (!m->value.IsString())
      throw api_error(undecodable(request.method, "Meta values must be strings"));
  if (request.desc->name == "machines") {
    const auto before = projection::all_fields().parse(*view->get("machines", t.key));
    protect_marks(&before, t.object, record_origin::written, t.object.GetAllocator());
    follow_assignments(draft, request, &before, t.object, t.object.GetAllocator());
  }
  auto answer = part_after_change(request.asker, *request.desc, t.key, json::compact(meta));
  auto warnings = request.desc->name == "machines" ? assignment_warnings(t.object, draft) : std::vector<std::string>();
  auto plan = store_back(draft, request, t, std::move(answer));
  plan.warnings = std::move(warnings);
  return plan;
}

} // namespace holdfast::api
