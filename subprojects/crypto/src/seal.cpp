#include "crypto/seal.hpp"

#include "crypto/identity.hpp"
#include "crypto/openssl_text.hpp"
#include "util/base64.hpp"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/params.h>
#include <openssl/rand.h>

#include <array>
#include <memory>

namespace holdfast::net {

namespace {

constexpr std::size_t seal_key_size = 32;
constexpr std::size_t nonce_size = 12;
constexpr std::size_t tag_size = 16;
constexpr std::string_view wrap_purpose = "holdfast seal 1"; ///< also the place of a wrapped key
constexpr std::size_t longest_sealed = std::size_t{1} << 20;

using cipher_context = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

[[noreturn]] void seal_failed(const char* what) {
  throw identity_error(std::string(what) + ": " + openssl_error());
}

unsigned char* bytes(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}
const unsigned char* bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

secret_bytes derive(const private_key& root) {
  const auto raw = root.raw();
  const std::unique_ptr<EVP_KDF, decltype(&EVP_KDF_free)> kdf(EVP_KDF_fetch(nullptr, "HKDF", nullptr),
                                                              EVP_KDF_free);
  const std::unique_ptr<EVP_KDF_CTX, decltype(&EVP_KDF_CTX_free)> context(EVP_KDF_CTX_new(kdf.get()),
                                                                          EVP_KDF_CTX_free);
  std::string digest = "SHA256";
  std::string purpose(wrap_purpose);
  std::array<std::uint8_t, seal_key_size> out{};
  const std::array<OSSL_PARAM, 4> parameters{
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest.data(), 0),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, const_cast<std::uint8_t*>(raw.view().data()),
                                        seal_key_size), // the seed: the public half is no secret
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, purpose.data(), purpose.size()),
      OSSL_PARAM_construct_end()};
  if (!context || EVP_KDF_derive(context.get(), out.data(), out.size(), parameters.data()) != 1)
    seal_failed("cannot derive a key");
  secret_bytes result(out);
  OPENSSL_cleanse(out.data(), out.size());
  return result;
}

std::string encrypt(const secret_bytes& key, std::string_view secret, std::string_view place) {
  std::string out(nonce_size + secret.size() + tag_size, '\0');
  if (RAND_bytes(bytes(out), nonce_size) != 1)
    seal_failed("no random numbers");
  const cipher_context context(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  int size = 0;
  const bool done =
      context &&
      EVP_EncryptInit_ex2(context.get(), EVP_aes_256_gcm(), key.view().data(), bytes(out), nullptr) == 1 &&
      EVP_EncryptUpdate(context.get(), nullptr, &size, bytes(place), static_cast<int>(place.size())) == 1 &&
      EVP_EncryptUpdate(context.get(), bytes(out) + nonce_size, &size, bytes(secret),
                        static_cast<int>(secret.size())) == 1 &&
      EVP_EncryptFinal_ex(context.get(), bytes(out) + nonce_size + size, &size) == 1 &&
      EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_GET_TAG, tag_size,
                          bytes(out) + nonce_size + secret.size()) == 1;
  if (!done)
    seal_failed("cannot seal a secret");
  return to_base64(out);
}

std::optional<std::string> decrypt(const secret_bytes& key, std::string_view sealed, std::string_view place) {
  auto raw = sealed.size() > longest_sealed ? std::nullopt : from_base64(sealed);
  if (!raw || raw->size() < nonce_size + tag_size)
    return std::nullopt;
  const auto length = raw->size() - nonce_size - tag_size;
  std::string out(length, '\0');
  const cipher_context context(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  int size = 0;
  const bool fits =
      context &&
      EVP_DecryptInit_ex2(context.get(), EVP_aes_256_gcm(), key.view().data(), bytes(*raw), nullptr) == 1 &&
      EVP_DecryptUpdate(context.get(), nullptr, &size, bytes(place), static_cast<int>(place.size())) == 1 &&
      EVP_DecryptUpdate(context.get(), bytes(out), &size, bytes(*raw) + nonce_size,
                        static_cast<int>(length)) == 1 &&
      EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_SET_TAG, tag_size,
                          bytes(*raw) + nonce_size + length) == 1 &&
      EVP_DecryptFinal_ex(context.get(), bytes(out) + size, &size) == 1;
  static_cast<void>(openssl_error());
  return fits ? std::optional(std::move(out)) : std::nullopt;
}

std::string_view text_of(const secret_bytes& secret) {
  return {reinterpret_cast<const char*>(secret.view().data()), secret.view().size()};
}

} // namespace

seal_key seal_key::make() {
  std::array<std::uint8_t, seal_key_size> fresh{};
  if (RAND_bytes(fresh.data(), fresh.size()) != 1)
    seal_failed("no random numbers");
  seal_key out{secret_bytes(fresh)};
  OPENSSL_cleanse(fresh.data(), fresh.size());
  return out;
}

std::optional<seal_key> seal_key::unwrap(std::string_view wrapped, const private_key& root) {
  auto raw = decrypt(derive(root), wrapped, wrap_purpose);
  if (!raw || raw->size() != seal_key_size)
    return std::nullopt;
  seal_key out{secret_bytes({reinterpret_cast<const std::uint8_t*>(raw->data()), raw->size()})};
  OPENSSL_cleanse(raw->data(), raw->size());
  return out;
}

std::string seal_key::wrap(const private_key& root) const {
  return encrypt(derive(root), text_of(bytes_), wrap_purpose);
}

std::string seal_key::seal(std::string_view secret, std::string_view place) const {
  return encrypt(bytes_, secret, place);
}

std::optional<std::string> seal_key::open(std::string_view sealed, std::string_view place) const {
  return decrypt(bytes_, sealed, place);
}

} // namespace holdfast::net
