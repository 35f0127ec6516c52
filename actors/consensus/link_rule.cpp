#include "actors/consensus/link_rule.hpp"

#include <fmt/format.h>

namespace holdfast::consensus {

namespace {

constexpr unsigned heavy_loss_percent = 10;
constexpr unsigned clean_loss_percent = 1;

/// Numbers of voters, each including the member itself.
struct connectivity {
  std::size_t reached = 1; ///< in both directions
  std::size_t usable = 1;  ///< over links whose loss does not endanger a lease
  /// Over links that are measured and lose next to nothing. Loss shows later on a quiet link, so a link that is not lossy yet
  /// is no proof that it is better.
  std::size_t clean = 1;
  unsigned worst_loss_percent = 0;
};

connectivity connectivity_of(const msg::member_summary& member, const cluster_view& view,
                             const std::set<std::string>& voters, unsigned tolerated_percent) {
  using enum msg::link_condition;
  connectivity out;
  for (const auto& link : member.links) {
    const auto& there = link.quality;
    const auto peer = std::ranges::find(view, link.peer, &msg::member_summary::id);
    const auto back = peer == view.end() ? msg::link_quality{} : peer->link_to(member.id);
    if (!voters.contains(link.peer) || !works(there.condition))
      continue;
    const unsigned loss = std::max(there.loss_percent, back.loss_percent);
    const bool is_lossy = there.condition == lossy || back.condition == lossy;
    out.reached += there.condition != one_way && back.condition != one_way ? 1 : 0;
    out.usable += is_lossy && loss >= tolerated_percent ? 0 : 1;
    out.clean += there.round_trip_us != 0 && loss <= clean_loss_percent ? 1 : 0;
    out.worst_loss_percent = std::max(out.worst_loss_percent, loss);
  }
  return out;
}

} // namespace

link_verdict compare_links(const cluster_view& view, const std::set<std::string>& voters,
                           const std::set<std::string>& candidates, bool lease_lapses) {
  const auto majority = voters.size() / 2 + 1;
  const auto own = connectivity_of(view.front(), view, voters, lease_lapses ? 0 : heavy_loss_percent);
  link_verdict out;
  for (const auto& member : view) {
    if (&member == &view.front() || !candidates.contains(member.id))
      continue;
    const auto its = connectivity_of(member, view, voters, heavy_loss_percent);
    if (own.usable < majority && own.reached >= majority && its.clean >= majority)
      out.figures = fmt::format(
          "its links lose up to {} % of their packets, and another member reaches a majority without loss",
          own.worst_loss_percent);
    else if (its.reached > own.reached && its.usable >= majority)
      out.figures = fmt::format("it reaches {} of the {} other voting members, and another member reaches {}",
                                own.reached - 1, voters.size() - 1, its.reached - 1);
    else
      continue;
    out.better.insert(member.id);
  }
  return out;
}

void lapse_counter::observe(bool active, bool holds_lease, raft::instant now) {
  if (std::exchange(held_, active && holds_lease) && active && !holds_lease)
    lapses_.push_back(now);
  while (!lapses_.empty() && now - lapses_.front() > std::chrono::minutes(1))
    lapses_.pop_front();
}

} // namespace holdfast::consensus
