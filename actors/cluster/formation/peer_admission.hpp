// The active member's side of --ha-peers: it gives join tokens to hosts that have the shared secret, and removes members whose
// hosts have come back without data. Loop thread only.
//
// A compromised host keeps the secret, so `ha remove --hostile` and `ha rotate --tokens` must revoke it like any token. The record
// `_cluster  secret/<id>` (log format 5) therefore holds {"Tokens": a SHA-256 of the secret that all API tokens depended on when
// the shared secret was first seen}. Those commands replace that secret, and the shared one admits nobody from then on.
#pragma once

#include "actors/cluster/formation/peer_exchange.hpp"
#include "actors/cluster/setup/join_tokens.hpp"

namespace holdfast::cluster {

class peer_admission : cluster_part {
public:
  peer_admission(const cluster_tools& with, peer_exchange& exchange, join_tokens& tokens,
                 member_commands& removes)
      : cluster_part(with), exchange_(exchange), tokens_(tokens), removes_(removes) {}

  [[nodiscard]] bool is_active() const;
  /// Empty unless the secret is revoked. On the active member, it also records a secret that is new.
  boost::asio::awaitable<std::string> check_secret();
  /// On the active member, revokes the join tokens that hosts may have got with another secret. False if one may remain.
  boost::asio::awaitable<bool> revoke_earlier_tokens();
  /// A join token for a host that has proved the secret.
  boost::asio::awaitable<msg::result<std::string>> admit();

private:
  enum class secret_state : std::uint8_t { unknown, valid, revoked };

  boost::asio::awaitable<secret_state> read_secret_state(msg::consistency how);
  /// Empty, or why one of them is still a member.
  boost::asio::awaitable<std::string> remove_wiped_members();
  boost::asio::awaitable<msg::result<std::string>> current_token();

  peer_exchange& exchange_;
  join_tokens& tokens_;
  member_commands& removes_;
  bool admitting_ = false;
  bool reported_header_ = false;
  /// The id of the secret under which all valid tokens were issued. Nothing if another member may have issued some.
  std::optional<std::string> tokens_secret_;
  msg::join_token_info token_; ///< shared by all hosts, so that those that keep retrying cause no writes
};

} // namespace holdfast::cluster
