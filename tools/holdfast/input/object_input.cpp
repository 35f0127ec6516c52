#include "tools/holdfast/input/object_input.hpp"

#include "store/kind_fields.hpp"
#include "util/values.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace holdfast::cli {

namespace {

using api::field_kind;
using field_list = std::span<const api::field>;

constexpr api::field common_fields[] = {{"Meta", field_kind::text_map}, {"Validated", field_kind::any},
                                        {"Available", field_kind::any}, {"Errors", field_kind::any},
                                        {"ReadOnly", field_kind::any},  {"Endpoint", field_kind::any},
                                        {"Bundle", field_kind::any},    {"Partial", field_kind::any}};

/// Empty for a kind that has no commands; its objects are sent as they are.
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

const api::field* find_field_named(field_list fields, std::string_view name) {
  const auto found = std::ranges::find_if(
      fields, [name](const auto& one) { return util::equal_ignoring_case(one.name, name); });
  return found == fields.end() ? nullptr : &*found;
}

/// Walks a value beside `written`, which has the same shape and the spelling of each scalar.
struct field_converter {
  document::AllocatorType& alloc;
  const std::string& source;
  const warning_sink& warn;

  template <class Visit>
  static void each_member(value& map, const value& written, Visit visit) {
    for (std::ptrdiff_t at = 0; map.IsObject() && at < map.MemberCount(); ++at)
      visit(map.MemberBegin()[at].name, map.MemberBegin()[at].value, written.MemberBegin()[at].value);
  }

  void convert(const api::field& type, value& v, const value& written) const {
    const api::field element{type.name, type.nested.empty() ? field_kind::text : field_kind::record, false,
                             type.nested};
    if (type.kind == field_kind::text && (v.IsNumber() || v.IsBool()))
      v = string_value(written.IsString() ? string_of(written) : to_compact(v), alloc);
    else if (type.kind == field_kind::record)
      record(type.nested, v, written);
    else if (type.kind == field_kind::text_map || type.kind == field_kind::record_map)
      each_member(v, written,
                  [&](value&, value& item, const value& spelled) { convert(element, item, spelled); });
    else if (type.kind == field_kind::text_list || type.kind == field_kind::record_list)
      for (rapidjson::SizeType at = 0; v.IsArray() && at < v.Size(); ++at)
        convert(element, v[at], written[at]);
  }

  void record(field_list fields, value& object, const value& written) const {
    if (fields.empty())
      return;
    std::set<std::string_view> seen;
    each_member(object, written, [&](value& name, value& v, const value& spelled) {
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
      convert(*type, v, spelled);
    });
  }

  void metadata(value& map, const value& written) const {
    each_member(map, written, [&](value& name, value& v, const value& spelled) {
      if (util::equal_ignoring_case(string_of(name), "Name"))
        name = "Name";
      if (!util::to_lower(string_of(name)).ends_with("writable"))
        convert({}, v, spelled);
    });
  }

  void pack(value& root, const value& written) const {
    each_member(root, written, [&](value& name, value& part, const value& spelled) {
      name = string_value(util::to_lower(string_of(name)), alloc);
      if (name == "meta")
        return metadata(part, spelled);
      each_member(part, spelled, [&](value& kind, value& section, const value& spelled_section) {
        convert({{}, field_kind::record_map, false, fields_of(string_of(kind))}, section, spelled_section);
      });
    });
  }
};

} // namespace

document parse_object_input(std::string_view kind, const input_text& input, const warning_sink& warn) {
  document as_written;
  auto object = parse_input(input, warn, &as_written);
  if (!object.IsObject())
    throw failure{input.source +
                  (object.IsNull()    ? " is empty"
                   : object.IsArray() ? ", line 1: found a list"
                                      : ", line 1: found a single value") +
                  "; expected a JSON or YAML object"};
  const value& written = as_written.IsNull() ? object : as_written;
  const field_converter converter{object.GetAllocator(), input.source, warn};
  if (kind == "contents")
    converter.pack(object, written);
  else if (kind == "meta" || kind == "prefs")
    converter.metadata(object, written);
  else
    converter.record(fields_of(kind), object, written);
  return object;
}

} // namespace holdfast::cli
