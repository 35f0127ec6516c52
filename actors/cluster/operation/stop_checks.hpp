// Gathers current facts for store/redundancy.hpp on the active member. An answer describes one moment and reserves nothing.
// Loop thread only.
// Requirements: STA-08, STA-09, STA-10.
#pragma once

#include "actors/cluster/upkeep/file_calls.hpp"
#include "store/redundancy.hpp"

namespace holdfast::cluster {

/// A member counts only if it has responded within `silence`, and has the log up to `index`.
void require_current(std::vector<msg::replica>& members, const msg::consensus_status& leader,
                     std::chrono::milliseconds silence, std::uint64_t index);

class stop_checks : cluster_part {
public:
  stop_checks(const cluster_tools& with, file_calls& held) : cluster_part(with), held_(held) {}

  /// On any member. What cannot be found out is a reason against.
  answer_t check(msg::check_stop call);
  /// Whether another member could take over with all data, at the latest after `wait`.
  answer_t fail_over_safe(std::chrono::milliseconds wait);
  /// On the active member. It takes about two seconds, unless it permits another member to stop.
  boost::asio::awaitable<std::vector<std::string>> reasons_against(std::string raft_id, bool destroy);

private:
  boost::asio::awaitable<std::vector<std::string>> ask_active(msg::check_stop call);

  file_calls& held_;
};

} // namespace holdfast::cluster
