// Whether the votes of a cluster may change without a file being lost. Every quorum must contain a holder of every file.
// That holds while one vote changes at a time, each only once a majority of the voters holds everything up to a certain
// index: the last one that the active had a second after the votes changed last, or when it became active, whichever is
// later. What came after that index was held by a majority of these very voters when it was acknowledged. Pure.
// Requirements: PRE-06, STA-09.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::cluster {

struct member_holding {
  std::string raft_id;
  bool votes = false;
  std::uint64_t handled = 0; ///< it holds everything up to here, files included
};

/// Notes the index that the rule asks for. Lives on the active.
class vote_floor {
public:
  using instant = std::chrono::steady_clock::time_point;
  /// `change`: names the votes in effect and the term; another one starts the second anew.
  void look(const std::string& change, std::uint64_t last_index, instant now);
  /// Nothing within that second: votes may not change yet.
  [[nodiscard]] std::optional<std::uint64_t> index() const { return floor_; }

private:
  std::string change_;
  instant since_;
  std::optional<std::uint64_t> floor_;
};

/// Why the votes may not change now, for people; empty: they may. A cluster of one may always get its second member.
[[nodiscard]] std::string vote_change_defect(const std::vector<member_holding>& members,
                                             std::optional<std::uint64_t> floor);

} // namespace holdfast::cluster
