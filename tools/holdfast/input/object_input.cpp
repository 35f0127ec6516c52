#include "tools/holdfast/input/object_input.hpp"

#include "store/kind_fields.hpp"
#include "util/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

namespace holdfast::cli {

namespace {

using api::field_kind;
using field_list = std::span<const api::field>;

constexpr api::field common_fields[] = {
    {"Meta", field_kind::text_map}, {"Validated", field_kind::boolean}, {"Available", field_kind::boolean},
    {"Errors", field_kind::any},    {"ReadOnly", field_kind::boolean},  {"Endpoint", field_kind::any},
    {"Bundle", field_kind::any},    {"Partial", field_kind::boolean}};

} // namespace

field_list fields_of(std::string_view kind) {
  namespace f = api::fields;
  static const std::map<std::string_view, field_list> table{{"bootenvs", f::bootenvs},
                                                            {"catalog_items", f::catalog_items},
                                                            {"contexts", f::contexts},
                                                            {"endpoints", f::endpoints},
                                                            {"jobs", f::jobs},
                                                            {"leases", f::leases},
                                                            {"machines", f::machines},
                                                            {"params", f::params},
                                                            {"plugins", f::plugins},
                                                            {"pools", f::pools},
                                                            {"preferences", f::preferences},
                                                            {"profiles", f::profiles},
                                                            {"reservations", f::reservations},
                                                            {"roles", f::roles},
                                                            {"stages", f::stages},
                                                            {"subnets", f::subnets},
                                                            {"tasks", f::tasks},
                                                            {"templates", f::templates},
                                                            {"tenants", f::tenants},
                                                            {"users", f::users},
                                                            {"version_sets", f::version_sets},
                                                            {"workflows", f::workflows}};
  const auto found = table.find(kind);
  return found == table.end() ? field_list() : found->second;
}

namespace {

const api::field* find_field_named(field_list fields, std::string_view name) {
  const auto found = std::ranges::find_if(
      fields, [name](const auto& one) { return util::equal_ignoring_case(one.name, name); });
  return found == fields.end() ? nullptr : &*found;
}

/// `shape` is the same node as written, and `place` its path, for warnings.
struct field_converter {
  document::AllocatorType& alloc;
  const std::string& source;
  const warning_sink& warn;
  const written_document& written;
  value_review& review;

  template <class Visit>
  static void each_member(value& map, const value& shape, Visit visit) {
    for (std::ptrdiff_t at = 0; map.IsObject() && at < map.MemberCount(); ++at)
      visit(map.MemberBegin()[at].name, map.MemberBegin()[at].value, shape.MemberBegin()[at].value);
  }

  void convert(const api::field& type, value& v, const value& shape, const std::string& place) const {
    const api::field element{type.name, type.nested.empty() ? field_kind::text : field_kind::record, false,
                             type.nested};
    const auto* scalar = written.scalar(shape);
    if (type.kind == field_kind::any || type.kind == field_kind::any_map ||
        type.kind == field_kind::any_list) {
      review.read_map(v, shape, place, type.name == "Params");
    } else if (scalar != nullptr) {
      if (type.kind == field_kind::text && (v.IsNumber() || v.IsBool()))
        v = string_value(scalar->text.empty() ? to_compact(v) : scalar->text, alloc);
      review.read(v, shape, {.key = place, .is_field = true});
    } else if (type.kind == field_kind::record) {
      record(type.nested, v, shape, place + ".");
    } else if (type.kind == field_kind::text_map || type.kind == field_kind::record_map) {
      each_member(v, shape, [&](value& name, value& item, const value& of_item) {
        convert(element, item, of_item, place + "." + string_of(name));
      });
    } else if (type.kind == field_kind::text_list || type.kind == field_kind::record_list) {
      for (rapidjson::SizeType at = 0; v.IsArray() && at < v.Size(); ++at)
        convert(element, v[at], shape[at], fmt::format("{}[{}]", place, at));
    }
  }

  void record(field_list fields, value& object, const value& shape, const std::string& place) const {
    if (fields.empty())
      return;
    std::set<std::string_view> seen;
    each_member(object, shape, [&](value& name, value& v, const value& of_field) {
      const auto* type = find_field_named(fields, string_of(name));
      type = type ? type : find_field_named(common_fields, string_of(name));
      if (!type) {
        if (warn)
          warn(source + ": unknown field " + string_of(name) + "; Holdfast does not store it");
        return;
      }
      if (!seen.insert(type->name).second)
        throw failure{source + ": the field " + std::string(type->name) +
                      " appears twice, in different case"};
      name = string_value(type->name, alloc);
      convert(*type, v, of_field, place + string_of(name));
    });
  }

