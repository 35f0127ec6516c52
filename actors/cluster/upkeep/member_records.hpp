// The members' records in the replicated store: each says of itself what the others need to know. Loop thread
// only.
#pragma once

#include "actors/cluster/cluster_part.hpp"
#include "net/log_limiter.hpp"

namespace holdfast::cluster {

class member_records : cluster_part {
public:
  explicit member_records(const cluster_tools& with) : cluster_part(with) {}

  /// What a member says of itself, on the active. `caller`: the raft id that its certificate names.
  answer_t take(msg::member_record record, std::string caller);
  /// A member that proved itself by the cluster's token has another key now (TLS-08); on the active. 404: it is
  /// no member.
  answer_t renew_key(msg::member_record told);
  /// Makes this node's own record true again where it is not.
  boost::asio::awaitable<void> refresh_own(const msg::consensus_status& status);
  /// Writes this node's record, through the active where that is another. False: it was not heard.
  boost::asio::awaitable<bool> announce(const msg::consensus_status& status);
  void note_new_active() { told_in_vain_ = 0; }

private:
  /// Unless what was `seen` there is not there any more.
  answer_t replace(msg::object_ref seen, msg::member_record record);
  void note_foreign_key();

  int told_in_vain_ = 0; ///< how often the present active was told this node's record and did not keep it
  std::chrono::steady_clock::time_point told_at_;
  msg::member_record last_accepted_; ///< as sent; an older active node stores only the fields it knows
  net::log_limiter key_lines_{std::chrono::minutes(10)};
};

} // namespace holdfast::cluster
