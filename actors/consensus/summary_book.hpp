// The newest summary of each other member, whether it came directly or through others. Pure: times are handed in.
#pragma once

#include "store/member_summary.hpp"

#include <raft/core.hpp>

#include <map>

namespace holdfast::consensus {

/// This member's summary comes first.
using cluster_view = std::vector<msg::member_summary>;

class summary_book {
public:
  /// Long enough for a summary that passes several members, each of which sends twice a second.
  static constexpr raft::duration fresh_for = std::chrono::seconds(3);

  struct page {
    msg::member_summary summary;
    raft::instant made; ///< not counting its time on the network
  };

  /// Keeps those of the other members that are newer than the known ones, and forgets former members.
  void take(std::vector<msg::member_summary> summaries, const raft::config& members, raft::node_id self,
            raft::instant now);
  /// Of any age; null: none has come.
  [[nodiscard]] const page* last_of(raft::node_id member) const;
  /// With its present age.
  [[nodiscard]] std::optional<msg::member_summary> fresh(raft::node_id member, raft::instant now) const;

private:
  std::map<raft::node_id, page> pages_;
};

/// For a release before 0.6.0, whose digest tells which members it hears. Nothing before 0.3.0.
[[nodiscard]] std::optional<msg::member_summary>
summary_from_digest(raft::node_id member, const msg::member_digest& digest, const raft::config& members);

/// This member's summary, and those that `receiver` may not get directly.
[[nodiscard]] std::vector<msg::member_summary> summaries_for(const std::string& receiver,
                                                             const cluster_view& view);

} // namespace holdfast::consensus
