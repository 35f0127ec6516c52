#include "crypto/digest.hpp"
#include "util/hex.hpp"

#include <doctest/doctest.h>

namespace holdfast::net {

TEST_CASE("FIPS 180-4 SHA-256 of three letters") {
  CHECK(sha256_hex("abc") == "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST_CASE("RFC 4231 HMAC-SHA-256, also from a key that is used again") {
  hmac_key key("Jefe");
  for (int i = 0; i < 2; ++i)
    CHECK(msg::to_hex(as_text(key.sign("what do ya want for nothing?"))) ==
          "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
}

TEST_CASE("secrets are the same when all their bytes are") {
  CHECK(same_secret("secret", "secret"));
  CHECK(same_secret("", ""));
  CHECK_FALSE(same_secret("secret", "secreT"));
  CHECK_FALSE(same_secret("secret", "secre"));
}

} // namespace holdfast::net
