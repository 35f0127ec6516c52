#include "net/peer/peer_tls.hpp"

#include "crypto/openssl_text.hpp"

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/error.hpp>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include <algorithm>
#include <array>
#include <chrono>

namespace holdfast::net {

namespace ssl = boost::asio::ssl;

namespace {

int note_index() {
  static const int index = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return index;
}

std::string date(std::chrono::system_clock::time_point at) {
  return fmt::format("{:%Y-%m-%d %H:%M:%S} UTC", fmt::gmtime(std::chrono::system_clock::to_time_t(at)));
}

std::string in_words(int error, const certificate_info& shown) {
  const std::string whose =
      "the certificate of " + (shown.subject.empty() ? "an unnamed peer" : shown.subject);
  const auto here = date(std::chrono::system_clock::now());
  switch (error) {
  case X509_V_ERR_CERT_NOT_YET_VALID:
    return whose + " is not valid before " + date(shown.not_before) + " but here it is " + here +
           ": the clocks of the two hosts differ, check NTP";
  case X509_V_ERR_CERT_HAS_EXPIRED:
    return whose + " expired on " + date(shown.not_after) + " and here it is " + here +
           ": it was not renewed, or a clock is wrong";
  case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
  case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
  case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
  case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    return whose + " was signed by '" + shown.issuer + "', which is not among this cluster's roots";
  default:
    return whose + " was refused: " + X509_verify_cert_error_string(error);
  }
}

certificate current_certificate(X509_STORE_CTX* store) {
  X509* cert = X509_STORE_CTX_get_current_cert(store);
  if (cert == nullptr)
    throw identity_error("the peer's certificate cannot be read");
  X509_up_ref(cert);
  return certificate::adopt(std::shared_ptr<X509>(cert, X509_free));
}

/// OpenSSL's word for what judge_dates() says of the certificate that is being looked at.
int date_error(X509_STORE_CTX* store) {
  switch (judge_dates(current_certificate(store).info(), std::chrono::system_clock::now())) {
  case date_verdict::too_early:
    return X509_V_ERR_CERT_NOT_YET_VALID;
  case date_verdict::too_late:
    return X509_V_ERR_CERT_HAS_EXPIRED;
  case date_verdict::holds:
    break;
  }
  return X509_V_OK;
}

/// OpenSSL's SSL_R_ code, or 0 for an error from elsewhere.
int tls_reason(const boost::system::error_code& error) {
  const auto code = static_cast<unsigned long>(error.value());
  const bool from_tls =
      error.category() == boost::asio::error::get_ssl_category() && ERR_GET_LIB(code) == ERR_LIB_SSL;
  return from_tls ? ERR_GET_REASON(code) : 0;
}

/// What a context knows besides its roots.
struct context_trust {
  msg::trust_facts_ptr facts;
  std::shared_ptr<refusal_book> refusals;
  bool any_address = false; ///< as peer_credentials has it
};

int trust_index() {
  constexpr auto free_trust = [](void*, void* trust, CRYPTO_EX_DATA*, int, long, void*) {
    delete static_cast<context_trust*>(trust);
  };
  static const int index = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, free_trust);
  return index;
}

/// Null for a context that believe_roots() never saw.
const context_trust* trust_of(const SSL* ssl) {
  return static_cast<const context_trust*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), trust_index()));
}

void count_refusal(const SSL* ssl, int error) {
  const bool dates = error == X509_V_ERR_CERT_NOT_YET_VALID || error == X509_V_ERR_CERT_HAS_EXPIRED;
  if (const auto* trust = trust_of(ssl); trust != nullptr && trust->refusals)
    trust->refusals->count(dates ? refusal::dates : refusal::unknown_root);
}

/// A plain OpenSSL callback: it belongs to the SSL_CTX and so lives as long as any stream made from it.
int on_verify(int fine, X509_STORE_CTX* store) {
  if (fine == 1 && X509_STORE_CTX_get_error_depth(store) > 0)
    return 1;
  const auto* connection =
      static_cast<const SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto* note = static_cast<verify_note*>(SSL_get_ex_data(connection, note_index()));
  try {
    if (fine == 1) {
      const int error = date_error(store);
      if (error == X509_V_OK)
        return 1;
      X509_STORE_CTX_set_error(store, error);
    }
    count_refusal(connection, X509_STORE_CTX_get_error(store));
    if (note != nullptr && note->why.empty())
      note->why = in_words(X509_STORE_CTX_get_error(store), current_certificate(store).info());
  } catch (const std::exception& error) { // no exception may cross OpenSSL's frames
    if (fine == 1)
      X509_STORE_CTX_set_error(store, X509_V_ERR_UNSPECIFIED);
    if (note != nullptr && note->why.empty())
      note->why = error.what();
  }
  return 0;
}

/// The root that vouched in the handshake.
std::optional<certificate> verified_root(const SSL* ssl) {
  const auto* chain = SSL_get0_verified_chain(ssl);
  X509* root = chain != nullptr ? sk_X509_value(chain, sk_X509_num(chain) - 1) : nullptr;
  if (root == nullptr)
    return std::nullopt;
  X509_up_ref(root);
  return certificate::adopt(std::shared_ptr<X509>(root, X509_free));
}

boost::asio::ip::address plain_address(const std::string& text) {
  boost::system::error_code ec;
  auto address = boost::asio::ip::make_address(text, ec);
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    return boost::asio::ip::make_address_v4(boost::asio::ip::v4_mapped, address.to_v6());
  return address;
}

} // namespace

verify_note::verify_note(SSL* ssl) : ssl_(ssl) {
  SSL_set_ex_data(ssl_, note_index(), this);
}
verify_note::~verify_note() {
  SSL_set_ex_data(ssl_, note_index(), nullptr);
}

