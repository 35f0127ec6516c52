// JSON Schemas of params: what they accept, and that none of them holds or ends the node.
#include "api_world.hpp"
#include "rebar/params/param_schema.hpp"
#include "util/json_value.hpp"
#include "util/limits.hpp"
#include "util/work_meter.hpp"

#include "subprojects/objects/tests/parsed_json.hpp"

#include <doctest/doctest.h>

using namespace holdfast::api;
using holdfast::api::test::parsed;
using namespace std::chrono_literals;

namespace {

constexpr json::limits deep{std::size_t{16} << 20, 128};

std::string defect(std::string_view schema) {
  return schema_defect(parsed(schema, deep)).value_or("");
}
std::string violation(std::string_view schema, std::string_view v) {
  return schema_violation(parsed(schema, deep), parsed(v, deep)).value_or("");
}

/// Each leads back to itself by another keyword.
const std::vector<std::string> endless = {
    R"({"$ref":"#","default":1})",
    R"({"$ref":"#"})",
    R"({"$ref":"#/definitions/a","default":1,"definitions":{"a":{"$ref":"#/definitions/b"},"b":{"$ref":"#/definitions/a"}}})",
    R"({"allOf":[{"$ref":"#"}],"default":1})",
    R"({"anyOf":[{"$ref":"#"},{"$ref":"#"}],"default":1})",
    R"({"oneOf":[{"$ref":"#"}],"default":1})",
    R"({"not":{"$ref":"#"},"default":1})",
    R"({"dependencies":{"a":{"$ref":"#"}},"default":{"a":1}})"};

} // namespace

TEST_CASE("a schema may refer to itself for a part of the value") {
  for (const std::string keywords :
       {R"("items":{"$ref":"#"})", R"("items":[{"$ref":"#"}],"additionalItems":{"$ref":"#"})",
        R"("properties":{"a":{"$ref":"#"}})", R"("patternProperties":{"a":{"$ref":"#"}})",
        R"("additionalProperties":{"$ref":"#"})"}) {
    const auto schema = R"({"maximum":1,)" + keywords + "}";
    CHECK(defect(schema).empty());
    CHECK(violation(schema, "[[2]]").empty() != violation(schema, R"({"a":{"a":2}})").empty());
  }
}

TEST_CASE("a schema whose references lead back to it is refused, and one in the store accepts everything") {
  for (const auto& schema : endless) {
    INFO(schema);
    CHECK(defect(schema).find("may not refer to itself") != std::string::npos);
    for (const std::string v : {"1", "[[[1]]]", R"({"a":{"a":{"a":1}}})"})
      CHECK_NOTHROW(violation(schema, v));
  }
  CHECK(violation(endless[0], "7").empty());
}

TEST_CASE("the API refuses such schemas, and goes on") {
  test::world w;
  for (const auto& schema : endless) {
    const auto refused = w.post("params", R"({"Name":"boom","Schema":)" + schema + "}");
    CHECK(refused.status == 422);
  }
  CHECK(w.get("params/boom").status == 404);
}

TEST_CASE("references to other parts of a schema are followed, those that lead nowhere are refused") {
  const std::string schema = R"({"type":"object","properties":{"port":{"$ref":"#/definitions/port"},)"
                             R"("more":{"type":"array","items":{"$ref":"#/definitions/port"}}},)"
                             R"("definitions":{"port":{"type":"integer","minimum":1,"maximum":65535}}})";
  CHECK(defect(schema).empty());
  CHECK(violation(schema, R"({"port":80,"more":[1,2]})").empty());
  CHECK(violation(schema, R"({"port":0})") == "port: Does not satisfy minimum");
  CHECK(violation(schema, R"({"more":[1,"x"]})") == "more.1: Invalid type. Expected: integer, given: string");
  CHECK(defect(R"({"$ref":"#/definitions/none"})") == R"($ref: there is no "#/definitions/none")");
  CHECK(defect(R"({"properties":{"a":{"type":"wrong"}}})") == R"(properties.a: type: unknown type "wrong")");
}

TEST_CASE("limits schema-depth and schema-size hold at their edge") {
  const auto nested = [](std::size_t schemas) {
    std::string out = "{}";
    for (std::size_t n = 1; n < schemas; ++n)
      out = R"({"not":)" + out + "}";
    return out;
  };
  constexpr auto depth = holdfast::msg::limit("schema-depth");
  CHECK(defect(nested(depth)).empty());
  CHECK(defect(nested(depth + 1)).find("inside each other") != std::string::npos);
  const auto wide = [](std::size_t schemas) {
    std::string out = R"({"allOf":[{})";
    for (std::size_t n = 2; n < schemas; ++n)
      out += ",{}";
    return out + "]}";
  };
  constexpr auto size = holdfast::msg::limit("schema-size");
  CHECK(defect(wide(size)).empty());
  CHECK(defect(wide(size + 1)).find("parts, references followed") != std::string::npos);
}

TEST_CASE(
    "references that double at each step are refused, and end with their budget where they are stored") {
  std::string schema = R"({"$ref":"#/definitions/d0","definitions":{)";
  for (int n = 0; n < 25; ++n) {
    const auto next = R"({"$ref":"#/definitions/d)" + std::to_string(n + 1) + "\"}";
    schema += "\"d" + std::to_string(n) + R"(":{"allOf":[)" + next + "," + next + "]},";
  }
  schema += R"("d25":{}}})";
  CHECK_FALSE(defect(schema).empty());
  const holdfast::msg::work_meter meter(20ms);
  CHECK_THROWS_AS(violation(schema, "1"), holdfast::msg::work_exceeded);
}

TEST_CASE("patterns in schemas: those of Go, bounded, and never costly") {
  const std::string mail = R"({"type":"string","pattern":"^[^@\\s]+@[^@\\s]+\\.\\w{2,10}$"})";
  CHECK(defect(mail).empty());
  CHECK(violation(mail, R"("a@example.com")").empty());
  CHECK(violation(mail, R"("example.com")") == "(root): Does not satisfy pattern");
  for (const std::string pattern : {"((a{1000}){1000}){1000}", "(", "(?=a)", R"((a)\\1)"}) {
    INFO(pattern);
    const auto schema = R"({"pattern":")" + pattern + "\"}";
    CHECK_FALSE(defect(schema).empty());
    CHECK_FALSE(defect(R"({"patternProperties":{")" + pattern + R"(":{}}})").empty());
    CHECK(violation(schema, R"("x")").empty());
  }
  CHECK_FALSE(defect(R"({"pattern":"a{4294967295}","default":"x"})").empty());
  constexpr auto longest = holdfast::msg::limit("pattern-length");
  CHECK(defect(R"({"pattern":")" + std::string(longest, 'a') + "\"}").empty());
  CHECK(defect(R"({"pattern":")" + std::string(longest + 1, 'a') + "\"}").find("longer") !=
        std::string::npos);
  const std::string large = R"({"pattern":"(.{30}){)";
  CHECK(defect(large + "30}\"}").empty());
  CHECK(defect(large + "33}.{300}\"}").find("too large") != std::string::npos);
}

