// The certificates that the API's listener presents: this node's own and the cluster's. Like the listener, they outlive
// the actors that replace them. Loop thread only, except make_context().
#pragma once

#include "net/tls/api_certificate.hpp"
#include "net/tls/tls_context.hpp"

namespace holdfast::net {

class served_certificates {
public:
  /// `members`: the context for other members. Throws tls_error, as make_context() does.
  served_certificates(pem_pair own, std::shared_ptr<tls_slot> members, bool tls13_only)
      : own_(std::move(own)), members_(std::move(members)), tls13_only_(tls13_only),
        slot_(std::make_shared<tls_slot>(make_context(own_))) {}

  [[nodiscard]] const std::shared_ptr<tls_slot>& slot() const { return slot_; }
  [[nodiscard]] tls_context_ptr make_context(const pem_pair& pem) const {
    return make_api_context(pem, members_, {}, tls13_only_);
  }
  /// The cluster's if there is one.
  [[nodiscard]] const pem_pair& current() const { return shows_cluster_ ? of_cluster_ : own_; }
  [[nodiscard]] const pem_pair& own() const { return own_; }
  void replace_own(const pem_pair& pem, tls_context_ptr context) {
    own_ = pem;
    slot_->set(std::move(context));
  }
  /// New connections at the front get the cluster's certificate from now on. With an empty pair, or one that
  /// cannot be used here, they get this node's.
  void show_cluster(const pem_pair& pem, const cluster_front& front);
  /// SHA-256 of the certificate that connections to this address of the host get, hex. Throws
  /// identity_error.
  [[nodiscard]] std::string fingerprint_at(std::string_view local_ip) const;
  /// Of this node's own certificate, wherever the cluster's is shown.
  [[nodiscard]] std::string own_fingerprint() const;

private:
  pem_pair own_;
  const std::shared_ptr<tls_slot> members_;
  const bool tls13_only_;
  const std::shared_ptr<tls_slot> slot_;
  pem_pair of_cluster_;
  cluster_front front_;
  bool shows_cluster_ = false; ///< of_cluster_ is usable
};

} // namespace holdfast::net
