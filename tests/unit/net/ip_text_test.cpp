#include "util/ip_text.hpp"

#include <doctest/doctest.h>

namespace holdfast::net {

TEST_CASE("an address is read out of what stands around it") {
  CHECK(without_prefix("10.0.0.5/24") == "10.0.0.5");
  CHECK(without_prefix("fd00::5/64") == "fd00::5");
  CHECK(without_prefix("10.0.0.5") == "10.0.0.5");
  CHECK(without_port("10.0.0.5:8093") == "10.0.0.5");
  CHECK(without_port("[fd00::5]:8093") == "fd00::5");
}

TEST_CASE("RFC 3986 a URL has IPv6 in brackets, and nothing else") {
  CHECK(url_host("fd00::5") == "[fd00::5]");
  CHECK(url_host("10.0.0.5") == "10.0.0.5");
  CHECK(url_host("node.example") == "node.example");
  CHECK(https_url("fd00::5", 8092) == "https://[fd00::5]:8092");
}

} // namespace holdfast::net

TEST_CASE("every spelling of an address has one canonical form") {
  using holdfast::net::canonical_address;
  CHECK(canonical_address("[FD09:0:0:0:0:0:0:2]:08093") == "[fd09::2]:8093");
  CHECK(canonical_address("[::ffff:10.0.0.2]:8093") == "10.0.0.2:8093");
  CHECK(canonical_address("FD09::0050/128") == "fd09::50/128");
  CHECK(canonical_address("https://[FD09::2]:8092") == "https://[fd09::2]:8092");
  CHECK(holdfast::net::unicast_defect("10.0.0.255/31").empty());
  CHECK(holdfast::net::unicast_defect("10.0.0.255/16").empty());
  CHECK_FALSE(holdfast::net::unicast_defect("ff02::1/64").empty());
}
