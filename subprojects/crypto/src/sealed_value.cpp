#include "crypto/sealed_value.hpp"

#include "crypto/digest.hpp"
#include "crypto/random.hpp"
#include "util/base64.hpp"

#include <sodium.h>

#include <stdexcept>

namespace holdfast::net {
namespace {

const unsigned char* sodium_bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

void start_sodium() {
  static const bool started = sodium_init() >= 0;
  if (!started)
    throw std::runtime_error("libsodium cannot start");
}

} // namespace

std::string sealed_value::json() const {
  return R"({"Key":")" + key + R"(","Nonce":")" + nonce + R"(","Payload":")" + payload + "\"}";
}

std::optional<sealed_value> seal_value(std::string_view public_key, std::string_view text) {
  start_sodium();
  const auto receiver = from_base64(public_key);
  if (!receiver || receiver->size() != crypto_box_PUBLICKEYBYTES)
    return std::nullopt;
  std::string own_public(crypto_box_PUBLICKEYBYTES, '\0');
  std::array<unsigned char, crypto_box_SECRETKEYBYTES> own_private{};
  crypto_box_keypair(reinterpret_cast<unsigned char*>(own_public.data()), own_private.data());
  const auto nonce = random_bytes(crypto_box_NONCEBYTES);
  std::string box(text.size() + crypto_box_MACBYTES, '\0');
  const int failed =
      crypto_box_easy(reinterpret_cast<unsigned char*>(box.data()), sodium_bytes(text), text.size(),
                      sodium_bytes(nonce), sodium_bytes(*receiver), own_private.data());
  sodium_memzero(own_private.data(), own_private.size());
  if (failed != 0)
    return std::nullopt;
  return sealed_value{to_base64(own_public), to_base64(nonce), to_base64(box)};
}

box_keys::box_keys(std::string_view secret, std::string_view name) {
  start_sodium();
  auto seed = hmac_sha256(secret, name);
  crypto_box_seed_keypair(public_.data(), private_.data(), seed.data());
  sodium_memzero(seed.data(), seed.size());
}

box_keys::~box_keys() {
  sodium_memzero(private_.data(), private_.size());
}

std::string box_keys::public_key() const {
  return to_base64({reinterpret_cast<const char*>(public_.data()), public_.size()});
}

std::optional<std::string> box_keys::open(const sealed_value& sealed) const {
  const auto sender = from_base64(sealed.key);
  const auto nonce = from_base64(sealed.nonce);
  const auto box = from_base64(sealed.payload);
  if (!sender || sender->size() != crypto_box_PUBLICKEYBYTES || !nonce ||
      nonce->size() != crypto_box_NONCEBYTES || !box || box->size() < crypto_box_MACBYTES)
    return std::nullopt;
  std::string text(box->size() - crypto_box_MACBYTES, '\0');
  if (crypto_box_open_easy(reinterpret_cast<unsigned char*>(text.data()), sodium_bytes(*box), box->size(),
                           sodium_bytes(*nonce), sodium_bytes(*sender), private_.data()) != 0)
    return std::nullopt;
  return text;
}

} // namespace holdfast::net