  void metadata(value& map, const value& shape) const {
    each_member(map, shape, [&](value& name, value& v, const value& of_value) {
      if (util::equal_ignoring_case(string_of(name), "Name"))
        name = "Name";
      if (!util::to_lower(string_of(name)).ends_with("writable"))
        convert({}, v, of_value, string_of(name));
    });
  }

  void pack(value& root, const value& shape) const {
    each_member(root, shape, [&](value& name, value& part, const value& of_part) {
      name = string_value(util::to_lower(string_of(name)), alloc);
      if (name == "meta")
        return metadata(part, of_part);
      each_member(part, of_part, [&](value& kind, value& section, const value& of_section) {
        const auto fields = fields_of(string_of(kind));
        if (fields.empty())
          review.read_map(section, of_section, string_of(kind), false);
        else
          convert({{}, field_kind::record_map, false, fields}, section, of_section, string_of(kind));
      });
    });
  }
};

bool lacks_value(const value_doubt& doubt) {
  return doubt.why == value_doubt::cause::no_value;
}

/// `omitted` gets the fields that are written without a value, as opposed to `null`.
document read_typed_object(std::string_view kind, const input_text& input, null_effect nulls,
                           const warning_sink& warn, std::vector<std::string>& omitted) {
  written_document written;
  auto object = parse_input(input, warn, &written);
  if (!object.IsObject())
    throw failure{input.source +
                  (object.IsNull()    ? " is empty"
                   : object.IsArray() ? ", line 1: found a list"
                                      : ", line 1: found a single value") +
                  "; expected a JSON or YAML object"};
  value_review review(written, input.types, object.GetAllocator());
  const field_converter converter{object.GetAllocator(), input.source, warn, written, review};
  if (kind == "contents")
    converter.pack(object, written.shape);
  else if (kind == "meta" || kind == "prefs")
    converter.metadata(object, written.shape);
  else if (fields_of(kind).empty())
    review.read_map(object, written.shape, "", false);
  else
    converter.record(fields_of(kind), object, written.shape, "");
  field_converter::each_member(object, written.shape, [&](value& name, value&, const value& of_field) {
    if (const auto* scalar = written.scalar(of_field); scalar != nullptr && scalar->is_omitted())
      omitted.push_back(string_of(name));
  });
  auto doubts = review.take_doubts();
  // In a new object, an empty field loses nothing. A preference may have a value already.
  std::erase_if(doubts, [&](const value_doubt& one) {
    return lacks_value(one) && kind != "prefs" &&
           (std::ranges::count(omitted, one.place.key) != 0 ||
            (one.place.is_field && nulls == null_effect::stored));
  });
  report_repetition(written, input.source, warn);
  report_doubts(doubts, input, nulls, warn);
  return object;
}

/// Null would remove the stored key, and the author may only have failed to fill in its value.
void refuse_keys_without_value(std::span<const value_doubt> doubts, const std::string& source) {
  for (const auto& one : doubts)
    if (const auto& key = one.place.key; lacks_value(one) && one.place.inner.empty() &&
                                         (key.starts_with("Params.") || key.starts_with("Meta.")))
      throw failure{
          fmt::format("{}, line {}: {} has no value. Write null to remove the key or '' for an empty "
                      "string, and quote text that starts with # or &",
                      source, one.line, key)};
}

/// `shape` is `object` as written, and loses the fields that the result lacks.
listed_object take_listed_object(const input_text& input, const std::string& place, const value& object,
                                 const written_document& written, value& shape,
                                 const kind_resolver& kind_of) {
  if (!object.IsObject())
    throw failure{place + ": expected an object with fields, such as `Kind: profiles`"};
  listed_object out{"", place, {}, document(rapidjson::kObjectType), {}};
  auto& memory = out.object.GetAllocator();
  out.object.CopyFrom(object, memory);
  std::string stated;
  for (auto at = static_cast<std::ptrdiff_t>(object.MemberCount()); at-- > 0;) {
    const auto& field = object.MemberBegin()[at];
    const auto* scalar = written.scalar(shape.MemberBegin()[at].value);
    const bool is_kind = stated.empty() && util::equal_ignoring_case(json::text(field.name), "Kind");
    if (is_kind && !field.value.IsString())
      throw failure{place + ": Kind must be a name, such as profiles"};
    if (is_kind)
      stated = string_of(field.value);
    else if (scalar == nullptr || !scalar->is_omitted())
      continue;
    else
      out.valueless.push_back(string_of(field.name));
    for (auto* reading : {static_cast<value*>(&out.object), &shape})
      reading->EraseMember(reading->MemberBegin() + at);
  }
  out.kind = kind_of(stated, place);
  if (out.kind == "users" && json::member_folded(out.object, "Password") != nullptr)
    throw failure{place +
                  ": a user has no field Password. Use `holdfast users password NAME - --if-changed`"};
  const warning_sink refuse = [](const std::string& text) { throw failure{text}; };
  value_review review(written, input.types, memory);
  field_converter{memory, place, refuse, written, review}.record(fields_of(out.kind), out.object, shape, "");
  out.doubts = review.take_doubts();
  refuse_keys_without_value(out.doubts, input.source);
  if (const auto* params = json::member_folded(shape, "Params");
      written.is_yaml && params && params->IsObject())
    for (auto& texts = out.written_params; const auto& [name, node] : params->GetObject())
      if (const auto* scalar = written.scalar(node); scalar && !(scalar->typed && scalar->typed->IsNull()))
        texts.AddMember(string_value(json::text(name), texts.GetAllocator()),
                        string_value(scalar->text, texts.GetAllocator()), texts.GetAllocator());
  return out;
}

} // namespace

std::vector<listed_object> parse_object_list(const input_text& input, const kind_resolver& kind_of) {
  written_document written;
  std::vector<std::size_t> lines;
  // Without a sink, a repeated key is an error. A forgotten --- would otherwise drop an object.
  const auto typed = parse_input(input, {}, &written, &lines);
  if (written.repeated)
    throw failure{repetition_in(written, input.source)};
  std::vector<listed_object> out;
  const auto take = [&](const std::string& place, const value& root, value& shape) {
    if (!root.IsArray())
      out.push_back(take_listed_object(input, place, root, written, shape, kind_of));
    for (rapidjson::SizeType at = 0; root.IsArray() && at < root.Size(); ++at)
      out.push_back(take_listed_object(input, place + ", item " + std::to_string(at + 1), root[at], written,
                                       shape[at], kind_of));
  };
  if (!written.is_yaml)
    take(input.source, typed, written.shape);
  for (rapidjson::SizeType at = 0; at < lines.size(); ++at)
    take(input.source + ", line " + std::to_string(lines[at]), typed[at], written.shape[at]);
  return out;
}

document parse_object_input(std::string_view kind, const input_text& input, const warning_sink& warn) {
  std::vector<std::string> omitted;
  return read_typed_object(kind, input, null_effect::stored, warn, omitted);
}

document parse_object_changes(std::string_view kind, const input_text& input, const warning_sink& warn) {
  std::vector<std::string> omitted;
  auto changes = read_typed_object(kind, input, null_effect::removes, warn, omitted);
  for (const auto& name : omitted) {
    warn(name + " has no value and is not changed; to clear it, write null");
    changes.EraseMember(string_value(name, changes.GetAllocator()));
  }
  return changes;
}

void drop_null_fields(value& changes) {
  for (auto field = changes.MemberBegin(); field != changes.MemberEnd();)
    field = field->value.IsNull() ? changes.EraseMember(field) : field + 1;
}

std::vector<std::string> cleared_fields(const value& object, const value& changes) {
  const auto is_empty = [](const value& v) {
    return v.IsNull() || v.IsFalse() || (v.IsNumber() && v.GetDouble() == 0) || v == "" ||
           (v.IsArray() && v.Empty()) || (v.IsObject() && v.ObjectEmpty());
  };
  std::vector<std::string> out;
  for (const auto& [name, change] : changes.GetObject())
    if (const auto* old = json::member(object, json::text(name)); change.IsNull() && old && !is_empty(*old))
      out.push_back(string_of(name));
  return out;
}

document unchanged_fields(std::string_view kind, const value& object, const value& changes) {
  document out(rapidjson::kObjectType);
  for (const auto& [name, change] : changes.GetObject())
    if (const auto* old = json::member(object, json::text(name));
        old != nullptr && *old == change && !change.IsObject() &&
        find_field_named(fields_of(kind), json::text(name)))
      json::set_member(out, json::text(name), value(change, out.GetAllocator()), out.GetAllocator());
  return out;
}

void report_overridden(const value& unchanged, const value& result, const warning_sink& warn) {
  std::vector<std::string> names;
  for (const auto& [name, given] : unchanged.GetObject())
    if (const auto* now = json::member(result, json::text(name)); now != nullptr && *now != given)
      names.push_back(
          now->IsBool() || now->IsNumber()
              ? fmt::format("{} as {} instead of {}", json::text(name), to_compact(*now), to_compact(given))
              : fmt::format("another {}", json::text(name)));
  if (!names.empty())
    warn(fmt::format("because of the other changes, the server stored {}", fmt::join(names, ", ")) +
         (json::flag_at(unchanged, "Runnable") && !json::flag_at(result, "Runnable")
              ? ". Reboot the machine unless its agent does, and the new system sets Runnable"
              : ""));
}

} // namespace holdfast::cli
