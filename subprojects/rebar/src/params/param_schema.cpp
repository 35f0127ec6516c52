#include "rebar/params/param_schema.hpp"

#include "objects/text/text_pattern.hpp"
#include "rebar/params/string_formats.hpp"
#include "util/limit_values.hpp"
#include "util/work_meter.hpp"

#include <rapidjson/pointer.h>

#include <algorithm>
#include <cmath>
#include <initializer_list>
#include <vector>

namespace holdfast::api {
namespace {

using json::value;
using reason = std::optional<std::string>;

const auto most_nested = msg::limit_of::schema_depth;
const auto most_schemas = msg::limit_of::schema_size;

bool one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::find(words.begin(), words.end(), word) != words.end();
}

bool known_type(const value& word) {
  return one_of(json::text(word), {"null", "boolean", "object", "array", "number", "string", "integer"});
}

reason type_defect(const value& type) {
  if (type.IsString())
    return known_type(type) ? reason() : reason("type: unknown type " + json::quoted(json::text(type)));
  if (!type.IsArray())
    return "type: must be a string or an array";
  if (!std::all_of(type.Begin(), type.End(), known_type))
    return "type: unknown type";
  return std::nullopt;
}

reason pattern_defect(std::string_view text) {
  const auto made = text_pattern::compile(text);
  return made ? std::nullopt : reason("not a usable regular expression: " + made.error());
}

bool is_annotation(std::string_view keyword) {
  return keyword.starts_with("x-") ||
         one_of(keyword, {"$schema", "$id", "id", "$comment", "title", "description", "default", "examples",
                          "readOnly", "writeOnly", "deprecated", "definitions", "$defs"});
}

/// Whether the schemas under this keyword apply to the same value as the schema that has it.
bool applies_in_place(std::string_view keyword) {
  return one_of(keyword, {"$ref", "allOf", "anyOf", "oneOf", "not", "if", "then", "else", "dependencies"});
}

bool is_name_list(const value& v) {
  return v.IsArray() && std::all_of(v.Begin(), v.End(), [](const value& name) { return name.IsString(); });
}

struct operand_check {
  bool valid;
  std::string_view expected;
};

/// For the keywords whose value is not a schema; nothing for others.
std::optional<operand_check> check_operand(std::string_view keyword, const value& v) {
  if (one_of(keyword, {"minLength", "maxLength", "minItems", "maxItems", "minProperties", "maxProperties"}))
    return operand_check{v.IsNumber() && v.GetDouble() == std::floor(std::abs(v.GetDouble())),
                         "a whole number, 0 or more"};
  if (one_of(keyword, {"minimum", "maximum"}))
    return operand_check{v.IsNumber(), "a number"};
  if (one_of(keyword, {"exclusiveMinimum", "exclusiveMaximum"}))
    return operand_check{v.IsNumber() || v.IsBool(), "a number or a boolean"};
  if (keyword == "multipleOf")
    return operand_check{v.IsNumber() && v.GetDouble() > 0, "a number above 0"};
  if (keyword == "uniqueItems")
    return operand_check{v.IsBool(), "a boolean"};
  if (keyword == "required")
    return operand_check{is_name_list(v), "a list of property names"};
  if (keyword == "enum")
    return operand_check{v.IsArray(), "an array"};
  if (keyword == "format")
    return operand_check{v.IsString(), "a string"};
  return std::nullopt;
}

/// A schema inside another one; `name` is empty for a keyword that holds just one.
struct part {
  std::string_view keyword{};
  std::string_view name{};
  const value* schema = nullptr;
};

/// The walk over a schema and all its parts, references followed: a list of open ones, no recursion.
class inspection {
public:
  explicit inspection(const value& root) : root_(root) {}

  reason run() {
    open_.push_back({.self = {.schema = &root_}});
    for (bool fresh = true; !open_.empty();) {
      auto why = fresh ? enter() : reason();
      if (why)
        return located(std::move(*why));
      auto& top = open_.back();
      fresh = top.next < top.parts.size();
      if (fresh)
        open_.push_back({.self = top.parts[top.next++]});
      else
        open_.pop_back();
    }
    return std::nullopt;
  }

  std::vector<std::string> warnings;

private:
  struct opened {
    part self;
    std::vector<part> parts{};
    std::size_t next = 0;
  };

  std::string located(std::string why) const {
    for (auto at = open_.rbegin(); at + 1 != open_.rend(); ++at)
      why = std::string(at->self.keyword) + (at->self.name.empty() ? "" : ".") + std::string(at->self.name) +
            ": " + why;
    return why;
  }

