#include "actors/runtime/shared/space_tracker.hpp"

#include "store/object_store.hpp"

namespace holdfast::space {

void tracker::measure_disk() {
  const auto measured = options_.measure_disk();
  const std::lock_guard held(mutex_);
  disk_ = measured;
  own_.disk = std::max<std::uint64_t>(disk_.free + disk_.wal + disk_.temporary, 1);
  replan();
}

footprint tracker::footprint_in(const msg::object_view& view) const {
  return footprint_of(dynamic_cast<const replay::state_snapshot&>(view).state(),
                      options_.history_share(view));
}

void tracker::set_store(const msg::object_view& view) {
  constexpr std::size_t most_consumers = 8;
  const auto& state = dynamic_cast<const replay::state_snapshot&>(view).state();
  const auto used = footprint_in(view);
  auto consumers = consumers_of(state, used.history);
  consumers.resize(std::min(consumers.size(), most_consumers));
  const std::lock_guard held(mutex_);
  used_ = used;
  consumers_ = std::move(consumers);
  replan();
}

void tracker::set_members(std::vector<peer> responding, std::size_t quorum) {
  const std::lock_guard held(mutex_);
  members_ = std::move(responding);
  quorum_ = quorum;
  replan();
}

void tracker::set_standby(const std::string& node, std::optional<peer> told) {
  const std::lock_guard held(mutex_);
  if (told)
    standbys_[node] = *told;
  else
    standbys_.erase(node);
  replan();
}

void tracker::set_outdated(const std::string& node, bool outdated) {
  const std::lock_guard held(mutex_);
  outdated_[node] = outdated;
}

bool tracker::is_outdated(const std::string& node) const {
  const std::lock_guard held(mutex_);
  return outdated_.contains(node) && outdated_.at(node);
}

void tracker::replan() {
  auto peers = members_;
  for (const auto& [node, told] : standbys_)
    peers.push_back(told);
  plan_ = make_plan(own_, peers, quorum_, used_.data);
}

capacity tracker::own() const {
  const std::lock_guard held(mutex_);
  return own_;
}

plan tracker::current_plan() const {
  const std::lock_guard held(mutex_);
  return plan_;
}

std::uint64_t tracker::wal_bytes() const {
  const std::lock_guard held(mutex_);
  return disk_.wal;
}

std::uint64_t tracker::reserve_for_log() const {
  std::unique_lock held(mutex_);
  const auto expected = std::min(used_.data + used_.data / 3, own_.memory);
  const auto needed = disk_needed(std::max({expected, used_.data, used_.snapshot}));
  auto disk = disk_;
  held.unlock();
  // The caller compares with the current free space, which a snapshot changes quickly.
  if (disk.free < 2 * needed)
    disk = options_.measure_disk();
  return saturating_sub(needed, disk.wal + disk.temporary);
}

report tracker::make_report() const {
  const std::lock_guard held(mutex_);
  const auto limit = data_limit(own_);
  const bool reclaims =
      log_allowance(own_.disk, used_.snapshot) < std::max(options_.log_limit, 2 * used_.snapshot) ||
      used_.history > history_allowance(limit, used_.data) / 2;
  return {.stage = std::string(name_of(stage_of(used_.data, limit, reclaims))),
          .resource = limit == own_.memory ? "memory" : "disk",
          .data = used_.data,
          .limit = data_limit(plan_.binding),
          .own_limit = limit,
          .history = used_.history,
          .memory_budget = own_.memory,
          .wal = disk_.wal + disk_.temporary,
          .disk_free = disk_.free,
          .consumers = consumers_};
}

} // namespace holdfast::space
