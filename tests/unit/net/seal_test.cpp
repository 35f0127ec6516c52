// Secrets under the cluster's seal: who can open them, and that nobody moves or changes one unseen.
#include "crypto/identity.hpp"
#include "crypto/seal.hpp"
#include "util/base64.hpp"

#include <doctest/doctest.h>

namespace holdfast::net {

TEST_CASE("whoever has a root key opens the cluster's secrets, and nobody else") {
  const auto root = private_key::generate();
  const auto key = seal_key::make();
  const auto wrapped = key.wrap(root);
  const auto sealed = key.seal("a secret", "_secrets/token");
  CHECK(sealed != key.seal("a secret", "_secrets/token")); // a nonce is never used twice
  const auto again = seal_key::unwrap(wrapped, root);
  REQUIRE(again);
  CHECK(again->open(sealed, "_secrets/token") == "a secret");
  CHECK(!seal_key::unwrap(wrapped, private_key::generate()));
  CHECK(!seal_key::make().open(sealed, "_secrets/token"));
}

TEST_CASE("a sealed secret that was changed, cut or put in another's place does not open") {
  const auto key = seal_key::make();
  const auto sealed = key.seal("a secret", "_secrets/token");
  CHECK(!key.open(sealed, "_secrets/roots"));
  const auto raw = from_base64(sealed).value();
  for (std::size_t at = 0; at < raw.size(); ++at) {
    auto twisted = raw;
    twisted[at] = static_cast<char>(twisted[at] ^ 1);
    CHECK(!key.open(to_base64(twisted), "_secrets/token"));
    CHECK(!key.open(to_base64(raw.substr(0, at)), "_secrets/token"));
  }
  CHECK(!key.open("", "_secrets/token"));
  CHECK(!key.open("no base64!", "_secrets/token"));
  CHECK(key.open(key.seal("", "p"), "p") == "");
}

} // namespace holdfast::net
