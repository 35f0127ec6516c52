// docs/openapi.yaml names every route of the server and no other, and the fields of the main kinds.
#include "tests/unit/api/system_world.hpp"

#include "actors/api/system/openapi_text.hpp"
#include "objects/kinds.hpp"

#include <algorithm>
#include <set>

using namespace holdfast;
using namespace holdfast::api;
using namespace holdfast::api::system_test;

namespace {

/// "get profiles/{}" for "profiles/{key*}": names of parameters are nobody's business.
std::string shape(std::string_view pattern) {
  std::string out;
  for (std::size_t at = 0; at < pattern.size(); ++at) {
    if (pattern[at] == '{') {
      at = pattern.find('}', at);
      out += "{}";
    } else {
      out += pattern[at];
    }
  }
  return out;
}

std::string_view word(net::http_method method) {
  switch (method) {
  case net::http_method::get:
    return "get";
  case net::http_method::head:
    return "head";
  case net::http_method::post:
    return "post";
  case net::http_method::put:
    return "put";
  case net::http_method::patch:
    return "patch";
  case net::http_method::del:
    return "delete";
  default:
    return "?";
  }
}

/// The same path with its first segment left open, when that is a kind of object.
std::string any_prefix(const std::string& path) {
  const auto end = std::min(path.find('/'), path.size());
  const auto* desc = find_kind(path.substr(0, end));
  return desc != nullptr && desc->generic ? "{}" + path.substr(end) : path;
}

/// The OpenAPI type of a field, with that of its elements: "array of string".
std::string type_of(const field& one) {
  switch (one.kind) {
  case field_kind::boolean:
    return "boolean";
  case field_kind::integer:
    return "integer";
  case field_kind::any:
    return "";
  case field_kind::text_list:
    return "array of string";
  case field_kind::record_list:
    return "array of object";
  case field_kind::text_map:
    return "object of string";
  case field_kind::record_map:
    return "object of object";
  case field_kind::any_map:
  case field_kind::record:
    return "object";
  default:
    return "string";
  }
}

const json::value& resolved(const json::value& schemas, const json::value& schema) {
  const auto reference = json::text_at(schema, "$ref");
  const auto* target = json::member(schemas, reference.substr(reference.rfind('/') + 1));
  return target != nullptr ? *target : schema;
}

void check_fields(const json::value& schemas, const json::value& schema, std::span<const field> fields) {
  const auto& properties = schema["properties"];
  CHECK(properties.MemberCount() == fields.size());
  for (const auto& one : fields) {
    INFO("the field " << one.name);
    const auto* property = json::member(properties, one.name);
    REQUIRE(property != nullptr);
    const auto* described = &resolved(schemas, *property);
    auto type = json::string_at(*described, "type");
    if (const auto* element = json::object_at(*described, type == "array" ? "items" : "additionalProperties")) {
      described = &resolved(schemas, *element);
      type += " of " + json::string_at(*described, "type");
    }
    CHECK(type == type_of(one));
    if (!one.nested.empty())
      check_fields(schemas, *described, one.nested);
  }
}

} // namespace

TEST_CASE("docs/openapi.yaml has the fields of each kind that has a path of its own") {
  const auto document = json::parse(openapi_json());
  REQUIRE(document);
  const auto& schemas = (*document)["components"]["schemas"];
  std::size_t checked = 0;
  for (const auto& desc : all_kinds()) {
    if (json::member((*document)["paths"], "/api/v3/" + std::string(desc.name)) == nullptr)
      continue;
    INFO("the schema " << desc.singular);
    const auto* schema = json::member(schemas, desc.singular);
    REQUIRE(schema != nullptr);
    std::vector<field> fields{{"Meta", field_kind::text_map},    {"Validated", field_kind::boolean},
                              {"Available", field_kind::boolean}, {"Errors", field_kind::text_list},
                              {"ReadOnly", field_kind::boolean},  {"Endpoint"},
                              {"Bundle"}};
    if (desc.has(partialed))
      fields.push_back({"Partial", field_kind::boolean});
    fields.insert(fields.end(), desc.fields.begin(), desc.fields.end());
    check_fields(schemas, *schema, fields);
    ++checked;
  }
  CHECK(checked >= 17);
}

TEST_CASE("docs/openapi.yaml holds every route of the server and nothing else") {
  const auto document = json::parse(openapi_json());
  REQUIRE(document);
  const std::string base = "/api/v3/";
  std::set<std::string> told;
  for (const auto& path : (*document)["paths"].GetObject()) {
    std::string name = path.name.GetString();
    if (name.starts_with(base))
      name.erase(0, base.size());
    for (const auto& method : path.value.GetObject()) {
      const std::string verb = method.name.GetString();
      if (verb == "parameters" || verb == "summary" || verb == "head") // HEAD is every GET without its body
        continue;
      INFO(verb << ' ' << name);
      CHECK(method.value.HasMember("summary"));
      CHECK(method.value.HasMember("responses"));
      CHECK(told.insert(verb + ' ' + shape(name)).second);
    }
  }
  system_world world;
  std::set<std::string> known;
  for (const auto* route : world.instance->routes().table()) {
    const auto path = shape(route->pattern);
    const auto verb = std::string(word(route->method)) + ' ';
    INFO("the route " << verb << path);
    const bool own = told.contains(verb + path);
    INFO("add it to docs/openapi.yaml, and run tests/check/openapi.py");
    CHECK((own || told.contains(verb + any_prefix(path))));
    known.insert(verb + (own ? path : any_prefix(path)));
  }
  for (const auto& one : told) {
    INFO("docs/openapi.yaml tells of " << one);
    CHECK(known.contains(one));
  }
}

TEST_CASE("no two routes have the same method and pattern") {
  system_world world;
  std::set<std::string> seen;
  for (const auto* route : world.instance->routes().table()) {
    INFO(word(route->method) << ' ' << route->pattern);
    CHECK(seen.insert(std::string(word(route->method)) + ' ' + shape(route->pattern)).second);
  }
}
