#include "net/tls/tls_context.hpp"

#include "crypto/openssl_text.hpp"
#include "net/tls/pem.hpp"

#include <boost/asio/ssl/context.hpp>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <string_view>
#include <utility>

namespace holdfast::net {

namespace ssl = boost::asio::ssl;

pem_pair::pem_pair(std::string cert_pem, std::string key_pem)
    : cert(std::move(cert_pem)), key(std::move(key_pem)) {}

pem_pair::~pem_pair() {
  OPENSSL_cleanse(key.data(), key.size());
}

namespace {

/// The slot of a connection that is not null if it may speak HTTP/2.
int http2_index() {
  static const int index = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return index;
}

/// A client that offers none of our protocols may go on without ALPN (RFC 7301 §3.2
/// would end the connection, but the existing client falls back by itself).
int select_protocol(SSL* ssl, const unsigned char** out, unsigned char* out_size, const unsigned char* in,
                    unsigned in_size, void*) {
  static constexpr unsigned char ours[] = {2, 'h', '2', 8, 'h', 't', 't', 'p', '/', '1', '.', '1'};
  const unsigned skipped = SSL_get_ex_data(ssl, http2_index()) == nullptr ? 3 : 0;
  unsigned char* picked = nullptr;
  if (SSL_select_next_proto(&picked, out_size, ours + skipped, unsigned{sizeof ours} - skipped, in, in_size) !=
      OPENSSL_NPN_NEGOTIATED)
    return SSL_TLSEXT_ERR_NOACK;
  *out = picked;
  return SSL_TLSEXT_ERR_OK;
}

void use_pem(SSL_CTX* context, const pem_pair& pem) {
  const auto chain = read_pem_certificates(pem.cert, "the certificate", corrupt_tail::ignore);
  if (SSL_CTX_use_certificate(context, chain.front().get()) != 1)
    throw tls_error("the certificate is not usable: " + openssl_error());
  for (std::size_t at = 1; at < chain.size(); ++at)
    if (SSL_CTX_add1_chain_cert(context, chain[at].get()) != 1)
      throw tls_error("the certificate chain is not usable: " + openssl_error());
  const auto key = read_pem_key(pem.key, "the private key");
  if (SSL_CTX_use_PrivateKey(context, key.get()) != 1 || SSL_CTX_check_private_key(context) != 1)
    throw tls_error("private key and certificate do not match: " + openssl_error());
}

/// What callers get that ask for it by name.
struct named_slots {
  std::shared_ptr<tls_slot> cluster;
  std::weak_ptr<tls_slot> own; ///< the slot may hold the context that this belongs to
};

void free_slots(void*, void* held, CRYPTO_EX_DATA*, int, long, void*) {
  delete static_cast<named_slots*>(held);
}

/// Where a context keeps these slots; OpenSSL frees them together with the context.
int slot_index() {
  static const int index = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, &free_slots);
  return index;
}

int select_context(SSL* ssl, int*, void*) {
  const char* name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
  const auto asked = asked_identity(name != nullptr ? name : "");
  const auto* slots =
      static_cast<const named_slots*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), slot_index()));
  if (!asked || slots == nullptr)
    return SSL_TLSEXT_ERR_NOACK;
  if (*asked == api_identity::own) { // made like the one it replaces, but for the certificate
    const auto slot = slots->own.lock();
    const auto own = slot ? slot->get() : nullptr;
    if (own)
      SSL_set_SSL_CTX(ssl, own->native_handle());
    return own ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
  }
  const auto cluster = slots->cluster ? slots->cluster->get() : nullptr;
  if (!cluster)
    return SSL_TLSEXT_ERR_ALERT_FATAL;
  // The certificate, the roots and the references move with the context; what SSL_new copied does not.
  SSL_CTX* raw = cluster->native_handle();
  SSL_set_SSL_CTX(ssl, raw);
  SSL_set_verify(ssl, SSL_CTX_get_verify_mode(raw), SSL_CTX_get_verify_callback(raw));
  SSL_set_num_tickets(ssl, 0);
  return SSL_version(ssl) == TLS1_3_VERSION ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

} // namespace

void offer_http2(SSL* ssl) {
  SSL_set_ex_data(ssl, http2_index(), ssl);
}

tls_context_ptr make_api_context(const pem_pair& pem, std::shared_ptr<tls_slot> cluster,
                                 std::weak_ptr<tls_slot> own, bool tls13_only) {
  auto context = std::make_shared<ssl::context>(ssl::context::tls_server);
  SSL_CTX* raw = context->native_handle();
  SSL_CTX_set_min_proto_version(raw, tls13_only ? TLS1_3_VERSION : TLS1_2_VERSION);
  SSL_CTX_set_options(raw, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE);
  // AES-128-GCM moves a sixth more bytes than AES-256-GCM for the same CPU.
  SSL_CTX_set_ciphersuites(raw, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
  SSL_CTX_set_cipher_list(raw, "ECDHE+AESGCM:ECDHE+CHACHA20");
  SSL_CTX_set_num_tickets(raw, 1);
  SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_alpn_select_cb(raw, &select_protocol, nullptr);
  use_pem(raw, pem);
  if (cluster) {
    auto held = std::make_unique<named_slots>(named_slots{std::move(cluster), std::move(own)});
    if (SSL_CTX_set_ex_data(raw, slot_index(), held.get()) == 1)
      static_cast<void>(held.release());
    SSL_CTX_set_tlsext_servername_callback(raw, &select_context);
  }
  return context;
}

} // namespace holdfast::net
