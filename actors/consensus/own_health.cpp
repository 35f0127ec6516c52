#include "actors/consensus/own_health.hpp"

#include "actors/consensus/link_rule.hpp"
#include "actors/consensus/role_rules.hpp"
#include "store/clock_offsets.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace holdfast::consensus {

namespace {

constexpr auto supervisor_patience = std::chrono::seconds(3);
constexpr auto requests_patience = std::chrono::seconds(2);
constexpr auto most_counted_of_a_tick = std::chrono::milliseconds(100);
constexpr std::uint32_t slow_sync_us = 100'000;
constexpr std::uint64_t slower_by = 5;
constexpr auto slow_syncs_for = std::chrono::seconds(30);
constexpr auto shortest_pause = std::chrono::milliseconds(200);
constexpr auto late_turn = std::chrono::milliseconds(200);
constexpr std::int64_t seconds_looked_at = 10;
constexpr std::ptrdiff_t late_seconds_that_count = 5;
/// After the fifth late second: ten in all.
constexpr auto late_loop_for = std::chrono::seconds(5);
constexpr std::uint32_t failures_in_a_row = msg::failures_until_unhealthy;
/// Once it is passive nobody calls it, and nothing would tell that its API is still out of reach.
constexpr auto unreached_is_remembered = std::chrono::minutes(1);
/// Members do not check at the same moment. When a trouble that all share ends, the first to notice must not draw the role before
/// the active one has checked again, which takes a period and the longest run of the program.
constexpr auto failed_check_is_remembered = std::chrono::seconds(7);
constexpr auto file_root_unstable_for = std::chrono::seconds(10);
/// Longer than a digest stays fresh: when all clocks are set at once, each member sees its own change first.
constexpr auto wrong_clock_for = std::chrono::seconds(3);
/// Members notice a member that fails or returns at different moments, up to a second and a half apart.
constexpr auto worse_links_for = std::chrono::milliseconds(2500);

void show_sign(health_verdict& out, unsigned rule) {
  out.signs = static_cast<std::uint16_t>(out.signs | 1U << rule);
}

void name_illness(health_verdict& out, unsigned rule, std::string figures) {
  show_sign(out, rule);
  if (out.rule != 0)
    return;
  out.rule = rule;
  out.figures = std::move(figures);
}

void note_fault(health_verdict& out, msg::part where, unsigned rule, const std::string& figures) {
  if (!msg::parts_of(out.faults).has(where))
    out.faults.push_back({where, static_cast<std::uint8_t>(rule), figures});
  if (!msg::duty_table::row(where).needed_for.empty())
    name_illness(out, rule, figures);
}

/// Whether `condition` has been true for `span` without a break.
bool has_lasted(std::optional<raft::instant>& since, bool condition, raft::instant now, raft::duration span) {
  if (!condition)
    since.reset();
  else if (!since)
    since = now;
  return since && now - *since >= span;
}

/// Half is enough: of three members two may be ill, and the role is to find the third.
template <class Test>
bool half_of_the_others(const health_facts& facts, Test test) {
  const auto count = std::count_if(facts.others.begin(), facts.others.end(),
                                   [&](const auto* other) { return !other->fit_alone && test(*other); });
  return count > 0 && static_cast<std::size_t>(count) * 2 >= facts.other_voters;
}

/// Whether `count` voters are a majority of the cluster.
bool is_majority(std::ptrdiff_t count, const health_facts& facts) {
  return static_cast<std::size_t>(count) * 2 > facts.other_voters + 1;
}

/// A stall is this member's fault if a majority does better without it, or if the disk hangs.
bool has_faulty_disk(const health_facts& facts) {
  const auto prompt = std::ranges::count_if(
      facts.others, [](const auto* other) { return !other->shows(4) && !other->shows(5); });
  return facts.disk_stalled && (is_majority(prompt, facts) || facts.disk_wait > facts.limits.disk_hang_limit);
}

/// Notes the faulty actors without which the member serves nobody, or else all others.
void judge_actors(const health_facts& facts, bool essential, health_verdict& out) {
  for (const auto& fault : facts.actors.faults) {
    const bool guards_address = fault.where == msg::part::vip;
    if (guards_address && facts.balanced)
      continue;
    if ((guards_address || blocks_activation({fault.where})) == essential)
      note_fault(out, fault.where, fault.rule, fault.reason);
  }
}

void judge_service(const health_facts& facts, health_verdict& out) {
  judge_actors(facts, true, out);
  if (!facts.diverged.empty())
    note_fault(out, msg::part::state, 10, facts.diverged);
  if (facts.disk_full)
    note_fault(out, msg::part::log_disk, 6, "the disk is full");
  else if (has_faulty_disk(facts))
    note_fault(out, msg::part::log_disk, 4, "the disk stalls");
  if (!facts.address_trouble.empty())
    note_fault(out, msg::part::address, 7, facts.address_trouble);
  const auto faulty = msg::parts_of(out.faults);
  out.cannot_serve = blocks_activation(faulty) || !msg::duty_table::remaining(faulty).has(msg::duty::hold_address);
}

void judge_count(health_verdict& out, msg::part where, unsigned rule, std::uint32_t failures,
                 const std::string& what) {
  if (failures >= failures_in_a_row)
    note_fault(out, where, rule, what + ", " + std::to_string(failures) + " times in a row");
  else if (failures > 0)
    show_sign(out, rule);
}

} // namespace

