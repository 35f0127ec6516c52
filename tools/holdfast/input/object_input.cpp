#include "tools/holdfast/input/object_input.hpp"

#include "store/kind_fields.hpp"
#include "tools/holdfast/input/type_choice.hpp"
#include "util/values.hpp"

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

/// One node in the other readings of its document, which have the same shape.
struct other_readings {
  const value& written;
  const value& as_json;

  [[nodiscard]] other_readings member(std::ptrdiff_t at) const {
    return {written.MemberBegin()[at].value, as_json.MemberBegin()[at].value};
  }
};

/// `place` is the path of a value, for warnings.
struct field_converter {
  document::AllocatorType& alloc;
  const std::string& source;
  const warning_sink& warn;
  type_choice& choice;

  template <class Visit>
  static void each_member(value& map, const other_readings& others, Visit visit) {
    for (std::ptrdiff_t at = 0; map.IsObject() && at < map.MemberCount(); ++at)
      visit(map.MemberBegin()[at].name, map.MemberBegin()[at].value, others.member(at));
  }

  void convert(const api::field& type, value& v, const other_readings& others,
               const std::string& place) const {
    const api::field element{type.name, type.nested.empty() ? field_kind::text : field_kind::record, false,
                             type.nested};
    if (type.kind == field_kind::text && (v.IsNumber() || v.IsBool()))
      v = string_value(others.written.IsString() ? string_of(others.written) : to_compact(v), alloc);
    else if (type.kind == field_kind::any || type.kind == field_kind::any_map ||
             type.kind == field_kind::any_list)
      choice.apply(v, others.as_json, place);
    else if (type.kind == field_kind::record)
      record(type.nested, v, others, place + ".");
    else if (type.kind == field_kind::text_map || type.kind == field_kind::record_map)
      each_member(v, others, [&](value& name, value& item, const other_readings& of_item) {
        convert(element, item, of_item, place + "." + string_of(name));
      });
    else if (type.kind == field_kind::text_list || type.kind == field_kind::record_list)
      for (rapidjson::SizeType at = 0; v.IsArray() && at < v.Size(); ++at)
        convert(element, v[at], {others.written[at], others.as_json[at]}, place);
  }

