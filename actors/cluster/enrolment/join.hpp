// The newcomer's side of a join (ENR-*): the cluster proves itself before it is shown the token, refusals
// come before anything is touched, and whatever ends in between leaves a stand-alone node or a member. Loop
// thread only.
#pragma once

#include "actors/cluster/member_links.hpp"
#include "actors/cluster/upkeep/backup_care.hpp"
#include "actors/cluster/upkeep/member_records.hpp"
#include "actors/cluster/upkeep/state_repair.hpp"
#include "net/http/http_client.hpp"

namespace holdfast::cluster {

class join : cluster_part {
public:
  join(const cluster_tools& with, member_links& links, member_records& records, state_repair& repair,
       backup_care& backups)
      : cluster_part(with), links_(links), records_(records), repair_(repair), backups_(backups) {}

  /// Goes into the cluster at posted.consensus_join. Pending: settle() finds out whether it was admitted.
  answer_t enter_cluster(msg::ha_state posted, const msg::token_join& by_token = without_token);
  /// Tells the cluster at posted.consensus_join this member's key, and takes the trust that was posted; id and log
  /// stay. Status 404: the cluster has no such member (any more).
  answer_t renew(msg::ha_state posted);
  /// Completes a join that is under way, or takes it back. True: look at everything again at once.
  boost::asio::awaitable<bool> settle(const msg::consensus_status& status);
  /// Counts the joins that were undone.
  [[nodiscard]] std::uint64_t undone() const { return undone_; }

private:
  /// Empty, or why this node is too small for the cluster.
  [[nodiscard]] std::string check_capacity(const msg::admission_offer& offer,
                                           const std::vector<std::string>& skipped) const;
  boost::asio::awaitable<std::string> prove(net::http_client& client, join_intent& intent);
  answer_t tell_active(net::http_client& client, const join_intent& intent, msg::admission_phase phase,
                       log_end own_log = {});
  boost::asio::awaitable<log_end> find_log_end();
  [[nodiscard]] bool seems_out() const;
  answer_t agree(net::http_client& client, join_intent& intent, const msg::ha_state& posted);
  boost::asio::awaitable<bool> cluster_has_id(net::http_client& client, const join_intent& intent);
  boost::asio::awaitable<std::string> enter(join_intent intent);
  boost::asio::awaitable<std::string> go_back(join_intent intent);
  boost::asio::awaitable<bool> finish();
  boost::asio::awaitable<bool> is_denied(const join_intent& intent);
  boost::asio::awaitable<void> resume();
  boost::asio::awaitable<void> undo(join_intent intent);
  [[nodiscard]] msg::ha_state joined_state(const msg::ha_state& posted) const;
  [[nodiscard]] net::peer_settings trial_settings(const msg::ha_state& posted) const;

  member_links& links_;
  member_records& records_;
  state_repair& repair_;
  backup_care& backups_;
  std::optional<std::string> replaces_; ///< of the current attempt
  std::uint64_t undone_ = 0;
  static inline const msg::token_join without_token{};
};

} // namespace holdfast::cluster
