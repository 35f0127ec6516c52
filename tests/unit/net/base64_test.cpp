#include "util/base64.hpp"

#include <doctest/doctest.h>

namespace holdfast::net {

TEST_CASE("RFC 4648 base64 has one spelling a text") {
  CHECK(from_base64("Zg==") == "f");
  CHECK(from_base64url("Zg") == "f");
  CHECK(from_base64("Zm9vYmE=") == "fooba");
  CHECK(from_base64("Zm9v+/+/") == "foo\xfb\xff\xbf");
  for (const char* bad : {"Zg", "Zg=", "Zh==", "Zm9vZh==", "Zm9vYmF=", "Zg==Zg==", "====", "Zm9\xf6",
                          " Zg==", "Zg==\n", "Z===", "Zg=a"})
    CHECK_FALSE(from_base64(bad).has_value());
  CHECK_FALSE(from_base64url("Zg==").has_value());
  CHECK_FALSE(from_base64url("Z").has_value());
}

} // namespace holdfast::net