  void record(field_list fields, value& object, const other_readings& others,
              const std::string& place) const {
    if (fields.empty())
      return;
    std::set<std::string_view> seen;
    each_member(object, others, [&](value& name, value& v, const other_readings& of_field) {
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

  void metadata(value& map, const other_readings& others) const {
    each_member(map, others, [&](value& name, value& v, const other_readings& of_value) {
      if (util::equal_ignoring_case(string_of(name), "Name"))
        name = "Name";
      if (!util::to_lower(string_of(name)).ends_with("writable"))
        convert({}, v, of_value, string_of(name));
    });
  }

  void pack(value& root, const other_readings& others) const {
    each_member(root, others, [&](value& name, value& part, const other_readings& of_part) {
      name = string_value(util::to_lower(string_of(name)), alloc);
      if (name == "meta")
        return metadata(part, of_part);
      each_member(part, of_part, [&](value& kind, value& section, const other_readings& of_section) {
        const auto fields = fields_of(string_of(kind));
        if (fields.empty())
          choice.apply(section, of_section.as_json, string_of(kind));
        else
          convert({{}, field_kind::record_map, false, fields}, section, of_section, string_of(kind));
      });
    });
  }
};

/// `omitted` gets the fields that are written without a value, as opposed to `null`.
document read_typed_object(std::string_view kind, const input_text& input, const warning_sink& warn,
                           std::vector<std::string>& omitted) {
  bool is_yaml = false;
  auto object = parse_input(input, warn, &is_yaml);
  if (!object.IsObject())
    throw failure{input.source +
                  (object.IsNull()    ? " is empty"
                   : object.IsArray() ? ", line 1: found a list"
                                      : ", line 1: found a single value") +
                  "; expected a JSON or YAML object"};
  const auto written = is_yaml ? reread_yaml(input, yaml_scalars::as_written) : document();
  const auto as_json = is_yaml ? reread_yaml(input, yaml_scalars::json_types) : document();
  const auto others = is_yaml ? other_readings{written, as_json} : other_readings{object, object};
  type_choice choice(input, object.GetAllocator());
  const field_converter converter{object.GetAllocator(), input.source, warn, choice};
  if (kind == "contents")
    converter.pack(object, others);
  else if (kind == "meta" || kind == "prefs")
    converter.metadata(object, others);
  else if (fields_of(kind).empty())
    choice.apply(object, others.as_json, "");
  else
    converter.record(fields_of(kind), object, others, "");
  choice.report(warn);
  field_converter::each_member(object, others, [&](value& name, value& v, const other_readings& of_field) {
    if (v.IsNull() && !of_field.as_json.IsNull())
      omitted.push_back(string_of(name));
  });
  return object;
}

/// `object`, `written` and `as_json` are the readings of one node.
listed_object take_listed_object(const input_text& input, const value& object, value& written, value& as_json,
                                 const kind_resolver& kind_of, const warning_sink& warn) {
  const auto& place = input.source;
  if (!object.IsObject())
    throw failure{place + ": expected an object with fields, such as `Kind: profiles`"};
  listed_object out{"", place, {}, {}};
  auto& memory = out.object.GetAllocator();
  out.object.CopyFrom(object, memory);
  std::string stated;
  for (auto at = static_cast<std::ptrdiff_t>(object.MemberCount()); at-- > 0;) {
    const auto& field = object.MemberBegin()[at];
    const bool is_kind = stated.empty() && util::equal_ignoring_case(json::text(field.name), "Kind");
    if (is_kind && !field.value.IsString())
      throw failure{place + ": Kind must be a name, such as profiles"};
    if (is_kind)
      stated = string_of(field.value);
    else if (!field.value.IsNull() || as_json.MemberBegin()[at].value.IsNull())
      continue;
    for (auto* reading : {static_cast<value*>(&out.object), &written, &as_json})
      reading->EraseMember(reading->MemberBegin() + at);
  }
  out.kind = kind_of(stated, place);
  if (out.kind == "users" && json::member_folded(out.object, "Password") != nullptr)
    throw failure{place +
                  ": a user has no field Password. Use `holdfast users password NAME - --if-changed`"};
  const warning_sink refuse = [](const std::string& text) { throw failure{text}; };
  type_choice choice(input, memory);
  field_converter{memory, place, refuse, choice}.record(fields_of(out.kind), out.object, {written, as_json},
                                                        "");
  choice.report(warn);
  if (const auto* params = json::member_folded(written, "Params"))
    out.written_params.CopyFrom(*params, out.written_params.GetAllocator());
  return out;
}

} // namespace

std::vector<listed_object> parse_object_list(const input_text& input, const kind_resolver& kind_of,
                                             const warning_sink& warn) {
  bool is_yaml = false;
  std::vector<std::size_t> lines;
  // Without a sink, a repeated key is an error. A forgotten --- would otherwise drop an object.
  const auto typed = parse_input(input, {}, &is_yaml, &lines);
  const auto reread = [&](yaml_scalars scalars) {
    std::vector<std::size_t> again;
    auto out = is_yaml ? read_yaml(
                             input.text, input.source, scalars, [](const std::string&) {}, &again)
                       : parse_input(input, {});
    if (again != lines)
      throw failure{input.source + ": a document is an empty string; expected an object"};
    return out;
  };
  auto written = reread(yaml_scalars::as_written);
  auto as_json = reread(yaml_scalars::json_types);
  std::vector<listed_object> out;
  const auto take = [&](const std::string& place, const value& root, value& root_written,
                        value& root_as_json) {
    if (!root.IsArray())
      out.push_back(take_listed_object({"", place, false, input.types}, root, root_written, root_as_json,
                                       kind_of, warn));
    for (rapidjson::SizeType at = 0; root.IsArray() && at < root.Size(); ++at)
      out.push_back(take_listed_object({"", place + ", item " + std::to_string(at + 1), false, input.types},
                                       root[at], root_written[at], root_as_json[at], kind_of, warn));
  };
  if (!is_yaml)
    take(input.source, typed, written, as_json);
  for (rapidjson::SizeType at = 0; at < lines.size(); ++at)
    take(input.source + ", line " + std::to_string(lines[at]), typed[at], written[at], as_json[at]);
  return out;
}

document parse_object_input(std::string_view kind, const input_text& input, const warning_sink& warn) {
  std::vector<std::string> omitted;
  return read_typed_object(kind, input, warn, omitted);
}

document parse_object_changes(std::string_view kind, const input_text& input, const warning_sink& warn) {
  std::vector<std::string> omitted;
  auto changes = read_typed_object(kind, input, warn, omitted);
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

} // namespace holdfast::cli