bool elections_are_slow(const msg::member_digest& own, const health_facts& facts) {
  const auto stalling =
      std::ranges::count_if(facts.others, [](const auto* other) { return other->shows(4); }) +
      (own.shows(4) ? 1 : 0);
  // A member with better links can get the votes of those that this one does not hear.
  const auto others = facts.link_trouble.empty() ? facts.others.size() : facts.other_voters;
  return stalling > 0 && !is_majority(static_cast<std::ptrdiff_t>(others) + 1 - stalling, facts);
}

void own_health::ticked(raft::instant now, raft::duration meant) {
  const auto passed = now - last_tick_.value_or(now);
  last_tick_ = now;
  if (passed - meant > shortest_pause)
    running_since_ = now;
  if (supervisor_silent_)
    *supervisor_silent_ += std::min<raft::duration>(passed, most_counted_of_a_tick);
  const auto second = now.us / 1'000'000;
  if (seconds_.empty() || seconds_.back().second != second)
    seconds_.push_back({second, {}, {}});
  seconds_.back().most = std::max(seconds_.back().most, passed - meant);
  if (requests_still_) {
    *requests_still_ += std::min<raft::duration>(passed, most_counted_of_a_tick);
    seconds_.back().requests =
        std::max<raft::duration>(seconds_.back().requests, *requests_still_ - request_pulse);
  }
  while (seconds_.front().second <= second - seconds_looked_at)
    seconds_.pop_front();
}

raft::duration own_health::loop_late() const {
  if (seconds_.empty())
    return raft::duration{0};
  return std::max(seconds_.back().most,
                  seconds_[seconds_.size() - std::min<std::size_t>(2, seconds_.size())].most);
}

bool own_health::requests_stand_still() const {
  return requests_still_ && *requests_still_ >= requests_patience;
}

bool own_health::requests_hang() const {
  return requests_still_ && *requests_still_ >= std::chrono::minutes(1);
}

health_verdict own_health::judge(const health_facts& facts, raft::instant now) {
  health_verdict out;
  if (requests_stand_still())
    note_fault(out, msg::part::request_loop, 2, "its request event loop has been stalled for 2 s");
  judge_service(facts, out);
  // The first rule names the illness, so those that leave clients without service come first.
  if (facts.low_space)
    note_fault(out, msg::part::log_space, 6, "the disk is full");
  if (!facts.shortage.empty())
    note_fault(out, msg::part::capacity, 6, facts.shortage);
  if (facts.balanced && !facts.host.dead_link.empty())
    note_fault(out, msg::part::listener, 7,
               facts.host.dead_link + ", the interface of the API, has no carrier");
  judge_clock(facts, now, out);
  for (const auto& fault : facts.listeners)
    note_fault(out, fault.where, fault.rule, fault.reason);
  if (facts.listener_failures > 0)
    judge_count(out, msg::part::listener, 8, facts.listener_failures,
                "its API listener did not respond to a self-check");
  judge_check(facts, now, out);
  judge_file_root(facts, now, out);
  judge_actors(facts, false, out);
  out.unstable.add(facts.actors.unstable);
  judge_room(facts, out);
  judge_supervisor(out);
  judge_reach(facts, now, out);
  judge_loop(facts, now, out);
  judge_syncs(facts, now, out);
  judge_disk_wait(facts, now, out);
  if (has_lasted(badly_linked_since_, !facts.link_trouble.empty(), now, worse_links_for))
    name_illness(out, rule_of_links, facts.link_trouble);
  return out;
}

/// These signs appear while the write is still waiting, so the others see them before they judge their own disks.
void own_health::judge_disk_wait(const health_facts& facts, raft::instant now, health_verdict& out) {
  // Up to the last tick, because a pause since then has not been noticed yet.
  const auto tick = last_tick_.value_or(now);
  const auto waited = std::min(facts.disk_wait - (now - tick), tick - running_since_);
  if (waited > facts.limits.slow_write_limit())
    slow_write_until_ = now + facts.limits.slow_disk_memory;
  if (waited > facts.limits.disk_stall_limit)
    stalled_write_until_ = now + facts.limits.slow_disk_memory;
  if (now < slow_write_until_)
    show_sign(out, 5);
  if (now < stalled_write_until_)
    show_sign(out, 4);
}

