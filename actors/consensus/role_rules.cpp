#include "actors/consensus/role_rules.hpp"

#include "actors/consensus/link_rule.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <tuple>
#include <utility>

namespace holdfast::consensus {

namespace {

constexpr std::size_t moves_until_it_stays = 3;
constexpr auto moves_are_counted_for = std::chrono::minutes(10);
constexpr auto role_stays_for = std::chrono::hours(1);
constexpr auto rule_rests_for = std::chrono::minutes(1);
constexpr unsigned rule_of_room = 6;
constexpr unsigned rule_of_reach = 11;
constexpr unsigned rule_of_services = 12;
constexpr unsigned rule_of_file_root = 13;
/// A request notices a failed file root at once, and an idle member only at its next probe, up to a second later.
/// A stall shows on the others up to 1.5 s after they were asked to sync.
constexpr auto others_probe_roots_within = std::chrono::milliseconds(2500);
/// No carrier, a dead listener, a failing health check, file root or clock: clients get no service although consensus works.
constexpr std::array outage_rules{7U, 8U, 12U, 13U, 14U};
/// A check that fails wherever the role goes would move it forever. So many moves in a row, each this soon after the last, show
/// that.
constexpr std::size_t futile_moves = 8;
constexpr auto futile_within = std::chrono::seconds(10);

bool is_outage(unsigned rule) {
  return std::ranges::count(outage_rules, rule) > 0;
}

/// A failed or stuck actor costs a duty too, and also counts toward the three moves.
bool loses_duty(unsigned rule) {
  return is_outage(rule) || rule == 1 || rule == 2;
}

bool reports_actors(const msg::member_digest& digest) {
  constexpr std::array<std::string_view, 3> earlier{"0.1.", "0.2.", "0.3."};
  return std::ranges::none_of(earlier, [&](std::string_view release) { return digest.version.starts_with(release); });
}

bool judges_its_clock(const msg::member_digest& digest) {
  return !digest.fit_alone && reports_actors(digest) && !digest.version.starts_with("0.4.");
}

/// Whether the role would be better off on that member. `rule`: 0 for a cause that is no illness.
bool is_better_off(const role_situation& present, const role_candidate& other, unsigned rule) {
  const auto its = standing_of(other.digest, present.needs_address);
  if (present.own.cannot_serve || present.own.low_space)
    return its <= standing::ill;
  if (present.own.faults.has(msg::part::capacity) && its <= standing::ill && other.digest)
    return offers_more(*other.digest, present.own);
  if (present.own.draining) // a member that has only just recovered would soon return the role
    return its <= standing::ill && (!other.digest || msg::duty_table::remaining(other.digest->unstable) == msg::all_duties);
  // A member that lacks services looks healthy only because it would not run them.
  if (rule == rule_of_services && present.service_fails &&
      other.services < present.own.services.value_or(msg::service_counts{}).defined)
    return false;
  // The actor is repaired within seconds here, and may have failed there for good without being reported.
  if ((rule == 1 || rule == 2) && other.digest && !reports_actors(*other.digest))
    return false;
  // Its sign of R8 comes from another port, so the duties decide.
  if (rule == 8 && its == standing::ill &&
      !other.digest->faults.common_with({msg::part::boot_listener, msg::part::etcd_listener}).empty())
    return offers_more(*other.digest, present.own);
  if (loses_duty(rule) && its == standing::ill) // the sign of R1 or R2 may be that of another actor
    return offers_more(*other.digest, present.own) && (!is_outage(rule) || !other.digest->shows(rule));
  if (its != standing::well || (rule == rule_of_links && !other.better_links))
    return false;
  if (rule == 0)
    return true;
  // This member still serves, so the other one must be known to be free of the same trouble.
  if (!other.digest || other.digest->fit_alone || other.digest->shows(rule))
    return false;
  return rule != rule_of_room ||
         other.digest->disk_free >= std::max(little_room, 2 * std::min(present.own.disk_free, little_room));
}

} // namespace

bool has_median_clock(const msg::member_digest& digest) {
  return judges_its_clock(digest) && digest.unheard == 0 && !digest.shows(14);
}

msg::member_digest digest_for(const msg::member_digest* reader, msg::member_digest own) {
  // Earlier releases know this part, which costs the same duty.
  if (reader != nullptr && own.faults.has(msg::part::capacity) && (reader->version.starts_with("0.4.") || reader->version.starts_with("0.5.")))
    own.faults.add(msg::part::log_space);
  if (reader == nullptr || judges_its_clock(*reader))
    return own;
  for (auto* cause : {&own.illness, &own.leaves_for}) {
    if (*cause == "R14")
      *cause = msg::rule_name(rule_of_reach);
  }
  return own;
}

standing standing_of(const std::optional<msg::member_digest>& digest, bool needs_address) {
  if (!digest)
    return needs_address ? standing::barred : standing::well;
  if (digest->cannot_serve || digest->low_space)
    return standing::useless;
  if (digest->draining || digest->crashes >= too_many_crashes || (needs_address && !digest->fit))
    return standing::barred;
  const bool stable = msg::duty_table::remaining(digest->unstable) == msg::all_duties;
  return digest->illness.empty() && stable ? standing::well : standing::ill;
}

void past_moves::note(const std::string& cause, raft::instant now) {
  ++counts_[cause];
  if (cause == "asked" || cause == "drain") {
    moves_.clear();
    stays_until_ = {};
    outage_moves_ = 0;
  }
  const auto rule = msg::rule_number(cause);
  if (loses_duty(rule)) {
    const auto since = now - std::exchange(last_outage_move_, now);
    const bool futile =
        since < futile_within + (outage_moves_ >= futile_moves ? rule_rests_for : std::chrono::minutes(0));
    outage_moves_ = futile ? outage_moves_ + 1 : 1;
  }
  if (rule == 0 || is_outage(rule))
    return;
  moves_.push_back({cause, now});
  if (moves_.size() > moves_until_it_stays)
    moves_.pop_front();
  if (moves_.size() == moves_until_it_stays && now - moves_.front().at <= moves_are_counted_for)
    stays_until_ = now + role_stays_for;
}

bool past_moves::outage_follows_role(raft::instant now) const {
  return outage_moves_ >= futile_moves && now - last_outage_move_ < rule_rests_for;
}

bool offers_more(const msg::member_digest& other, const msg::member_digest& own) {
  auto faulty = other.faulty_parts();
  faulty.add(other.unstable.common_with(own.faulty_parts()));
  return msg::can_do_more(msg::duty_table::remaining(faulty), own.duties());
}

bool past_moves::lately_by(const std::string& rule, raft::instant now) const {
  return std::any_of(moves_.begin(), moves_.end(),
                     [&](const move& one) { return one.rule == rule && now - one.at < rule_rests_for; });
}

std::string cause_to_leave(const msg::member_digest& own, bool activated) {
  if (own.cannot_serve)
    return own.illness;
  if (own.draining)
    return "drain";
  if (!own.illness.empty())
    return own.illness;
  return !activated && own.crashes >= too_many_crashes ? "crashes" : "";
}

std::optional<role_move> role_rules(const role_situation& present, const past_moves& past,
                                    raft::instant now) {
  auto cause = cause_to_leave(present.own, present.activated);
  if (cause.empty())
    return std::nullopt;
  const auto rule = msg::rule_number(cause);
  // A role that stays where it serves nobody, or soon will not, helps nobody.
  const bool may_wait = rule != 0 && rule != rule_of_room && !present.own.cannot_serve;
  if (may_wait &&
      (loses_duty(rule) ? past.outage_follows_role(now) : past.too_often(now) || past.lately_by(cause, now)))
    return std::nullopt;
  if (may_wait && rule == rule_of_file_root && present.ill_for < others_probe_roots_within)
    return std::nullopt;
  // A member that still serves is better than none for the many slow syncs that a move takes.
  if (may_wait && present.slow_elections && !loses_duty(rule) && rule != rule_of_reach)
    return std::nullopt;
  const auto order = [&](const role_candidate& one) {
    const auto duties = one.digest ? one.digest->duties() : msg::all_duties;
    return std::tuple(standing_of(one.digest, present.needs_address), ~duties.bits, ~one.services, ~one.priority,
                      one.behind);
  };
  const role_candidate* best = nullptr;
  for (const auto& other : present.others) {
    if (other.ready && is_better_off(present, other, rule) &&
        (best == nullptr || order(other) < order(*best)))
      best = &other;
  }
  if (best == nullptr)
    return std::nullopt;
  return role_move{std::move(cause), best->id};
}

} // namespace holdfast::consensus
