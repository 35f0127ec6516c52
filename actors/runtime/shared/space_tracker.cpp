#include "actors/runtime/shared/space_tracker.hpp"

#include "store/object_store.hpp"

namespace holdfast::space {

tracker::tracker(options given) : options_(std::move(given)) {
  update();
}

void tracker::measure_disk() {
  const auto measured = options_.measure_disk();
  std::unique_lock held(mutex_);
  disk_ = measured;
  own_.has.disk = std::max<std::uint64_t>(disk_.free + disk_.wal + disk_.temporary, 1);
  update();
  if (inherits_ || saved_inherited_ == inherited_)
    return;
  const auto unsaved = inherited_;
  held.unlock();
  if (!options_.save_inherited(unsaved))
    return;
  held.lock();
  saved_inherited_ = unsaved;
}

void tracker::set_snapshot_trouble(bool blocked, bool declined) {
  const std::lock_guard held(mutex_);
  own_.snapshot_blocked = blocked;
  own_.snapshot_declined = declined;
}

footprint tracker::footprint_in(const msg::object_view& view) const {
  return footprint_of(dynamic_cast<const replay::state_snapshot&>(view).state(),
                      options_.history_share(view));
}

void tracker::set_store(const msg::object_view& view, bool caught_up) {
  constexpr std::size_t most_consumers = 8;
  const auto& state = dynamic_cast<const replay::state_snapshot&>(view).state();
  const auto used = footprint_in(view);
  auto consumers = consumers_of(state, used.history);
  consumers.resize(std::min(consumers.size(), most_consumers));
  const std::lock_guard held(mutex_);
  used_ = used;
  used_at_ = state.applied_index;
  consumers_ = std::move(consumers);
  // The present limit cannot have admitted that much: it was restored, or memory has shrunk.
  const bool is_foreign = used.data > with_reserve(with_reserve(limit_.room.memory));
  if (caught_up && (std::exchange(inherits_, false) || is_foreign))
    inherited_ = std::max(inherited_, used.data);
  update();
}

void tracker::set_members(bool votes, std::vector<heard_member> others) {
  const std::lock_guard held(mutex_);
  for (auto& one : others) {
    if (const auto known = std::ranges::find(others_, one.id, &heard_member::id); known != others_.end()) {
      one.has = known_or(one.has, known->has);
      one.stored = one.responds ? one.stored : known->stored;
    }
  }
  votes_ = votes;
  others_ = std::move(others);
  update();
}

void tracker::set_records(std::map<std::string, member> records, std::string own_name) {
  const std::lock_guard held(mutex_);
  records_ = std::move(records);
  name_ = std::move(own_name);
  update();
}

void tracker::inherit(std::uint64_t bytes) {
  const std::lock_guard held(mutex_);
  inherited_ = std::max(inherited_, std::min(bytes, unlimited));
  update();
}

void tracker::set_standby(const std::string& node, std::optional<member> told) {
  const std::lock_guard held(mutex_);
  const auto before = standbys_.extract(node);
  if (told) {
    // One that arrives too small would stop the writes of a working node.
    const bool binds = before && before.mapped().role == member_role::standby;
    if (!binds && used_.data > with_reserve(told->has.memory))
      told->role = member_role::follower;
    standbys_[node] = *told;
  } else if (before) { // it may have left for a full disk, which only a shorter log frees
    standbys_[node] = {.has = before.mapped().has, .responds = false};
  }
  update();
}

void tracker::set_outdated(const std::string& node, bool outdated) {
  const std::lock_guard held(mutex_);
  outdated_[node] = outdated;
}

bool tracker::is_outdated(const std::string& node) const {
  const std::lock_guard held(mutex_);
  return outdated_.contains(node) && outdated_.at(node);
}

std::uint64_t tracker::budget_with(std::uint64_t inherited) const {
  return options_.memory_budget != 0 ? options_.memory_budget
                                     : automatic_budget(options_.usable_memory, inherited);
}

/// This member comes first. One whose capacity has never been known counts as equal to it.
std::vector<member> tracker::all_members() const {
  const auto role = [](bool votes) { return votes ? member_role::voter : member_role::follower; };
  std::vector<member> out{{role(votes_ || others_.empty()), own_.has, name_}};
  for (const auto& one : others_) {
    const auto record = records_.find(one.id);
    const auto recorded = record != records_.end() ? record->second : member{};
    out.push_back(
        {role(one.votes), known_or(one.has, known_or(recorded.has, own_.has)), recorded.name, one.responds});
  }
  for (const auto& [node, told] : standbys_)
    out.push_back({told.role, known_or(told.has, own_.has), told.name, true});
  return out;
}

void tracker::update() {
  own_.has.memory = budget_with(inherits_ ? std::max(inherited_, used_.data) : inherited_);
  own_.ceiling = std::max(memory_ceiling(options_.usable_memory), options_.memory_budget / 2 * 3);
  own_.stored = used_.data + used_.history;
  newest_ = {used_.data, used_.history, used_at_};
  std::size_t voters = votes_ ? 1 : 0;
  std::size_t storing = 0;
  for (const auto& one : others_) {
    voters += one.votes ? 1 : 0;
    storing += one.votes && one.stores ? 1 : 0;
    if (one.stored.index > newest_.index)
      newest_ = one.stored;
  }
  own_.others_suffice = 2 * storing > voters;

  const auto members = all_members();
  limit_ = limit_of(members);
  own_.limit = data_limit(limit_.room);
  own_.needed = needed_for(newest_, limit_.room);
  own_.too_small_at = own_.is_too_small() ? newest_.index : std::min(own_.too_small_at, newest_.index);
  log_room_ = {limit_.room, limit_.room};
  for (const auto& one : members) {
    if (!one.responds || !holds(one.has, own_.needed))
      continue;
    log_room_.smallest = smaller_of(log_room_.smallest, one.has);
    if (&one == &members.front() || one.role == member_role::standby) // no write commits without them
      log_room_.writers = smaller_of(log_room_.writers, one.has);
  }
}

standing tracker::own() const {
  const std::lock_guard held(mutex_);
  return own_;
}

capacity tracker::capacity_with(std::uint64_t inherited) const {
  const std::lock_guard held(mutex_);
  return {budget_with(std::max(inherited_, std::min(inherited, unlimited))), own_.has.disk};
}

std::uint64_t tracker::inherited() const {
  const std::lock_guard held(mutex_);
  return inherited_;
}

usage tracker::stored() const {
  const std::lock_guard held(mutex_);
  return {used_.data, used_.history, used_at_};
}

cluster_limit tracker::limit() const {
  const std::lock_guard held(mutex_);
  return limit_;
}

log_room tracker::room_for_log() const {
  const std::lock_guard held(mutex_);
  return log_room_;
}

std::uint64_t tracker::wal_bytes() const {
  const std::lock_guard held(mutex_);
  return disk_.wal;
}

std::uint64_t tracker::spare_memory() const {
  const std::lock_guard held(mutex_);
  return saturating_sub(3 * default_memory_budget(options_.usable_memory), own_.stored);
}

std::uint64_t tracker::reserve_for_log(std::uint64_t free_for_files) const {
  std::unique_lock held(mutex_);
  const auto expected = std::min(used_.data + used_.data / 3, own_.has.memory);
  const auto needed = disk_needed(std::max({expected, used_.data, used_.snapshot}));
  auto disk = disk_;
  held.unlock();
  // The caller compares with the current free space, which a snapshot changes quickly.
  if (std::min(disk.free, free_for_files) < 2 * needed)
    disk = options_.measure_disk();
  // What only the log can use, because the files have a quota, counts as its own.
  return saturating_sub(needed, disk.wal + disk.temporary + saturating_sub(disk.free, free_for_files));
}

report tracker::make_report() const {
  const std::lock_guard held(mutex_);
  const auto limit = data_limit(own_.has);
  const bool reclaims =
      log_allowance(own_.has.disk, used_.snapshot) < std::max(options_.log_limit, 2 * used_.snapshot) ||
      used_.history > history_allowance(own_.limit, used_.data) / 2;
  return {.stage = std::string(name_of(stage_of(newest_.data, limit, reclaims))),
          .resource = limit == own_.has.memory ? "memory" : "disk",
          .data = newest_.data,
          .limit = own_.limit,
          .own_limit = limit,
          .history = newest_.history,
          .memory_budget = own_.has.memory,
          .wal = disk_.wal + disk_.temporary,
          .disk_free = disk_.free,
          .consumers = newest_.data > used_.data / 2 ? consumers_ : std::vector<consumer>(), // else outdated
          .limit_member = limit_.set_by,
          .needed_memory = own_.needed.memory,
          .needed_disk = own_.needed.disk,
          .default_budget = own_.has.memory > budget_with(0) ? budget_with(0) : 0,
          .standby_too_small = std::ranges::any_of(standbys_, [this](const auto& one) {
            return one.second.responds && !holds(known_or(one.second.has, own_.has), own_.needed);
          })};
}

} // namespace holdfast::space
