// Bytes and UUIDs as hexadecimal text.
#include "util/hex.hpp"
#include "util/uuid.hpp"

#include <doctest/doctest.h>

using namespace holdfast::msg;

TEST_CASE("bytes are written in lower-case digits and read in either case") {
  const std::string bytes("\x00\x7f\xab\xff", 4);
  CHECK(to_hex(bytes) == "007fabff");
  CHECK(from_hex("007fabff") == bytes);
  CHECK(from_hex("007FABFF") == bytes);
  CHECK(from_hex("") == "");
  for (const char* bad : {"0", "0g", " 00", "0x", "00-0"})
    CHECK_FALSE(from_hex(bad).has_value());
}

TEST_CASE("a UUID is 8-4-4-4-12 digits, and nothing else is one") {
  const std::string text = "550e8400-e29b-41d4-a716-446655440000";
  const auto bytes = parse_uuid(text);
  REQUIRE(bytes);
  CHECK(bytes->front() == 0x55);
  CHECK((*bytes)[15] == 0);
  CHECK(uuid_text(*bytes) == text);
  CHECK(is_uuid("550E8400-E29B-41D4-A716-446655440000"));
  for (const char* bad : {"", "550e8400e29b41d4a716446655440000", "550e8400-e29b-41d4-a716-44665544000",
                          "550e8400-e29b-41d4-a716-4466554400000", "550e8400-e29b-41d4-a716-44665544000g",
                          "550e8400e-29b-41d4-a716-446655440000", "550e8400-e29b-41d4-a7164-46655440000"})
    CHECK_FALSE(is_uuid(bad));
}
