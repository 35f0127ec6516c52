// Takes a member out of the cluster (REM-*). Loop thread only.
#pragma once

#include "actors/cluster/upkeep/file_calls.hpp"
#include "actors/cluster/upkeep/member_records.hpp"

#include <functional>

namespace holdfast::cluster {

class removal : cluster_part {
public:
  removal(const cluster_tools& with, member_records& records, file_calls& held)
      : cluster_part(with), records_(records), held_(held) {}

  answer_t remove(msg::remove_member call);

private:
  answer_t remove_standby(msg::remove_member call, bool active);
  boost::asio::awaitable<std::string> strands(const std::string& leaving, const msg::consensus_status& raw);
  boost::asio::awaitable<std::string> endangers_files(std::string leaving, std::chrono::milliseconds wait);
  boost::asio::awaitable<void> until_seen(std::function<bool()> shown);

  member_records& records_;
  file_calls& held_;
};

} // namespace holdfast::cluster
