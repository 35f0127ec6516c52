#include "actors/health/health_monitor.hpp"

#include "actors/health/plantable.hpp"
#include "actors/protocol/standby_json.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "findings/findings_clock.hpp"
#include "util/log_line.hpp"
#include "util/utf8_repair.hpp"
#include "util/wall_clock.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <ctime>

namespace holdfast::node {

namespace {

constexpr std::chrono::milliseconds judged_every{1000};
constexpr std::chrono::milliseconds oldest_sample{200};
constexpr std::chrono::milliseconds tick_slack{125}; ///< a tick that is a little early for a look takes it
constexpr std::chrono::seconds journal_patience{1};
constexpr std::chrono::milliseconds longest_shared_look{1200};
constexpr std::chrono::seconds outdated_after{3};
constexpr std::int64_t outvoted_clock_ms = 10'000;

std::chrono::nanoseconds cpu_of_process() {
  timespec used{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

msg::finding_change change_of(const findings::told_finding& told) {
  return {told.found.rule->id, to_string(told.found.how), told.found.member, told.member_name,
          told.found.what,     told.found.remedy,         told.since_ms,     told.ended_ms,
          told.found.cause_rule, told.found.cause_member, told.found.peers};
}

void note_in_journal(const findings::told_finding& told) {
  const bool began = told.ended_ms == 0;
  const auto about = told.member_name.empty() ? std::string() : " on " + told.member_name;
  // The journals of all members are shown together, also while the others do have a quorum.
  const auto what =
      told.found.rule->id == "no-quorum" ? "this member does not reach a majority" : told.found.what;
  msg::log_line line(began ? "finding_began" : "finding_ended");
  line.with("rule", told.found.rule->id).with("member", told.member_name);
  line.with("severity", to_string(told.found.how)).with("text", what);
  if (began && !told.found.remedy.empty())
    line.with("advice", told.found.remedy);
  if (!told.found.cause_rule.empty())
    line.with("cause", told.found.cause_rule);
  if (told.found.how == findings::severity::note)
    return line.info();
  line.journal("finding " + std::string(told.found.rule->id) +
               (began ? " began" + about + ": " + what : " ended" + about));
  if (!began)
    line.info();
  else if (told.found.how == findings::severity::error)
    line.error();
  else
    line.warn();
}

} // namespace

health_monitor::health_monitor(monitor_config config) : config_(std::move(config)) {
  record_.announced = config_.entries->newest();
}

boost::asio::awaitable<void> health_monitor::tick() {
  const auto self = shared_from_this();
  if (looking_.get() == 0 || steady::now() - look_began_ > outdated_after)
    co_await look_unless_younger(judged_every - tick_slack);
  announce_entries();
}

/// Those who come while a look is under way share it. Its task may belong to an actor that is suspended, so
/// they wait only briefly, and then replace it.
boost::asio::awaitable<void> health_monitor::look_unless_younger(std::chrono::milliseconds age) {
  if (health_ && steady::now() - looked_ < age)
    co_return;
  const auto before = looked_;
  if (looking_.get() != 0)
    co_await looking_.changed(looking_.version(), look_began_ + longest_shared_look);
  if (looked_ != before)
    co_return;
  const auto number = ++looks_;
  const auto began = look_began_ = steady::now();
  looking_.set(number);
  const std::shared_ptr<void> done(nullptr, [this, number](void*) {
    if (looking_.get() == number)
      looking_.set(0);
  });
  const auto& source = config_.source;
  const auto api =
      co_await source.ask->ask(config_.api, source.patience_with(msg::part::api), msg::health_atom::value);
  const auto pair = co_await source.ask->ask(config_.standby, source.patience_with(msg::part::standby),
                                             msg::status_atom::value);
  auto gathered = co_await source.report();
  if (looked_ > began && looking_.get() != number && steady::now() - began > longest_shared_look)
    co_return; // a newer look has ended meanwhile
  if (api.value) {
    api_ = *api.value;
    api_replied_ = steady::now();
  } else if (steady::now() - api_replied_ > outdated_after) {
    api_.health.reset();
  }
  if (pair.value) {
    pair_ = *pair.value;
    pair_replied_ = steady::now();
  } else if (steady::now() - pair_replied_ > outdated_after) {
    pair_.reset();
  }
  take(std::move(gathered));
}

/// Then nobody has observed for how long a condition holds.
bool health_monitor::beat_has_stopped() const {
  return steady::now() - looked_ > outdated_after &&
         (health_->able.is_faulty(msg::part::health) ||
          std::ranges::any_of(health_->actors, [](const msg::troubled_actor& one) {
            return one.name == "health" && one.state != "running";
          }));
}

void health_monitor::take(msg::member_health report) {
  health_ = std::make_shared<const msg::member_health>(std::move(report));
  const auto holds = beat_has_stopped() ? findings::hold_times::waived : findings::hold_times::applied;
  looked_ = steady::now();
  // Each node of a pair leads its own log, so only the epoch shows that the role has been elsewhere.
  const auto pair_epoch = pair_ ? pair_->fence.now.which.number : record_.pair_epoch;
  if (const auto& active = health_->consensus.active_id;
      !active.empty() && (active != record_.active || pair_epoch != record_.pair_epoch)) {
    record_.active = active;
    record_.pair_epoch = pair_epoch;
    record_.active_since_ms = msg::wall_ms();
  }
  if (const auto clock = protocol::clock_against_leader(*health_); clock.error_us >= 0)
    clock_ = clock; // else the last one is the best guess
  correct_journal();
  counters_.push_back(count());
  while (counters_.size() > 2 && looked_ - counters_[1].at >= judged_every - tick_slack)
    counters_.pop_front();
  record_.history.offer(*health_, counters_.back(), msg::wall_ms());
  auto supervision = config_.supervision ? config_.supervision->get() : nullptr;
  if (supervision &&
      looked_.time_since_epoch() - supervision->made.time_since_epoch() > std::chrono::seconds(2))
    supervision = nullptr;
  sample_ = std::make_shared<const msg::health_sample>(
      msg::health_sample{health_, counters_.front(), counters_.back(), std::move(supervision)});
  judge(holds);
}

/// The journal follows the leader's clock, unless the other members outvote it.
void health_monitor::correct_journal() {
  const auto& leader = health_->consensus.leader_id;
  const auto clock = protocol::clock_against_leader(*health_);
  const auto leader_skew = findings::measured_skew_ms(*health_, leader);
  const auto measured = std::ranges::count_if(health_->members, [](const auto& one) { return one.clock_error_us >= 0; });
  if (clock.error_us < 0 && clock_.error_us >= 0 && health_->members.size() > 1)
    return; // the last correction is the best guess
  const bool outvoted = measured > 1 && leader_skew && std::abs(*leader_skew) > outvoted_clock_ms;
  const auto ahead_ms = clock.offset_us / 1000 + (outvoted ? *leader_skew : 0);
  const auto others = std::ssize(health_->members) - 1;
  config_.entries->correct_by(std::chrono::milliseconds(ahead_ms), others > 0 && measured >= std::min<std::ptrdiff_t>(others, 2));
}

msg::member_counters health_monitor::count() {
  msg::member_counters out;
  out.at = looked_;
  out.cpu = cpu_of_process();
  out.applied = health_->consensus.applied_index;
  out.api = api_;
  out.uptime_s = static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::seconds>(looked_ - record_.started).count());
  out.active_since_ms = record_.active_since_ms;
  const auto cards = config_.source.directory->cards();
  std::vector<msg::actor_row> rows;
  for (const auto& card : cards)
    rows.push_back(card->row());
  rows = config_.named(std::move(rows));
  if (looked_ >= trends_due_) {
    trends_due_ = looked_ + judged_every - tick_slack;
    record_.trends.look(rows, health_->consensus.disk_free, looked_, msg::wall_ms());
    if (!health_->is_unresponsive(msg::part::vip))
      record_.trends.note_lapses(health_->vip.counters.lapsed, looked_);
  }
  const auto now_ns = steady::now().time_since_epoch().count();
  for (std::size_t at = 0; at < cards.size(); ++at) {
    const auto& recorder = cards[at]->recorder();
    auto& one = out.actors.emplace_back();
    one.row = std::move(rows[at]);
    one.times = recorder.times().take();
    for (const auto& [word, count] : recorder.words())
      one.words[runtime::word_text(word)] = count;
    if (const auto now = recorder.now(); now.number != 0) {
      one.now = runtime::word_text(now.word);
      one.now_ns = now_ns - now.began_ns;
    }
    one.waits_ns = recorder.waits_ns(now_ns);
    one.restarted_ms = record_.trends.restarted_ms(one.row.name);
  }
  return out;
}

void health_monitor::judge(findings::hold_times holds) {
  auto whole = *health_;
  whole.api = api_.health;
  whole.trends = record_.trends.current();
  auto pair = pair_ ? protocol::report_of(*pair_) : msg::pair_report{.paired = config_.source.is_paired()};
  auto members = findings::seen_from(std::move(whole), std::move(pair));
  if (members.front().standby.paired) // the health of a pair's node lists no members
    members.front().observer = config_.source.ha_state->get()->observer;
  const auto now_ms = msg::wall_ms();
  auto holding = reported_findings(findings::examine(members, static_cast<std::uint64_t>(now_ms / 1000)), members);
  for (const auto& told : record_.book.note(std::move(holding), members, looked_, now_ms, holds))
    note_in_journal(told);
}

/// As events of the API: cluster.EVENT.MEMBER.
void health_monitor::announce_entries() {
  if (!health_)
    return;
  for (const auto& entry : config_.entries->after(record_.announced)) {
    record_.announced = entry.number;
    if (entry.what.is_history)
      continue;
    caf::anon_send(
        config_.watchers, msg::notice_atom::value,
        std::make_shared<const msg::notice>(msg::notice{
            {entry.at_ms}, "cluster", entry.what.event, health_->consensus_id, entry.as_fields()}));
  }
}

/// When the disk does not answer in time, memory has the last entries.
boost::asio::awaitable<std::vector<journal_entry>> health_monitor::read_journal(msg::health_query query) {
  const auto since_ms = query.past_since_ms;
  const auto until_ms = query.past_until_ms;
  const auto most = query.past_entries;
  struct handed {
    std::mutex guard;
    std::optional<std::vector<journal_entry>> entries;
  };
  const auto box = std::make_shared<handed>();
  config_.entries->read(since_ms, most, [box](std::vector<journal_entry> entries) {
    const std::lock_guard lock(box->guard);
    box->entries = std::move(entries);
  }, until_ms);
  // It polls, because the journal's thread may outlive the loop, and so must not post to it.
  runtime::timer pause(co_await boost::asio::this_coro::executor);
  for (const auto until = steady::now() + journal_patience; steady::now() < until;) {
    pause.expires_after(std::chrono::milliseconds(5));
    co_await pause.async_wait(boost::asio::use_awaitable);
    const std::lock_guard lock(box->guard);
    if (box->entries)
      co_return std::move(*box->entries);
  }
  auto kept = config_.entries->after(0);
  std::erase_if(kept, [&](const journal_entry& entry) { return entry.at_ms < since_ms || entry.at_ms > until_ms; });
  kept.erase(kept.begin(), kept.end() - static_cast<std::ptrdiff_t>(std::min(kept.size(), most)));
  co_return kept;
}

boost::asio::awaitable<msg::member_health_ptr> health_monitor::report() {
  const auto self = shared_from_this();
  auto out = co_await config_.source.report();
  if (steady::now() - looked_ < outdated_after)
    out.trends = record_.trends.current();
  co_return std::make_shared<const msg::member_health>(std::move(out));
}

boost::asio::awaitable<msg::health_answer_ptr> health_monitor::answer(msg::health_query query) {
  const auto self = shared_from_this();
  msg::health_answer out;
  if (query.history)
    out.history = record_.history.kept();
  if (query.past_entries > 0)
    out.journal = co_await read_journal(query);
  co_await look_unless_younger(query.sample ? oldest_sample : outdated_after);
  if (query.findings_after) {
    for (const auto& told : record_.book.after(*query.findings_after))
      out.findings.push_back(change_of(told));
  }
  out.findings_place = record_.book.place();
  out.journal_place = query.journal_after.value_or(config_.entries->newest());
  for (const auto& entry : config_.entries->after(query.journal_after.value_or(UINT64_MAX))) {
    out.journal.push_back(entry);
    out.journal_place = entry.number;
  }
  if (query.sample)
    out.sample = sample_;
  for (const auto& told : record_.book.after(0))
    out.standing.push_back({told.found.rule->id, to_string(told.found.how), told.found.cause_rule});
  out.clock_offset_us = clock_.offset_us;
  out.clock_error_us = clock_.error_us;
  co_return std::make_shared<const msg::health_answer>(std::move(out));
}

void health_monitor::describe_state(runtime::actor_state& out) const {
  out.add("samples", "{}", looks_);
  if (!health_)
    return;
  out.add("last sample", "{} ms ago", runtime::in_ms(steady::now() - looked_));
  out.add("unresponsive", "{}", fmt::join(health_->unresponsive, ", "));
}

} // namespace holdfast::node
