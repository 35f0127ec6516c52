// The part of the consensus actor that looks after the active role: it judges this member, exchanges digests with the
// others, and moves the role as role_rules says.
// Requirements: C-22, PRE-12.
#include "actors/consensus/consensus_actor.hpp"

#include "store/clock_offsets.hpp"
#include "util/log_line.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

namespace holdfast::consensus {

namespace {

constexpr auto digest_every = std::chrono::milliseconds(500);
/// What the actor vip and the API last said counts for so long.
constexpr auto fitness_counts_for = std::chrono::seconds(2);
constexpr auto unreached_counts_for = std::chrono::seconds(3);
/// For so long a member whose digests have ended counts as faulty, and then as unknown.
constexpr auto silence_counts_for = std::chrono::seconds(10);
/// Writes wait while a hand-over is tried, so one that failed is not tried again at once.
constexpr auto rest_after_an_attempt = std::chrono::seconds(5);
/// Added to the time limit of a hand-over, whose messages TCP may have to repeat several times.
constexpr raft::duration lossy_hand_over = std::chrono::milliseconds(1500);

std::int64_t time_of_day_us() {
  const auto since = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::microseconds>(since).count();
}

/// Figures alone can wait for the next regular digest.
bool is_news(msg::member_digest now, const msg::member_digest& told) {
  now.sync_p99_us = told.sync_p99_us;
  now.loop_late_us = told.loop_late_us;
  now.disk_free = told.disk_free;
  now.capacity = told.capacity;
  now.stored = told.stored;
  return now != told;
}

} // namespace

health_facts consensus_impl::facts_of_health(raft::instant at) const {
  const auto state = core_->status();
  health_facts out;
  out.actors = actors_;
  out.file_root_trouble = files_.root_trouble;
  out.file_root_stalled = files_.root_stalled;
  out.diverged = diverged_;
  out.disk_full = disk_full_;
  out.low_space = low_space_;
  out.shortage = shortage();
  out.disk_stalled = state.disk_stalled && !suspended_;
  out.disk_wait = state.disk_wait;
  out.limits = config_.limits;
  out.address_trouble = vip_.trouble;
  out.balanced = !vip_.managed;
  out.host = host_;
  out.election_timeout = config_.limits.election_timeout_min;
  out.listener_failures = listener_failures_;
  out.listeners = listener_faults_;
  out.link_trouble = link_verdict_.figures;
  if (core_->is_leader() && active_.epoch == state.term.value)
    out.active_term = state.term.value;
  for (const auto& member : core_->members().members) {
    if (!member.voter || member.id == state.self)
      continue;
    ++out.other_voters;
    const auto* digest = digests_.of(member.id, at);
    if (digest == nullptr)
      continue;
    out.others.push_back(digest);
    const auto offset = digests_.clock_offset(member.id, at, time_of_day_us());
    if (offset)
      out.clock_offsets.push_back(*offset);
    if (offset && has_median_clock(*digest))
      out.median_offset = offset;
  }
  return out;
}

void consensus_impl::examine() {
  if (dead_ || !core_)
    return;
  const auto at = now();
  lapses_.observe(active_node() == core_->self() && !core_->status().transferring, holds_lease(), at);
  compare_capacities();
  auto verdict = health_.judge(facts_of_health(at), at);
  if (const auto illness = msg::rule_name(verdict.rule); illness != own_.illness) {
    own_.illness = illness;
    ill_since_ = at;
    msg::log_line("own_health").with("rule", illness).with("reason", verdict.figures).info();
  }
  own_figures_ = std::move(verdict.figures);
  own_.cannot_serve = verdict.cannot_serve;
  own_.signs = static_cast<std::uint16_t>(verdict.signs | (vip_.last_add_failed ? 1U << sign_of_failed_add : 0U));
  own_.faults = msg::parts_of(verdict.faults);
  own_.unstable = verdict.unstable;
  faults_ = std::move(verdict.faults);
  const bool vip_speaks = at - vip_heard_ < fitness_counts_for;
  own_.fit = vip_speaks && vip_.fit_here;
  own_.holding = vip_speaks && vip_.holding;
  own_.draining = at < config_.memory->drained_until;
  own_.sync_p99_us = host_.sync_p99_us;
  own_.loop_late_us = static_cast<std::uint32_t>(
      std::min<std::int64_t>(health_.loop_late().count(), std::numeric_limits<std::uint32_t>::max()));
  own_.disk_free = host_.disk_free;
  own_.disk_size = host_.disk_size;
  own_.crashes = host_.crashes;
  own_.services = msg::count_services(host_.services);
  own_.version = config_.version;
  own_.low_space = low_space_ || space::is_low_on_memory(space_);
  own_.unheard = unheard_members();
  const bool unreached = at < unreached_until_ && unreached_ == active_node() && !follows_silence();
  own_.unreached_term = unreached ? core_->term().value : 0;
  // The core gives up for a disk by itself, so the cause must be known before anybody decides anything here.
  if (own_.cannot_serve && config_.memory->active == core_->self())
    return announce_leaving(own_.illness, own_figures_);
  // Once the role is back, the reason for which it left must not explain a crash.
  const bool is_back = !own_.leaves_for.empty() && core_->is_leader() && core_->term() > leaving_term_;
  if (at >= leaving_until_ || is_back)
    own_.leaves_for.clear();
  spread_digest();
}

void consensus_impl::announce_leaving(const std::string& cause, const std::string& figures, const std::string& user) {
  if (std::exchange(own_.leaves_for, cause) != cause || !own_.cannot_serve) {
    leaving_since_ = now() - (cause == "R4" ? core_->status().disk_wait : raft::duration{0});
    next_digest_ = {};
  }
  leaving_term_ = core_->term();
  leaving_user_ = user;
  leaving_figures_ = figures;
  leaving_until_ = now() + cause_counts_for;
  spread_digest();
}

void consensus_impl::spread_digest() {
  const auto at = now();
  if (!config_.digests || (at < next_digest_ && !is_news(own_, digest_told_)))
    return;
  next_digest_ = at + digest_every;
  digest_told_ = own_;
  digests_.forget_silent(at);
  for (const auto& [id, peer] : peers_)
    send(config_.digests, msg::digest_atom::value, to_string(id),
         msg::encode_digest({digest_for(digests_.of(id, at), own_), digests_.clocks_for(id, at, time_of_day_us())}));
  spread_view();
}

void consensus_impl::take_digest(const std::string& from, const std::string& bytes) {
  const auto id = raft::parse_node_id(from);
  const auto frame = msg::decode_digest(bytes);
  if (!id || !frame || !core_ || core_->members().find(*id) == nullptr)
    return;
  const auto* previous = digests_.of(*id, now());
  if (previous != nullptr && previous->draining != frame->digest.draining)
    next_digest_ = {}; // the sender waits for the echo
  digests_.take(*id, *frame, now());
}

void consensus_impl::take_unreached(const std::string& active) {
  unreached_ = raft::parse_node_id(active).value_or(raft::node_id{});
  unreached_until_ = unreached_.is_nil() ? raft::instant{} : now() + unreached_counts_for;
}

consensus_impl::admin_promise consensus_impl::drain(std::uint32_t seconds) {
  auto response = make_response_promise<admin_promise>();
  const auto began = now();
  config_.memory->drained_until = began + std::chrono::seconds(seconds);
  next_digest_ = {};
  rest_from_rules_ = {};
  examine();
  consider_activation();
  // The leader chooses the successor itself, and must respond before the virtual IP moves.
  if (dead_ || !core_ || core_->is_leader())
    response.deliver(msg::admin_result{true, {}, false});
  else
    pending_drains_.push_back({began, response});
  return response;
}

void consensus_impl::confirm_drains() {
  while (!pending_drains_.empty() && digests_.has_propagated(pending_drains_.front().began, now())) {
    pending_drains_.front().response.deliver(msg::admin_result{true, {}, false});
    pending_drains_.pop_front();
  }
}

bool consensus_impl::has_wrong_clock(raft::node_id member) const {
  const auto offset = digests_.clock_offset(member, now(), time_of_day_us());
  if (!offset || !msg::exceeds_clock_limit(*offset))
    return false;
  auto known = facts_of_health(now());
  known.clock_offsets.emplace_back(0); // this member's
  return msg::outvoted_by(*offset, known.clock_offsets, known.other_voters + 1).has_value();
}

std::optional<msg::member_digest> consensus_impl::digest_of(raft::node_id member) const {
  if (const auto* digest = digests_.of(member, now())) {
    auto heard = *digest;
    // A member that has just started has not judged its clock yet, and releases before 0.5.0 never do.
    if (heard.illness.empty() && has_wrong_clock(member)) {
      heard.illness = "R14";
      heard.faults.add(msg::part::clock);
    }
    if (is_too_small(heard)) { // release 0.5.0 does not say so itself
      heard.faults = heard.faulty_parts();
      heard.faults.add(msg::part::capacity);
      heard.illness = heard.illness.empty() ? "R6" : heard.illness;
    }
    return heard;
  }
  // Entries can pass without `links`, but digests cannot. Release 0.1.0 may send none at all.
  const auto* last = digests_.of(member, now(), silence_counts_for);
  if (last == nullptr || last->fit_alone)
    return std::nullopt;
  auto silent = *last;
  silent.faults.add(msg::part::links);
  silent.cannot_serve = true;
  return silent;
}

std::optional<role_move> consensus_impl::move_by_rules(bool activated) const {
  role_situation present{own_, activated, vip_.managed, {}, has_slow_elections(), now() - ill_since_};
  present.service_fails = std::ranges::any_of(host_.services, &msg::service_status::failing);
  for (const auto& one : candidates()) {
    if (!one.voter || one.observer)
      continue;
    auto digest = digest_of(one.peer.id);
    if (digest && digest->leaves_for == "asked") // a person who names a member that kept ending knows better
      present.activated = true;
    const bool ready = has_acknowledged(one) && can_take_over(one, config_.limits);
    present.others.push_back({one.peer.id, std::move(digest), ready, one.peer.behind, one.priority, one.services,
                              link_verdict_.better.contains(to_string(one.peer.id))});
  }
  return role_rules(present, config_.memory->moves, now());
}

bool consensus_impl::is_more_capable(raft::node_id member) const {
  const auto digest = digest_of(member);
  return !digest || offers_more(*digest, own_);
}

/// For a leader that could serve; one that cannot follows next_activation_step(). True when a hand-over began.
bool consensus_impl::hands_over_by_rule(const activation_facts& facts) {
  const bool activated = facts.holds_activation || facts.proposed;
  if (!facts.leader || !facts.own_term_applied || facts.transferring || letting_go_ > 0 ||
      own_.cannot_serve || cause_to_leave(own_, activated).empty())
    return false;
  if (attempt_term_ == core_->term() && now() < rest_from_rules_)
    return false;
  const auto move = move_by_rules(activated);
  if (!move)
    return false;
  attempt_term_ = core_->term();
  rest_from_rules_ = now() + rest_after_an_attempt;
  const std::string reason =
      move->cause == "drain" ? "it is drained"
      : move->cause == "crashes"
          ? "its daemon exited unexpectedly " + std::to_string(own_.crashes) + " times in ten minutes"
          : own_figures_;
  msg::log_line("hand_over").with("term", core_->term().value).with("reason", reason).warn();
  announce_leaving(move->cause, reason);
  const auto retransmissions = msg::rule_number(move->cause) == rule_of_links ? lossy_hand_over : raft::duration{0};
  begin_transfer(next_context_++, move->successor, config_.limits.election_timeout_max + retransmissions);
  return true;
}

/// Why the role is not handed to a member that a person names; empty: it is.
std::string consensus_impl::objection_to(raft::node_id target) const {
  const auto* digest = digests_.of(target, now());
  // It would hand the role straight back.
  if (digest != nullptr && !digest->illness.empty() && offers_more(own_, *digest))
    return "that member is unhealthy (rule " + digest->illness + "); see holdfast ha doctor";
  if (digest != nullptr && digest->shows(rule_of_links) && own_.illness.empty() && !own_.draining)
    return "that member has worse links than another (rule R15); see holdfast status";
  if (digest == nullptr || !digest->draining)
    return {};
  return "that member is drained; end its drain first, or name another member";
}

/// Puts each change of the active member down to a cause, as soon as another one leads.
void consensus_impl::note_active() {
  if (!core_)
    return;
  auto& memory = *config_.memory;
  const auto state = core_->status();
  if (memory.cluster !=
      core_->cluster()) // a node that joins a cluster was the active one of its own until then
    memory.active = {};
  track_changes();
  if (!memory.active.is_nil() && !state.leader.is_nil() && state.leader != memory.active) {
    const auto former = std::exchange(memory.active, {});
    const auto leaving = announcement_of(former);
    const bool announced = leaving.has_value();
    memory.last_cause = announced ? leaving->cause : std::string(msg::cause_lost);
    memory.moves.note(memory.last_cause, now());
    if (former == state.self && announced && memory.last_cause != "asked")
      msg::log_line("role_moved")
          .with("rule", memory.last_cause)
          .with("term", state.term.value)
          .with("to", to_string(state.leader))
          .with("reason", leaving_figures_)
          .journal("This member gave up the active role (" + memory.last_cause + "): " + leaving_figures_ +
                   ".")
          .warn();
  }
  if (const auto active = active_node(); !active.is_nil()) {
    memory.active = active;
    memory.cluster = core_->cluster();
  }
}

void consensus_impl::tell_health(msg::consensus_status& into) const {
  into.own = own_;
  into.faults = faults_;
  into.services = host_.services;
  into.own_figures = own_figures_;
  into.digests = digests_.rows(now(), time_of_day_us());
  into.view = view();
  into.role_moves_often = config_.memory->moves.too_often(now());
  into.last_move_cause = config_.memory->last_cause;
  into.active_changes = config_.memory->moves.counts();
}

bool consensus_impl::is_stalled(raft::node_id follower) const {
  return progress_.stalled_for(follower, now()) > stall_limit(digests_.of(follower, now()), config_.limits);
}

bool consensus_impl::has_slow_elections() const {
  return elections_are_slow(own_, facts_of_health(now()));
}

raft::duration consensus_impl::slow_write_time(raft::node_id follower) const {
  raft::duration most{0};
  for (const auto& peer : core_->peers()) {
    // Without a sign from the member itself, the delay may be that of the network or of this leader.
    const auto* digest = digests_.of(peer.id, now());
    const bool slow = digest != nullptr && !digest->cannot_serve && (digest->shows(4) || digest->shows(5));
    if (slow && (follower.is_nil() ? core_->members().is_voter(peer.id) : peer.id == follower))
      most = std::max(most, peer.latency);
  }
  return most > config_.limits.slow_write_limit() ? most : raft::duration{0};
}

std::uint64_t consensus_impl::unheard_members() const {
  const auto& members = core_->members().members;
  std::uint64_t out = 0;
  for (std::size_t at = 0; at < members.size(); ++at) {
    const auto id = members[at].id;
    const auto peer = peers_.find(id);
    const auto linked = linked_at_.find(id);
    // Release 0.1.0, with version 1, may send no digests, so only their end counts.
    const bool owes_digest = (config_.digests && peer != peers_.end() && peer->second.version > 1 &&
                              linked != linked_at_.end() && now() - linked->second > digest_book::fresh_for) ||
                             digests_.of(id, now(), std::chrono::minutes(1)) != nullptr;
    if (id != core_->self() && (peer == peers_.end() || (owes_digest && digests_.of(id, now()) == nullptr)))
      out |= std::uint64_t{1} << at;
  }
  return out;
}

void consensus_impl::tell_redundancy(msg::consensus_status& into) const {
  auto followers = candidates();
  std::size_t storing = 0;
  const bool stores_here = core_->status().disk_wait <= stall_limit(&own_, config_.limits);
  for (const auto& member : core_->members().members) {
    const bool self = member.id == core_->self();
    const auto digest = self ? own_ : digest_of(member.id).value_or(msg::member_digest{});
    const auto follows = [&](const successor_candidate& one) {
      return one.peer.id == member.id && !one.stalled && !one.peer.recovering &&
             one.silent < config_.limits.election_timeout_max;
    };
    const auto responds = [&](const successor_candidate& one) {
      return one.peer.id == member.id && one.silent < config_.limits.election_timeout_min;
    };
    const bool replicates = self ? stores_here : std::ranges::any_of(followers, follows);
    // A member that takes no entries looks current while nothing is written.
    const bool is_stopped = !self && digest.low_space && digest.faults.has(msg::part::log_disk);
    storing += member.voter && replicates && !is_stopped ? 1 : 0;
    auto& one = into.replicas.emplace_back(to_replica(member, digest));
    one.stores = member.voter && replicates && digest.duties().has(msg::duty::store_writes);
    one.responds = self || (peers_.contains(member.id) && std::ranges::any_of(followers, responds));
    one.has_files = one.has_files && std::ranges::count(config_.memory->preferences.without_files, member.id) == 0;
    one.takes_files = one.takes_files && (self ? !files_.full : std::ranges::count(files_.without_room, member.id) == 0);
  }
  // The routes that `cluster` published before its fault stay right while this member is active.
  const auto obstacles =
      active_node() == core_->self() ? own_.faults.without({msg::part::cluster}) : own_.faults;
  if (deletions_only_ && storing * 2 > into.voters)
    into.write_refusal = msg::low_space_refusal;
  else if (config_.gate->bar() != msg::write_bar::none)
    into.write_refusal = to_string(config_.gate->bar());
  else if (blocks_activation(obstacles))
    into.write_refusal = own_figures_;
  else if (storing * 2 <= into.voters)
    into.write_refusal = "no majority replicates the log";
  into.failure_tolerance = into.write_refusal.empty() ? failure_tolerance(into.replicas, into.voters) : 0;

  std::ranges::sort(followers, {}, preference_order);
  for (const auto& one : followers) {
    if (has_acknowledged(one) && !one.observer && one.health != standing::useless &&
        can_take_over(one, config_.limits) && peers_.contains(one.peer.id) &&
        objection_to(one.peer.id).empty())
      into.successors.push_back(to_string(one.peer.id));
  }
}

} // namespace holdfast::consensus