TEST_CASE("draft 4, keyword by keyword") {
  struct row {
    std::string_view schema, good, bad;
  };
  const std::vector<row> rows = {
      {R"({"type":["string","null"]})", "null", "1"},
      {R"({"type":"number"})", "1", "\"1\""},
      {R"({"type":"integer"})", "1", "1.5"},
      {R"({"type":"boolean"})", "true", "0"},
      {R"({"enum":[1,"a",{"b":[2]}]})", R"({"b":[2.0]})", R"({"b":[3]})"},
      {R"({"minimum":2,"exclusiveMinimum":true})", "3", "2"},
      {R"({"maximum":2,"exclusiveMaximum":true})", "1.5", "2"},
      {R"({"minimum":9007199254740993})", "9007199254740993", "9007199254740992"},
      {R"({"multipleOf":0.1})", "0.3", "0.35"},
      {R"({"minLength":2,"maxLength":3})", R"("äöü")", R"("ä")"},
      {R"({"minItems":1,"maxItems":2})", "[1,2]", "[1,2,3]"},
      {R"({"uniqueItems":true})", R"([1,2,"1",{"a":1,"b":2},{"a":2,"b":1}])",
       R"([{"a":1,"b":2},{"b":2.0,"a":1}])"},
      {R"({"items":[{"type":"string"}],"additionalItems":false})", R"(["a"])", R"(["a",1])"},
      {R"({"items":[{}],"additionalItems":{"type":"string"}})", R"([1,"a"])", "[1,1]"},
      {R"({"required":["a"]})", R"({"a":1})", R"({"b":1})"},
      {R"({"minProperties":1,"maxProperties":1})", R"({"a":1})", "{}"},
      {R"({"properties":{"a":{}},"patternProperties":{"^x-":{"type":"string"}},"additionalProperties":false})",
       R"({"a":1,"x-b":"c"})", R"({"x-b":1})"},
      {R"({"properties":{"a":{}},"additionalProperties":false})", R"({"a":1})", R"({"b":1})"},
      {R"({"additionalProperties":{"type":"string"}})", R"({"b":"c"})", R"({"b":1})"},
      {R"({"dependencies":{"a":["b"]}})", R"({"a":1,"b":2})", R"({"a":1})"},
      {R"({"dependencies":{"a":{"required":["b"]}}})", R"({"b":1})", R"({"a":1})"},
      {R"({"allOf":[{"minimum":1},{"maximum":3}]})", "2", "4"},
      {R"({"anyOf":[{"type":"string"},{"minimum":3}]})", "3", "2"},
      {R"({"oneOf":[{"minimum":1},{"minimum":3}]})", "2", "3"},
      {R"({"not":{"type":"string"}})", "1", "\"a\""}};
  for (const auto& [text, good, bad] : rows) {
    const auto& schema = text; // clang 14 lets no closure hold a binding
    INFO(schema);
    CHECK(defect(schema).empty());
    CHECK(violation(schema, good).empty());
    CHECK_FALSE(violation(schema, bad).empty());
  }
}
