#include "net/tls/signature.hpp"

#include "crypto/certificate_memory.hpp"

#include "crypto/openssl_text.hpp"
#include "net/tls/pem.hpp"

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <memory>

namespace holdfast::net {

namespace {

struct digest_free {
  void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
};
using digest_ptr = std::unique_ptr<EVP_MD_CTX, digest_free>;

const unsigned char* raw(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

/// Leaves nothing in the error queue: a signature that does not fit is no error of this program.
bool holds_under(EVP_PKEY* key, std::string_view text, std::string_view signature) {
  const digest_ptr context(EVP_MD_CTX_new());
  const bool holds =
      context && key != nullptr && EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key) == 1 &&
      EVP_DigestVerify(context.get(), raw(signature), signature.size(), raw(text), text.size()) == 1;
  static_cast<void>(openssl_error());
  return holds;
}

using source_ptr = std::unique_ptr<BIO, void (*)(BIO*)>;

source_ptr read_from(std::string_view pem) {
  return {BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), [](BIO* bio) { BIO_free(bio); }};
}

} // namespace

std::vector<std::uint8_t> sign(const private_key& key, std::string_view text) {
  const digest_ptr context(EVP_MD_CTX_new());
  std::vector<std::uint8_t> out(64);
  std::size_t size = out.size();
  if (!context || EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key.handle()) != 1 ||
      EVP_DigestSign(context.get(), out.data(), &size, raw(text), text.size()) != 1)
    throw identity_error("cannot sign: " + openssl_error());
  out.resize(size);
  return out;
}

bool signature_holds(const certificate& by, std::string_view text,
                     const std::vector<std::uint8_t>& signature) {
  return holds_under(X509_get0_pubkey(by.handle()), text,
                     {reinterpret_cast<const char*>(signature.data()), signature.size()});
}

public_key public_key::from_pem(std::string_view pem) {
  if (pem.find("PRIVATE KEY-----") != std::string_view::npos)
    throw identity_error("it contains a private key, which only the issuer should have");
  const auto source = read_from(pem);
  auto* read = source ? PEM_read_bio_PUBKEY(source.get(), nullptr, refuse_passphrase, nullptr) : nullptr;
  if (read == nullptr)
    throw identity_error("it holds no public key in PEM: " + openssl_error());
  std::shared_ptr<EVP_PKEY> key(read, EVP_PKEY_free);
  if (EVP_PKEY_get_base_id(key.get()) != EVP_PKEY_ED25519)
    throw identity_error("its public key is not an Ed25519 key");
  return public_key(std::move(key));
}

std::optional<public_key> public_key::from_raw(std::string_view bytes) {
  constexpr std::size_t key_size = 32;
  if (bytes.size() != key_size)
    return std::nullopt;
  std::shared_ptr<EVP_PKEY> key(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr,
                                  reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size()),
      EVP_PKEY_free);
  return key ? std::optional(public_key(std::move(key))) : std::nullopt;
}

bool public_key::signed_this(std::string_view text, std::string_view signature) const {
  return holds_under(key_.get(), text, signature);
}

certificate read_certificate(const std::string& pem) {
  const auto source = read_from(pem);
  auto* read = source ? PEM_read_bio_X509(source.get(), nullptr, refuse_passphrase, nullptr) : nullptr;
  if (read == nullptr)
    throw identity_error("not a PEM certificate: " + openssl_error());
  return certificate::adopt(std::shared_ptr<X509>(read, X509_free));
}

std::string pem_fingerprint(const std::string& pem) {
  return read_once(pem, read_certificate).info().fingerprint;
}

} // namespace holdfast::net
