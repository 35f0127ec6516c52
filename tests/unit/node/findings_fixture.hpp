// Health reports of a cluster of the members a, b and c, for tests of findings.
#pragma once

#include "findings/findings.hpp"
#include "util/json_fields.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace holdfast::findings::fixture {

inline constexpr std::uint64_t now_s = 1'800'000'000;

inline rapidjson::Document parse_json(const std::string& text) {
  rapidjson::Document out;
  REQUIRE_FALSE(out.Parse(text.c_str()).HasParseError());
  return out;
}

/// Decodes `text` over what is there.
void decode_into(auto& into, const std::string& text) {
  holdfast::json::read_value(parse_json(text), into);
}

inline examined_member member(const std::string& id, const std::string& more = "") {
  examined_member out;
  out.id = id;
  out.address = "https://" + id;
  const std::string role = id == "a" ? "leader" : "follower";
  auto health = parse_json(
      R"({"Voters":3,"Term":4,"Leader":"a","Active":"a","Version":"1","LogAnswers":true,"Role":")" + role +
      R"(","CertificateEnds":)" + std::to_string(now_s + 80'000) + R"(,"NewestRootEnds":)" +
      std::to_string(now_s + 7'000'000) + "}");
  const auto change = parse_json(more.empty() ? "{}" : more);
  for (const auto& field : change.GetObject())
    holdfast::json::set_member(health, field.name.GetString(),
                               rapidjson::Value{field.value, health.GetAllocator()}, health.GetAllocator());
  holdfast::json::read_value(health, out.health);
  return out;
}

inline std::vector<examined_member> cluster(const std::string& of_c = "", const std::string& of_a = "") {
  std::vector<examined_member> out;
  out.push_back(member("a", of_a));
  out.push_back(member("b"));
  out.push_back(member("c", of_c));
  return out;
}

/// Severity of the one finding whose text has these words.
inline std::string severity_of(const std::vector<examined_member>& members, const std::string& words) {
  for (const auto& found : examine(members, now_s)) {
    CHECK_FALSE(found.remedy.empty());
    if (found.what.find(words) != std::string::npos) {
      return to_string(found.how);
    }
  }
  return "none";
}

} // namespace holdfast::findings::fixture