void believe_roots(SSL_CTX* context, const std::vector<certificate>& roots, const msg::trust_facts_ptr& trust,
                   int verify, const std::shared_ptr<refusal_book>& refusals) {
  SSL_CTX_set_ex_data(context, trust_index(),
                      new context_trust{trust, refusals, false}); // free_trust() ends it
  X509_STORE* store = SSL_CTX_get_cert_store(context);
  for (const auto& root : roots)
    X509_STORE_add_cert(store, root.handle());
  X509_STORE_set_flags(store, X509_V_FLAG_NO_CHECK_TIME);
  SSL_CTX_set_verify(context, verify, &on_verify);
}

std::string judge_member(SSL* ssl, const certificate_info& shown) {
  const auto* trust = trust_of(ssl);
  if (trust == nullptr || !trust->facts)
    return {};
  const auto root = verified_root(ssl);
  const msg::shown_identity who{shown.node_id, shown.key, root ? root->info().root_number : 0};
  const auto verdict = judge_peer(who, *trust->facts);
  if (verdict == msg::peer_verdict::believed)
    return {};
  auto reason = explain(verdict, who);
  if (trust->refusals)
    trust->refusals->note({verdict == msg::peer_verdict::wrong_key ? refusal::wrong_key : refusal::old_root,
                           who.node_id, who.root_number, reason});
  return reason;
}

tls_context_ptr make_peer_context(const peer_credentials& credentials) {
  const auto& own = credentials.own;
  if (std::ranges::none_of(credentials.roots,
                           [&](const certificate& root) { return own.cert.signed_by(root); }))
    throw identity_error("this node's certificate was signed by none of the cluster's roots");
  auto context = std::make_shared<ssl::context>(ssl::context::tls);
  SSL_CTX* raw = context->native_handle();
  SSL_CTX_set_min_proto_version(raw, TLS1_3_VERSION);
  SSL_CTX_set_ciphersuites(raw, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
  SSL_CTX_set_options(raw, SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION);
  SSL_CTX_set_num_tickets(raw, 0);
  SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(raw, SSL_MODE_NO_AUTO_CHAIN);
  if (SSL_CTX_use_certificate(raw, own.cert.handle()) != 1 ||
      SSL_CTX_use_PrivateKey(raw, own.key.handle()) != 1)
    throw identity_error("this node's certificate and key do not match: " + openssl_error());
  believe_roots(raw, credentials.roots, credentials.trust, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                credentials.refusals);
  static_cast<context_trust*>(SSL_CTX_get_ex_data(raw, trust_index()))->any_address = credentials.any_address;
  return context;
}

std::optional<proven_peer> prove_peer(SSL* ssl, const std::string& remote_ip, std::string& why) {
  const std::shared_ptr<X509> shown(SSL_get1_peer_certificate(ssl), X509_free);
  if (!shown) {
    why = "the peer presented no certificate";
    return std::nullopt;
  }
  proven_peer peer;
  peer.certificate = certificate::adopt(shown).info();
  const auto remote = plain_address(remote_ip);
  // A member with an advertised address cannot know from where others see it connect. Its key still identifies it.
  const auto fits = [&](const std::string& ip) { return ip == "0.0.0.0" || plain_address(ip) == remote; };
  const auto* trust = trust_of(ssl);
  const bool any_address = trust != nullptr && trust->any_address;
  if (!any_address && std::ranges::none_of(peer.certificate.ips, fits)) {
    why = fmt::format("the certificate of {} is for {}, but the link is with {}", peer.certificate.subject,
                      fmt::join(peer.certificate.ips, ", "), remote_ip);
    return std::nullopt;
  }
  if (peer.certificate.node_id.empty()) {
    why = "the certificate of " + peer.certificate.subject + " names no node";
    return std::nullopt;
  }
  peer.objection = judge_member(ssl, peer.certificate);
  if (const auto root = verified_root(ssl))
    peer.root_fingerprint = root->info().fingerprint;
  return peer;
}

bool is_tls_alert(const boost::system::error_code& error) {
  const int alert = tls_reason(error) - SSL_AD_REASON_OFFSET;
  return alert >= 0 && alert <= UINT8_MAX;
}

void count_rejection(const SSL* ssl, const boost::system::error_code& error) {
  const auto* trust = trust_of(ssl);
  if (trust != nullptr && trust->refusals && tls_reason(error) == SSL_R_TLSV1_ALERT_UNKNOWN_CA)
    trust->refusals->count(refusal::own_unknown);
}

std::string explain_handshake(const boost::system::error_code& error, const verify_note& note) {
  if (!note.why.empty())
    return note.why;
  struct translation {
    int reason;
    const char* meaning;
  };
  static constexpr std::array<translation, 6> known{{
      {SSL_R_TLSV1_ALERT_UNKNOWN_CA, "the peer does not trust the root that signed this node's certificate"},
      {SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED,
       "the peer considers this node's certificate expired: check both clocks"},
      {SSL_R_SSLV3_ALERT_BAD_CERTIFICATE,
       "the peer refused this node's certificate (not yet valid there? check both clocks)"},
      {SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED, "the peer asked for a certificate and got none"},
      {SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE, "the peer presented no certificate"},
      {SSL_R_UNSUPPORTED_PROTOCOL, "the peer does not speak TLS 1.3"},
  }};
  for (const auto& [reason, meaning] : known)
    if (tls_reason(error) == reason)
      return std::string(meaning) + " (" + error.message() + ")";
  return "TLS handshake failed: " + error.message();
}

} // namespace holdfast::net
