#include "tools/agent/server_trust.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <array>
#include <memory>
#include <stdexcept>

namespace holdfast::agent {
namespace {

using certificate_store = std::unique_ptr<X509_STORE, decltype(&X509_STORE_free)>;

/// Null if the file has no certificate.
certificate_store store_with(const std::string& ca_file) {
  certificate_store store(X509_STORE_new(), X509_STORE_free);
  X509_STORE_set_flags(store.get(), X509_V_FLAG_PARTIAL_CHAIN);
  if (X509_STORE_load_file(store.get(), ca_file.c_str()) != 1)
    store.reset();
  ERR_clear_error();
  return store;
}

bool is_api_ca(const X509* certificate) {
  std::array<char, 128> name{};
  X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name.data(), name.size());
  return std::string_view(name.data()).starts_with("Holdfast API CA ");
}

} // namespace

void server_trust::check() const {
  if (ca_file.empty())
    throw std::runtime_error(
        "the agent needs the cluster's certificate: run `holdfast system certs export` on a "
        "member, and pass that file as --ca or RS_CA");
  if (!store_with(ca_file))
    throw std::runtime_error("--ca " + ca_file +
                             " is missing or has no PEM certificate in UTF-8: write the " +
                             "output of `holdfast system certs export` there");
}

std::string server_trust::objection(SSL* connection, const std::string& host) const {
  const auto store = store_with(ca_file);
  if (!store)
    return ca_file + " cannot be read";
  auto* leaf = SSL_get0_peer_certificate(connection);
  auto* presented = SSL_get_peer_cert_chain(connection);
  if (leaf == nullptr)
    return "it presented no certificate";
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                              X509_STORE_CTX_free);
  if (X509_STORE_CTX_init(check.get(), store.get(), leaf, presented) != 1 ||
      X509_STORE_CTX_set_purpose(check.get(), X509_PURPOSE_SSL_SERVER) != 1 ||
      X509_verify_cert(check.get()) != 1)
    return X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get()));
  // An API CA issues only to its own members, whose node certificates lack the virtual IP. Only the anchor's name counts,
  // because another CA could give that name to an intermediate one.
  const auto* anchor =
      sk_X509_value(X509_STORE_CTX_get0_chain(check.get()), X509_STORE_CTX_get_num_untrusted(check.get()));
  if ((anchor != nullptr && is_api_ca(anchor)) || X509_check_ip_asc(leaf, host.c_str(), 0) == 1 ||
      X509_check_host(leaf, host.c_str(), host.size(), 0, nullptr) == 1)
    return {};
  return "its certificate does not name " + host;
}

} // namespace holdfast::agent
