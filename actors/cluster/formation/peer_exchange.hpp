// How the hosts of --ha-peers query each other before they share a CA: POST system/consensus/form. Loop thread only.
//
// Both directions carry an HMAC-SHA-256 under the shared secret. It covers the fingerprint of the server's certificate, to which
// the client has pinned its connection, so a host in between can neither relay nor read the exchange. The client proves itself
// first: a caller without the secret learns nothing, and gets no material for guessing it offline.
#pragma once

#include "actors/cluster/cluster_part.hpp"

namespace holdfast::cluster {

class peer_exchange : cluster_part {
public:
  explicit peer_exchange(const cluster_tools& with)
      : cluster_part(with), secret_(with.config.formation.secret) {}

  /// Reads the secret's file again, if there is one. Empty, or why there is no secret now.
  boost::asio::awaitable<std::string> load_secret();
  [[nodiscard]] bool has_secret() const { return !secret_.empty(); }
  /// With `join`, the active member also returns a join token.
  boost::asio::awaitable<msg::result<msg::peer_status>> ask(std::string api_url, bool join);
  [[nodiscard]] bool is_authentic(const msg::query_peer& call) const;
  [[nodiscard]] msg::peer_reply reply_to(const msg::query_peer& call, const msg::peer_status& status) const;
  /// Names the secret within one cluster. Empty without a secret.
  [[nodiscard]] std::string secret_id(const std::string& cluster_id) const;
  /// The same for a comment in the first line of the secret's file.
  [[nodiscard]] std::string header_id(const std::string& cluster_id) const;

private:
  std::string secret_; ///< empty: nobody is authenticated
  std::string header_;
  std::string warning_; ///< the last one that was logged
};

} // namespace holdfast::cluster
