#include "net/tls/client_authority.hpp"

#include "net/tls/pem.hpp"
#include "net/tls/tls_context.hpp"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace holdfast::net {

namespace {

/// Empty unless there is exactly one.
std::string sole_common_name(X509* certificate) {
  const auto* subject = X509_get_subject_name(certificate);
  const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (at < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0)
    return {};
  unsigned char* text = nullptr;
  const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
  if (size < 0)
    return {};
  std::string out(reinterpret_cast<const char*>(text), static_cast<std::size_t>(size));
  OPENSSL_free(text);
  return out;
}

} // namespace

client_authority::client_authority(std::string_view pem, const std::string& source)
    : store_(X509_STORE_new(), X509_STORE_free) {
  for (const auto& certificate : read_pem_certificates(pem, source)) {
    if (!store_ || X509_STORE_add_cert(store_.get(), certificate.get()) != 1)
      throw tls_error(source + " has a certificate that cannot be used");
  }
  X509_STORE_set_flags(store_.get(), X509_V_FLAG_PARTIAL_CHAIN); // the file may hold an intermediate CA alone
}

void client_authority::request_certificate(SSL* ssl) {
  SSL_set_verify(ssl, SSL_VERIFY_PEER, [](int /*trusted*/, X509_STORE_CTX* /*chain*/) { return 1; });
  // A resumed session has no chain to verify.
  SSL_set_options(ssl, SSL_OP_NO_TICKET);
  SSL_set_num_tickets(ssl, 0);
  constexpr unsigned char context[] = "client certificate";
  SSL_set_session_id_context(ssl, context, sizeof context);
}

client_certificate client_authority::verify(SSL* ssl) const {
  X509* leaf = SSL_get0_peer_certificate(ssl);
  if (leaf == nullptr)
    return {};
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> chain(X509_STORE_CTX_new(),
                                                                              X509_STORE_CTX_free);
  if (!chain || X509_STORE_CTX_init(chain.get(), store_.get(), leaf, SSL_get_peer_cert_chain(ssl)) != 1 ||
      X509_STORE_CTX_set_purpose(chain.get(), X509_PURPOSE_SSL_CLIENT) != 1)
    return {.error = "it cannot be verified"};
  if (X509_verify_cert(chain.get()) != 1)
    return {.error = X509_verify_cert_error_string(X509_STORE_CTX_get_error(chain.get()))};
  auto name = sole_common_name(leaf);
  if (name.empty())
    return {.error = "its subject must have exactly one common name"};
  return {.name = std::move(name)};
}

} // namespace holdfast::net
