#include "net/tls/served_certificates.hpp"

#include "crypto/identity.hpp"
#include "net/tls/signature.hpp"
#include "util/error_table.hpp"
#include "util/log_line.hpp"

namespace holdfast::net {

void served_certificates::show_cluster(const pem_pair& pem, const cluster_front& front) {
  if (pem.cert == of_cluster_.cert && pem.key == of_cluster_.key && front == front_)
    return;
  of_cluster_ = pem;
  front_ = front;
  msg::resolve_error("cluster_certificate_unusable");
  tls_context_ptr context;
  try {
    if (!pem.cert.empty())
      context = make_api_context(pem, members_, slot_, tls13_only_);
  } catch (const tls_error& error) {
    msg::log_line("cluster_certificate_unusable")
        .with("reason", error.what())
        .with("advice", "this node presents its own certificate instead; install another cluster certificate")
        .raise();
  }
  shows_cluster_ = context != nullptr;
  slot_->set_cluster(front, std::move(context));
}

std::string served_certificates::own_fingerprint() const {
  return pem_fingerprint(own_.cert);
}

std::string served_certificates::fingerprint_at(std::string_view local_ip) const {
  const bool cluster = shows_cluster_ && choose_identity(local_ip, {}, front_) == api_identity::of_cluster;
  return pem_fingerprint(cluster ? of_cluster_.cert : own_.cert);
}

} // namespace holdfast::net
