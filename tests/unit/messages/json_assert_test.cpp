// util/json_assert.hpp is not included here: the build must put it before every file.
#include <doctest/doctest.h>
#include <rapidjson/document.h>

#include <stdexcept>

TEST_CASE("a mistake about the shape of JSON is an exception, and ends no process") {
  rapidjson::Document doc;
  REQUIRE_FALSE(doc.Parse(R"({"List":[1],"Text":"x"})").HasParseError());
  CHECK_THROWS_AS(doc["List"][1], std::logic_error);
  CHECK_THROWS_AS(doc["Text"].GetInt(), std::logic_error);
  CHECK_THROWS_AS(doc["Missing"], std::logic_error);
  CHECK(doc["List"][0].GetInt() == 1);
}
