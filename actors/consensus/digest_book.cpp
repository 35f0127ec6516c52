#include "actors/consensus/digest_book.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace holdfast::consensus {

void digest_book::take(raft::node_id from, const msg::digest_frame& frame, raft::instant now) {
  auto& its = pages_[from];
  its.digest = frame.digest;
  its.heard = now;
  its.stamp_us = frame.clocks.stamp_us;
  // An echo from the future refers to the clock of a previous boot.
  its.echo_us = std::cmp_less_equal(frame.clocks.echo_us, now.us) ? frame.clocks.echo_us : 0;
  note_exchange(its, frame.clocks, now);
}

void digest_book::note_exchange(page& into, const msg::clock_exchange& clocks, raft::instant now) {
  constexpr std::size_t kept = 64;
  constexpr std::uint64_t latest_wall_us = std::uint64_t{1} << 60U; // no sum below overflows
  const auto now_us = static_cast<std::uint64_t>(now.us);
  if (clocks.echo_us == 0 || clocks.echo_us > now_us || clocks.held_us > now_us - clocks.echo_us ||
      clocks.wall_us > latest_wall_us)
    return;
  const auto half_way = static_cast<std::int64_t>((now_us - clocks.echo_us - clocks.held_us + 1) / 2);
  const exchange fresh{static_cast<std::int64_t>(clocks.wall_us) + half_way - now.us, half_way};
  // Exchanges that cannot be true together with this one are from before its clock was set, or has drifted.
  std::erase_if(into.exchanges, [&](const exchange& old) {
    return std::abs(old.ahead_us - fresh.ahead_us) > old.error_us + fresh.error_us;
  });
  into.exchanges.push_back(fresh);
  if (into.exchanges.size() > kept)
    into.exchanges.pop_front();
}

const msg::member_digest* digest_book::of(raft::node_id member, raft::instant now, raft::duration age) const {
  const auto found = pages_.find(member);
  return found != pages_.end() && now - found->second.heard < age ? &found->second.digest : nullptr;
}

msg::clock_exchange digest_book::clocks_for(raft::node_id member, raft::instant now,
                                            std::int64_t wall_us) const {
  msg::clock_exchange out;
  out.wall_us = static_cast<std::uint64_t>(wall_us);
  out.stamp_us = static_cast<std::uint64_t>(now.us);
  if (const auto found = pages_.find(member); found != pages_.end()) {
    out.echo_us = found->second.stamp_us;
    out.held_us = static_cast<std::uint64_t>((now - found->second.heard).count());
  }
  return out;
}

bool digest_book::has_propagated(raft::instant sent, raft::instant now) const {
  const auto is_informed = [&](const auto& row) {
    const page& its = row.second;
    // Release 0.1.0 echoes nothing.
    return now - its.heard >= fresh_for || its.digest.fit_alone ||
           std::cmp_greater_equal(its.echo_us, sent.us);
  };
  return now - sent >= fresh_for || std::ranges::all_of(pages_, is_informed);
}

std::optional<std::chrono::milliseconds> digest_book::clock_offset(raft::node_id member, raft::instant now,
                                                                   std::int64_t wall_us) const {
  const auto found = pages_.find(member);
  if (found == pages_.end() || now - found->second.heard >= fresh_for || found->second.exchanges.empty())
    return std::nullopt;
  const auto best = std::ranges::min_element(found->second.exchanges, {}, &exchange::error_us);
  return std::chrono::milliseconds((best->ahead_us - (wall_us - now.us)) / 1000);
}

std::vector<msg::heard_digest> digest_book::rows(raft::instant now, std::int64_t wall_us) const {
  std::vector<msg::heard_digest> out;
  for (const auto& [id, its] : pages_) {
    if (now - its.heard >= fresh_for)
      continue;
    msg::heard_digest row;
    row.id = to_string(id);
    row.digest = its.digest;
    row.age_ms = (now - its.heard).count() / 1000;
    const auto best = std::min_element(its.exchanges.begin(), its.exchanges.end(),
                                       [](const auto& a, const auto& b) { return a.error_us < b.error_us; });
    if (best != its.exchanges.end()) {
      row.clock_offset_us = best->ahead_us - (wall_us - now.us);
      row.clock_error_us = best->error_us;
    }
    out.push_back(std::move(row));
  }
  return out;
}

void digest_book::forget_silent(raft::instant now) {
  std::erase_if(pages_, [now](const auto& row) { return now - row.second.heard > std::chrono::minutes(1); });
}

} // namespace holdfast::consensus
