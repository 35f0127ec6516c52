#include "crypto/digest.hpp"

#include "util/hex.hpp"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/params.h>

#include <stdexcept>

namespace holdfast::net {

namespace {

struct hmac_free {
  void operator()(EVP_MAC* p) const { EVP_MAC_free(p); }
  void operator()(EVP_MAC_CTX* p) const { EVP_MAC_CTX_free(p); }
};

struct digest_context_free {
  void operator()(EVP_MD_CTX* p) const { EVP_MD_CTX_free(p); }
};
using digest_context = std::unique_ptr<EVP_MD_CTX, digest_context_free>;

const unsigned char* text_bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

} // namespace

sha256_digest sha256(std::string_view text) {
  sha256_digest out{};
  if (EVP_Digest(text.data(), text.size(), out.data(), nullptr, EVP_sha256(), nullptr) != 1)
    throw std::runtime_error("SHA-256 failed");
  return out;
}

struct running_sha256::state {
  digest_context context{EVP_MD_CTX_new()};
};

running_sha256::running_sha256() : state_(std::make_unique<state>()) {
  if (!state_->context || EVP_DigestInit_ex(state_->context.get(), EVP_sha256(), nullptr) != 1)
    throw std::runtime_error("SHA-256 cannot begin");
}
running_sha256::running_sha256(running_sha256&&) noexcept = default;
running_sha256& running_sha256::operator=(running_sha256&&) noexcept = default;
running_sha256::~running_sha256() = default;

void running_sha256::add(std::string_view piece) {
  if (EVP_DigestUpdate(state_->context.get(), piece.data(), piece.size()) != 1)
    throw std::runtime_error("SHA-256 failed");
}

sha256_digest running_sha256::digest() const {
  sha256_digest out{};
  const digest_context copy(EVP_MD_CTX_new()); // the end of a digest ends its context
  if (!copy || EVP_MD_CTX_copy_ex(copy.get(), state_->context.get()) != 1 ||
      EVP_DigestFinal_ex(copy.get(), out.data(), nullptr) != 1)
    throw std::runtime_error("SHA-256 failed");
  return out;
}

std::string sha256_hex(std::string_view text) {
  return msg::to_hex(sha256(text));
}

std::string sha256_hex(std::span<const std::uint8_t> bytes) {
  return sha256_hex(std::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size()));
}

sha256_digest hmac_sha256(std::string_view key, std::string_view text) {
  return hmac_key(key).sign(text);
}

std::string hmac_sha256_hex(std::string_view key, std::string_view text) {
  return msg::to_hex(hmac_sha256(key, text));
}

struct hmac_key::state {
  std::unique_ptr<EVP_MAC_CTX, hmac_free> context;
};

hmac_key::hmac_key(std::string_view key) : state_(std::make_unique<state>()) {
  static const std::unique_ptr<EVP_MAC, hmac_free> algorithm(EVP_MAC_fetch(nullptr, "HMAC", nullptr));
  state_->context.reset(EVP_MAC_CTX_new(algorithm.get()));
  char digest[] = "SHA256";
  const OSSL_PARAM params[] = {OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
                               OSSL_PARAM_construct_end()};
  if (!state_->context || EVP_MAC_init(state_->context.get(), text_bytes(key), key.size(), params) != 1)
    throw std::runtime_error("HMAC-SHA-256 is not available");
}

hmac_key::hmac_key(hmac_key&&) noexcept = default;
hmac_key& hmac_key::operator=(hmac_key&&) noexcept = default;
hmac_key::~hmac_key() = default;

sha256_digest hmac_key::sign(std::string_view text) {
  sha256_digest out{};
  std::size_t size = 0;
  auto* context = state_->context.get();
  // Without a key, init goes back to the one that stands.
  if (EVP_MAC_init(context, nullptr, 0, nullptr) != 1 ||
      EVP_MAC_update(context, text_bytes(text), text.size()) != 1 ||
      EVP_MAC_final(context, out.data(), &size, out.size()) != 1)
    throw std::runtime_error("HMAC-SHA-256 failed");
  return out;
}

std::string_view as_text(const sha256_digest& digest) {
  return {reinterpret_cast<const char*>(digest.data()), digest.size()};
}

bool same_secret(std::string_view left, std::string_view right) {
  return left.size() == right.size() && CRYPTO_memcmp(left.data(), right.data(), left.size()) == 0;
}

} // namespace holdfast::net
