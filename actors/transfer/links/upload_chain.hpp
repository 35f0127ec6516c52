// From whom each member copies an upload while it arrives. Pure.
//
// At first all copy from the member that receives it, and its own link carries every byte once for each of them. After 1 s
// they are chained: the one that is furthest copies from the receiver, the next from that one, and so on. Where the receiver's
// link was the limit, the majority has everything in a fraction of the time. But a slow copy holds up those behind it. So the
// chain is kept only while the majority gets on about as fast as it did without.
// Requirements: PRE-06.
#pragma once

#include "messages/files.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::transfer {

class upload_chain {
public:
  using instant = std::chrono::steady_clock::time_point;
  /// How long the rate without a chain is measured. It is short because the upload runs at half speed or less meanwhile.
  static constexpr std::chrono::seconds baseline{1};
  static constexpr std::chrono::seconds trial{2};
  static constexpr std::chrono::seconds rest{10}; ///< after a chain that was slower

  /// Every second or so. `majority_has`: bytes of the copy that completes the majority. `furthest_first`: raft ids of the
  /// members that copy.
  void look(instant now, std::uint64_t majority_has, const std::vector<std::string>& furthest_first);
  /// Raft id of the member from which that one is to copy; empty: from the receiver.
  [[nodiscard]] std::string source_of(const std::string& member, const msg::files_setup& setup) const;

private:
  std::vector<std::string> order_; ///< empty: no chain
  double unchained_ = 0;           ///< bytes a second that the majority got before
  instant since_{};
  std::uint64_t began_ = 0; ///< what it had then
  instant rests_until_{};
};

} // namespace holdfast::transfer
