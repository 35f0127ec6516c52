#include "net/tls/pem.hpp"

#include "crypto/openssl_text.hpp"
#include "net/tls/tls_context.hpp"
#include "util/text_input.hpp"
#include "util/values.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <sstream>

namespace holdfast::net {

namespace {

/// The buffer is wiped when it is freed.
std::shared_ptr<BIO> memory_bio(std::string_view text = {}) {
  std::shared_ptr<BIO> bio(BIO_new(BIO_s_secmem()), BIO_free);
  if (!bio || (!text.empty() && BIO_write(bio.get(), text.data(), static_cast<int>(text.size())) <= 0))
    throw std::bad_alloc();
  BIO_set_mem_eof_return(bio.get(), 0);
  return bio;
}

std::string bio_text(BIO* bio) {
  char* data = nullptr;
  const auto size = BIO_get_mem_data(bio, &data);
  return {data, static_cast<std::size_t>(size)};
}

} // namespace

int refuse_passphrase(char*, int, int, void*) {
  return -1;
}

std::string normalize_pem(std::string_view bytes, const std::string& source) {
  if (util::trim(bytes).empty())
    throw tls_error(source + " is empty");
  if (bytes.starts_with("\x30\x82") || bytes.starts_with("\x30\x81"))
    throw tls_error(source + " is DER or PKCS#12: convert it to PEM with openssl");
  try {
    std::istringstream lines(util::decode_text(bytes, source));
    std::string out;
    // Each line is decoded again because concatenated files have byte order marks in the middle.
    for (std::string line; std::getline(lines, line);)
      out.append(util::trim(util::decode_text(line, source))).push_back('\n');
    return out;
  } catch (const util::input_error& error) {
    throw tls_error(error.what());
  }
}

std::vector<std::shared_ptr<X509>> read_pem_certificates(std::string_view bytes, const std::string& source,
                                                         corrupt_tail tail) {
  const auto bio = memory_bio(normalize_pem(bytes, source));
  std::vector<std::shared_ptr<X509>> out;
  ERR_clear_error();
  while (X509* next = PEM_read_bio_X509_AUX(bio.get(), nullptr, refuse_passphrase, nullptr))
    out.emplace_back(next, X509_free);
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE &&
      (out.empty() || tail == corrupt_tail::refuse))
    throw tls_error(source + " is not usable PEM: certificate " + std::to_string(out.size() + 1) +
                    " is corrupt: " + openssl_error());
  ERR_clear_error();
  if (out.empty())
    throw tls_error(source + " is not usable PEM: it has no BEGIN CERTIFICATE line");
  return out;
}

std::shared_ptr<EVP_PKEY> read_pem_key(std::string_view bytes, const std::string& source) {
  const pem_pair text("", normalize_pem(bytes, source));
  if (auto* key = PEM_read_bio_PrivateKey(memory_bio(text.key).get(), nullptr, refuse_passphrase, nullptr))
    return {key, EVP_PKEY_free};
  const auto cause = openssl_error();
  if (text.key.find("ENCRYPTED") != std::string::npos)
    throw tls_error(source + " is encrypted: remove the passphrase with `openssl pkey -in KEY -out NEW`");
  const bool present = text.key.find("PRIVATE KEY-----") != std::string::npos;
  throw tls_error(source + " is not usable PEM: " + (present ? cause : "it has no BEGIN PRIVATE KEY line"));
}

std::string certificates_only(std::string_view bytes, const std::string& source, corrupt_tail tail) {
  const auto out = memory_bio();
  for (const auto& one : read_pem_certificates(bytes, source, tail))
    if (PEM_write_bio_X509(out.get(), one.get()) != 1)
      throw tls_error(source + " cannot be written as PEM: " + openssl_error());
  return bio_text(out.get());
}

std::string validity_defect(std::string_view pem) {
  const auto chain = read_pem_certificates(pem, "the certificate");
  const auto* start = X509_get0_notBefore(chain.front().get());
  const auto* end = X509_get0_notAfter(chain.front().get());
  const bool expired = X509_cmp_current_time(end) < 0;
  constexpr std::time_t clock_tolerance_s = 300;
  auto soon = std::time(nullptr) + clock_tolerance_s;
  if (!expired && X509_cmp_time(start, &soon) <= 0)
    return {};
  const auto out =
      memory_bio(expired ? "the certificate expired at " : "the certificate is not valid before ");
  ASN1_TIME_print_ex(out.get(), expired ? end : start, ASN1_DTFLGS_ISO8601);
  return bio_text(out.get());
}

} // namespace holdfast::net
