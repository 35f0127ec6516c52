// The cluster's certificate for the API: the same on all members, and shown where clients meet the cluster as a
// whole (net/tls/cluster_front.hpp). The active makes it, an operator may give another one, and every member
// takes it from the store. Loop thread only.
#pragma once

#include "actors/cluster/cluster_part.hpp"

namespace holdfast::cluster {

/// Adds to the transaction that founds a cluster its API CA, which may be that of a backup, and a restored certificate.
void add_founding_certificates(msg::transaction& tx, const msg::object_view& view, const own_certificate& own,
                               bool was_pair);

class cluster_certificate : cluster_part {
public:
  explicit cluster_certificate(const cluster_tools& with) : cluster_part(with) {}

  /// Takes the API CA from the store, for show() and for this node's own certificate.
  void follow_api_ca(const msg::object_view& view);
  /// What this node shows follows these facts. Does nothing while it is not settled whose facts they are.
  void show(const msg::cluster_facts& facts);
  /// Saves what is shown for the next start (certificate_file.hpp).
  boost::asio::awaitable<void> keep();
  /// Whether renew() may have work, which is so only on the active node. `view` may be null.
  [[nodiscard]] bool is_due(const msg::consensus_status& status, const msg::object_view* view) const;
  /// On the active: writes the API CA and the certificate if they are due, and shows what the store has then.
  boost::asio::awaitable<void> renew();
  /// On the active: an operator's certificate takes the place of the present one.
  answer_t replace(msg::set_certificate call);

private:
  /// Null when this node is not active, or cannot read.
  boost::asio::awaitable<msg::view_ptr> read_as_active();
  boost::asio::awaitable<void> generate_api_ca(msg::view_ptr view, msg::api_ca_record ca);
  /// Puts `next` and its fingerprint into the store, unless either record has changed since `view`.
  boost::asio::awaitable<msg::write_result> write(msg::view_ptr view, msg::certificate_record next,
                                                  std::string principal);

  msg::api_ca_record ca_;
  msg::cluster_version followed_;    ///< the records that follow_api_ca() has read last
  msg::ha_state_ptr followed_state_; ///< and the settings then
  msg::cluster_version checked_;     ///< the records in which renew() has last found nothing to do
  std::optional<net::certificate_info> renewable_; ///< their certificate, if the cluster generated it
  msg::certificate_record shown_;
  msg::certificate_record kept_; ///< in this life of the process
};

} // namespace holdfast::cluster
