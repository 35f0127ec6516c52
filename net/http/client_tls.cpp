#include "net/http/client_tls.hpp"

#include "crypto/openssl_text.hpp"
#include "net/peer/peer_tls.hpp"
#include "net/tls/pem.hpp"
#include "util/text_input.hpp"

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ssl/context.hpp>
#include <openssl/ssl.h>

namespace holdfast::net {

namespace ssl = boost::asio::ssl;

namespace {

std::string plain_hex(std::string_view text) {
  std::string out;
  for (const char c : text)
    if (c != ':' && c != ' ')
      out.push_back(c >= 'A' && c <= 'F' ? static_cast<char>(c - 'A' + 'a') : c);
  return out;
}

/// Each certificate in the file is a trust anchor, also an intermediate one.
void trust_ca_file(SSL_CTX* context, const std::string& path) {
  constexpr std::size_t largest_bundle = std::size_t{16} << 20;
  auto* store = SSL_CTX_get_cert_store(context);
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  try {
    for (const auto& authority : read_pem_certificates(util::read_file(path, largest_bundle), "the file"))
      if (X509_STORE_add_cert(store, authority.get()) != 1)
        throw tls_error(openssl_error());
  } catch (const std::runtime_error& error) {
    throw tls_error("no CA certificates can be read from " + path + ": " + error.what());
  }
}

} // namespace

tls_context_ptr make_client_context(const http_client_options& options) {
  auto context = std::make_shared<ssl::context>(ssl::context::tls_client);
  SSL_CTX* raw = context->native_handle();
  const bool cluster = options.verify == verify_mode::cluster_roots;
  SSL_CTX_set_min_proto_version(raw, cluster ? TLS1_3_VERSION : TLS1_2_VERSION);
  SSL_CTX_set_mode(raw, SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_session_cache_mode(raw, SSL_SESS_CACHE_OFF);
  if (options.own && (SSL_CTX_use_certificate(raw, options.own->cert.handle()) != 1 ||
                      SSL_CTX_use_PrivateKey(raw, options.own->key.handle()) != 1))
    throw tls_error("the client's certificate is not usable: " + openssl_error());
  if (cluster)
    believe_roots(raw, options.roots, options.trust, SSL_VERIFY_PEER);
  else
    SSL_CTX_set_verify(raw, SSL_VERIFY_NONE, nullptr);
  if (!options.ca_file.empty())
    trust_ca_file(raw, options.ca_file);
  return context;
}

void prepare_client(SSL* ssl, const http_client_options& options, const http_url& where) {
  const auto& host = where.host;
  boost::system::error_code ec;
  boost::asio::ip::make_address(host, ec);
  const bool literal = !ec;
  const bool cluster = options.verify == verify_mode::cluster_roots;
  if (cluster)
    SSL_set_tlsext_host_name(ssl, cluster_server_name);
  else if (where.own_certificate)
    SSL_set_tlsext_host_name(ssl, node_server_name);
  else if (!literal)
    SSL_set_tlsext_host_name(ssl, host.c_str());
  const bool address_counts = cluster ? where.node.empty() && !options.any_address : !options.ca_file.empty();
  if (!address_counts)
    return;
  if (literal)
    X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host.c_str());
  else
    X509_VERIFY_PARAM_set1_host(SSL_get0_param(ssl), host.c_str(), host.size());
}

std::string judge_server(SSL* ssl, const http_client_options& options, const http_url& where,
                         std::string& fingerprint) {
  const std::shared_ptr<X509> shown(SSL_get1_peer_certificate(ssl), X509_free);
  if (!shown)
    return "the server presented no certificate";
  try {
    const auto info = certificate::adopt(shown).info();
    fingerprint = info.fingerprint;
    if (options.verify == verify_mode::cluster_roots && !where.node.empty() && info.node_id != where.node)
      return "the server is node " + info.node_id + ", not " + where.node;
    if (options.verify == verify_mode::cluster_roots) {
      if (auto objection = judge_member(ssl, info); !objection.empty())
        return objection;
    }
  } catch (const identity_error& error) {
    return error.what();
  }
  if (options.verify == verify_mode::judged) {
    const auto verdict = SSL_get_verify_result(ssl);
    return options.judge({fingerprint, verdict == X509_V_OK ? "" : X509_verify_cert_error_string(verdict)});
  }
  if (options.verify == verify_mode::fingerprint && fingerprint != plain_hex(options.fingerprint))
    return "the server's certificate fingerprint (" + fingerprint + ") is not the expected one";
  return {};
}

} // namespace holdfast::net
