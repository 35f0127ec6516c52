#include "store/space/recovery.hpp"

namespace holdfast::space {

namespace {

/// If the majority has no more, the limit on data is all the protection there is.
bool has_less_memory(const standing& own) {
  return own.has.memory < own.limit / 20 * 19;
}

} // namespace

bool is_low_on_memory(const standing& own) {
  return has_less_memory(own) && own.stored > own.ceiling / 10 * 9;
}

bool is_out_of_memory(const standing& own) {
  return has_less_memory(own) && own.stored > own.ceiling;
}

bool suspends_replication(const standing& own) {
  return is_out_of_memory(own) || (own.snapshot_blocked && own.others_suffice);
}

snapshot_verdict judge_snapshot(const standing& own, const offered_snapshot& offer) {
  constexpr std::uint64_t most_expansion = 4; // of small keys, from the file to memory
  const bool is_holdable = !own.is_too_small() && offer.index > own.too_small_at;
  if (!is_holdable && has_less_memory(own) && offer.bytes * most_expansion > own.ceiling)
    return snapshot_verdict::decline;
  // The installation deletes the old log before it needs more.
  if (offer.bytes <= offer.disk_free)
    return snapshot_verdict::receive;
  return is_holdable && own.others_suffice && offer.bytes < own.has.disk / 2
             ? snapshot_verdict::discard_log_first
             : snapshot_verdict::decline;
}

} // namespace holdfast::space
