#include "actors/transfer/blobs/sweep_rules.hpp"

#include <algorithm>
#include <utility>

#ifdef HOLDFAST_UNSAFE_FAULTS
#include "util/unsafe_fault.hpp"
#endif

namespace holdfast::transfer {

namespace {

constexpr std::int64_t day_ms = std::int64_t{24} * 60 * 60 * 1000;
constexpr std::int64_t scrub_days = 30;
constexpr std::int64_t scrub_spread_days = 5;

bool is_swept_at_once() {
#ifdef HOLDFAST_UNSAFE_FAULTS
  return msg::unsafe_fault("sweep-at-once");
#else
  return false;
#endif
}

} // namespace

std::vector<msg::blob_id> sweep_book::due(const std::vector<msg::blob_id>& unnamed, std::int64_t now_ms,
                                          bool disk_full) {
  const bool urgent = now_ms - began_ms_.emplace(began_ms_.value_or(now_ms)) >= grace_ms && disk_full;
  std::unordered_map<msg::blob_id, std::int64_t> since;
  std::vector<msg::blob_id> out;
  for (const auto& id : unnamed) {
    const auto before = since_.find(id);
    // A clock that was set back begins anew.
    const auto first = before == since_.end() || before->second > now_ms ? now_ms : before->second;
    since.emplace(id, first);
    if (now_ms - first >= grace_ms || urgent || is_swept_at_once())
      out.push_back(id);
  }
  since_ = std::move(since);
  return out;
}

std::chrono::milliseconds sweep_interval() {
  return std::chrono::seconds(is_swept_at_once() ? 0 : 10);
}

bool may_sweep(const msg::files_setup& setup, bool shares_tree) {
  // Of those who share a directory only the active deletes in it: the others' names may lag behind.
  if (shares_tree && !setup.active)
    return false;
  if (setup.alone)
    return true;
  // Who hears of no active hears of no names either: what it holds for a majority may have one by now.
  if (setup.active_raft.empty())
    return false;
  // Until a node has its vote its join can be undone. Then the names of its former log hold again, and nobody else may
  // have their content.
  return std::ranges::any_of(setup.members, [&setup](const msg::file_member& one) {
    return one.votes && one.raft_id == setup.self;
  });
}

bool is_pinned(std::int64_t until_ms, std::int64_t now_ms) {
  return now_ms < until_ms && !is_swept_at_once();
}

std::int64_t next_scrub_ms(std::int64_t last_ms, std::string_view raft_id) {
  std::uint32_t mix = 2166136261U; // FNV-1a: the same on every start
  for (const char c : raft_id)
    mix = (mix ^ static_cast<std::uint8_t>(c)) * 16777619U;
  const auto hours = static_cast<std::int64_t>(mix % (2 * scrub_spread_days * 24 + 1));
  return last_ms + (scrub_days - scrub_spread_days) * day_ms + hours * (day_ms / 24);
}

} // namespace holdfast::transfer
