// Measures the ways to the other members, and says how many bytes may be on them (raft/bulk_window.hpp). Loop thread only.
// Requirements: PRE-05, C-09.
#pragma once

#include "actors/runtime/watched_value.hpp"
#include "actors/transfer/links/send_window.hpp"
#include "actors/transfer/links/transfer_links.hpp"

#include <raft/bulk_window.hpp>

#include <chrono>
#include <map>
#include <string>

namespace holdfast::transfer {

class link_pace : transfer_part {
public:
  link_pace(const transfer_tools& with, transfer_links& links) : transfer_part(with), links_(links) {}

  /// So many bytes came from that member, with this round trip by the kernel's measure. How many may be on their way from it
  /// at once; 0: no limit.
  std::size_t took(const std::string& member, std::uint64_t bytes, std::chrono::microseconds round_trip);
  /// How many files to copy at once. Each costs a round trip, so a long link with room takes more.
  [[nodiscard]] std::size_t copies_at_once() const;
  /// Waits until some of `wanted` bytes of content may be sent to that member, and returns how many.
  boost::asio::awaitable<std::uint64_t> may_send(std::string member, std::uint64_t wanted);
  /// The answer to a probe.
  void take(const std::string& member, const frames::echo& answer);
  /// At every look: learns how long a calm round trip takes.
  void look();

private:
  using instant = std::chrono::steady_clock::time_point;
  static constexpr raft::bulk_window::bounds bounds{
      .first = 32U << 10U, .most = 32U << 20U, .queue = std::chrono::milliseconds(15)};
  struct way_state {
    raft::bulk_window window{bounds};
    instant used;
    send_window sending;
  };

  boost::asio::awaitable<void> watch();

  transfer_links& links_;
  std::map<std::string, way_state> ways_;
  bool watching_ = false;
  instant looked_;
  instant sent_;         ///< content, to any member
  instant paused_until_; ///< so that the links drain, and their round trips can be measured again
  runtime::watched_value<bool> confirmations_;
};

} // namespace holdfast::transfer
