// The cluster's side of join tokens: tickets that are reusable and valid at every member. Only the hash of the secret is stored.
// Loop thread only.
#pragma once

#include "actors/cluster/commands/member_commands.hpp"
#include "actors/cluster/enrolment/join_tickets.hpp"

namespace holdfast::cluster {

/// Creates the tokens for the hosts of --ha-peers.
inline constexpr const char* shared_secret_principal = "shared secret";

/// The record, if the secret is right and the token has not expired.
[[nodiscard]] std::optional<msg::ticket_record>
find_join_token(const msg::object_view& view, const std::string& id, const std::string& secret);

class join_tokens : cluster_part {
public:
  join_tokens(const cluster_tools& with, command_runner& runner, join_tickets& tickets,
              member_commands& removes)
      : cluster_part(with), runner_(runner), tickets_(tickets), removes_(removes) {}

  // Both run on the active member, also when another one was asked.
  answer_t manage(msg::manage_join_tokens call);
  answer_t redeem(msg::redeem_join_token call);

private:
  answer_t create(std::uint64_t seconds, std::string principal);
  /// Fails if the token has been revoked meanwhile.
  answer_t update(std::string id, const msg::ticket_record& record);
  answer_t replace(const msg::redeem_join_token& call, msg::ticket_record& record);
  boost::asio::awaitable<bool> is_dead(std::string raft_id);
  /// With `around_down`, the node need not reach the members that are down.
  answer_t grant(std::string replaces, bool around_down);
  [[nodiscard]] bool is_trusted(const msg::ticket_record& record) const;

  command_runner& runner_;
  join_tickets& tickets_;
  member_commands& removes_;
};

} // namespace holdfast::cluster