/// The fault outlasts the majority that found it, or the failure of one witness would make this member a successor.
void own_health::judge_clock(const health_facts& facts, raft::instant now, health_verdict& out) {
  const auto& offsets = facts.clock_offsets;
  auto error = msg::outvoted_by({}, offsets, facts.other_voters + 1);
  const auto differing = std::ranges::count_if(offsets, msg::exceeds_clock_limit);
  const bool confirmed = is_majority(std::ssize(offsets) + 1 - differing, facts);
  // In a partial partition. Of an odd number of clocks, the median is within one limit of that member's.
  if (const auto& median = facts.median_offset;
      !error && !confirmed && median && facts.other_voters % 2 == 0 && msg::exceeds_clock_limit(*median / 2))
    error = -*median;
  if (has_lasted(outvoted_since_, error.has_value(), now, wrong_clock_for))
    clock_error_ = error;
  else if (differing == 0 || confirmed)
    clock_error_.reset();
  if (clock_error_)
    note_fault(out, msg::part::clock, 14, msg::describe_clock(*clock_error_) + " the majority's");
  else if (error)
    show_sign(out, 14);
}

void own_health::judge_supervisor(health_verdict& out) const {
  if (supervisor_silent_ && *supervisor_silent_ >= supervisor_patience)
    note_fault(out, msg::part::node, 3, "its supervisor has not responded for 3 s");
  else if (supervisor_silent_ && *supervisor_silent_ >= supervisor_patience / 2)
    show_sign(out, 3); // if all supervisors fall silent, the leader must know before its own rule applies
}

void own_health::judge_file_root(const health_facts& facts, raft::instant now, health_verdict& out) {
  if (!facts.file_root_trouble.empty()) {
    note_fault(out, msg::part::file_root, 13, facts.file_root_trouble);
    file_root_unstable_until_ = now + file_root_unstable_for;
  } else if (now < file_root_unstable_until_) {
    out.unstable.add(msg::part::file_root);
  }
  if (facts.file_root_stalled)
    name_illness(out, 13, "its file root does not respond");
}

void own_health::judge_check(const health_facts& facts, raft::instant now, health_verdict& out) {
  const auto service = std::ranges::find_if(facts.host.services, &msg::service_status::failing);
  const bool service_fails = service != facts.host.services.end();
  if (service_fails)
    note_fault(out, msg::part::services, 12, "service " + service->name + " is failing");
  if (service_fails || facts.host.check_failures >= failures_in_a_row)
    check_failed_until_ = now + failed_check_is_remembered;
  if (now < check_failed_until_)
    show_sign(out, 12);
  if (facts.host.check_failures > 0)
    judge_count(out, msg::part::services, 12, facts.host.check_failures,
                "the health check " + facts.host.check_outcome);
}

void own_health::judge_syncs(const health_facts& facts, raft::instant now, health_verdict& out) {
  const auto own = facts.host.sync_slow_us;
  const bool slow = own > slow_sync_us;
  if (slow)
    show_sign(out, 5);
  const auto faster = [own](const msg::member_digest& other) {
    return other.sync_p99_us != 0 && other.sync_p99_us * slower_by < own;
  };
  if (has_lasted(slow_since_, slow && half_of_the_others(facts, faster), now, slow_syncs_for))
    name_illness(out, 5,
                 "its syncs have taken " + std::to_string(own / 1000) +
                     " ms (p99) for 30 s, more than five times those of others");
}

/// A small disk always has little room: there a tenth of it is what counts.
void own_health::judge_room(const health_facts& facts, health_verdict& out) {
  const auto left = facts.host.disk_free;
  const bool shrinks = left < std::exchange(last_free_, left);
  const bool little = left < std::min(little_room, facts.host.disk_size / 10);
  short_of_room_ = little && (short_of_room_ || shrinks);
  if (short_of_room_)
    name_illness(out, 6,
                 "the disk of its log has " + std::to_string(left >> 20U) + " MiB left and is filling up");
}

void own_health::judge_loop(const health_facts& facts, raft::instant now, health_verdict& out) {
  // An operator who raises the election timeout for a busy host accepts longer delays.
  const auto limit = std::max<raft::duration>(late_turn, facts.election_timeout * 2 / 5);
  const auto late = std::count_if(seconds_.begin(), seconds_.end(), [limit](const late_second& one) {
    return std::max(one.most, one.requests) > limit;
  });
  if (late >= 2)
    show_sign(out, 9);
  const auto in_time = [](const msg::member_digest& other) { return !other.shows(9); };
  const bool alone_late = late >= late_seconds_that_count && half_of_the_others(facts, in_time);
  if (has_lasted(late_since_, alone_late, now, late_loop_for))
    name_illness(out, 9,
                 "its event loop was more than " + std::to_string(limit / std::chrono::milliseconds(1)) +
                     " ms late in " + std::to_string(late) + " of 10 s, and those of others were not");
}

void own_health::judge_reach(const health_facts& facts, raft::instant now, health_verdict& out) {
  const auto count = std::count_if(facts.others.begin(), facts.others.end(), [&](const auto* other) {
    return facts.active_term != 0 && other->unreached_term == facts.active_term;
  });
  // The word of a single member may be its own trouble.
  if (count >= 2 && static_cast<std::size_t>(count) * 2 > facts.other_voters)
    unreached_until_ = now + unreached_is_remembered;
  if (now < unreached_until_)
    name_illness(out, 11, "most other members receive its heartbeats, but their calls to its API fail");
}

} // namespace holdfast::consensus