  reason enter() {
    const auto& schema = *open_.back().self.schema;
    if (schema.IsBool() && open_.size() > 1)
      return std::nullopt;
    if (!schema.IsObject())
      return "a schema must be an object";
    const auto outer =
        std::find_if(open_.begin(), open_.end(), [&](const auto& o) { return o.self.schema == &schema; });
    if (outer + 1 != open_.end()) { // recursion ends if it descends into the value on the way
      const bool endless =
          std::all_of(outer + 1, open_.end(), [](const auto& o) { return applies_in_place(o.self.keyword); });
      return endless ? reason("a schema may not refer to itself for the same value") : reason();
    }
    if (open_.size() > most_nested)
      return "more than " + std::to_string(most_nested) + " schemas inside each other";
    if (++seen_ > most_schemas)
      return "more than " + std::to_string(most_schemas) + " parts, references followed";
    if (const auto* to = json::member(schema, "$ref")) {
      for (const auto& sibling : schema.GetObject())
        if (&sibling.value != to && !is_annotation(json::text(sibling.name)))
          warn(std::string(json::text(sibling.name)) + " beside $ref");
      return follow(*to);
    }
    for (auto m = schema.MemberBegin(); m != schema.MemberEnd(); ++m)
      if (auto why = look_at(json::text(m->name), m->value))
        return why;
    return std::nullopt;
  }

  /// What stands beside a reference does not count (draft 4).
  reason follow(const value& to) {
    if (!to.IsString() || !json::text(to).starts_with('#'))
      return "$ref: only references inside the schema are supported";
    const auto* found = schema_at(root_, json::text(to));
    if (!found)
      return "$ref: there is no " + json::quoted(json::text(to));
    add({"$ref", json::text(to), found});
    return std::nullopt;
  }

  void warn(const std::string& what) {
    constexpr std::size_t most_warnings = 100;
    msg::work_meter::spend();
    if (warnings.size() < most_warnings)
      warnings.push_back("Schema: " + located(what + " is not supported and has no effect"));
  }

  void add(part inner) {
    msg::work_meter::spend();
    open_.back().parts.push_back(inner);
  }

  void add_all(std::string_view keyword, const value& list) {
    for (const auto& one : list.GetArray())
      add({keyword, {}, &one});
  }

  reason look_at(std::string_view keyword, const value& v) {
    if (keyword == "type")
      return type_defect(v);
    if (keyword == "format" && !matches_format(json::text(v), "").has_value())
      warn("format " + std::string(json::text(v)));
    if (const auto operand = check_operand(keyword, v))
      return operand->valid ? reason()
                            : reason(std::string(keyword) + ": must be " + std::string(operand->expected));
    if (one_of(keyword, {"prefixItems", "minContains", "maxContains", "dependentRequired", "dependentSchemas",
                         "unevaluatedItems", "unevaluatedProperties", "$dynamicRef", "$recursiveRef"}))
      return std::string(keyword) + ": unsupported keyword; use those of JSON Schema draft 7";
    if (keyword == "pattern") {
      auto why = v.IsString() ? pattern_defect(json::text(v)) : reason("must be a string");
      return why ? "pattern: " + *why : why;
    }
    if (one_of(keyword, {"properties", "definitions", "$defs", "patternProperties", "dependencies"}))
      return look_at_map(keyword, v);
    if (one_of(keyword, {"allOf", "anyOf", "oneOf"})) {
      if (!v.IsArray() || v.Empty())
        return std::string(keyword) + ": must be a list of schemas";
      add_all(keyword, v);
    } else if (keyword == "items" && v.IsArray()) {
      add_all(keyword, v);
    } else if (one_of(keyword, {"not", "items", "additionalItems", "additionalProperties", "contains",
                                "propertyNames", "if", "then", "else"})) {
      add({keyword, {}, &v});
    } else if (keyword != "const" && !is_annotation(keyword)) {
      warn("keyword " + std::string(keyword));
    }
    return std::nullopt;
  }

  reason look_at_map(std::string_view keyword, const value& map) {
    if (!map.IsObject())
      return std::string(keyword) + ": must be an object";
    for (auto m = map.MemberBegin(); m != map.MemberEnd(); ++m) {
      const auto name = json::text(m->name);
      if (keyword == "patternProperties")
        if (auto why = pattern_defect(name))
          return "patternProperties." + std::string(name) + ": " + *why;
      if (keyword != "dependencies" || !is_name_list(m->value))
        add({keyword, name, &m->value});
    }
    return std::nullopt;
  }

  const value& root_;
  std::vector<opened> open_;
  std::uint64_t seen_ = 0;
};

} // namespace

const value* schema_at(const value& root, std::string_view to) {
  const rapidjson::Pointer path(to.data(), to.size());
  if (!path.IsValid())
    return nullptr;
  const value* at = &root;
  for (std::size_t i = 0; at && i < path.GetTokenCount(); ++i) {
    const auto& token = path.GetTokens()[i];
    if (at->IsArray())
      at = token.index < at->Size() ? &(*at)[token.index] : nullptr;
    else
      at = json::member(*at, {token.name, token.length});
  }
  return at;
}

std::optional<std::string> schema_defect(const value& schema) {
  if (schema.IsNull())
    return std::nullopt;
  if (auto why = inspection(schema).run())
    return why;
  if (const auto* fallback = json::member(schema, "default"))
    return schema_violation(schema, *fallback);
  return std::nullopt;
}

std::vector<std::string> schema_warnings(const value& schema) {
  inspection walk(schema);
  if (auto why = walk.run(); why && !schema.IsNull())
    walk.warnings.push_back("Schema: " + *why);
  return std::move(walk.warnings);
}

} // namespace holdfast::api
