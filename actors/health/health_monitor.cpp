#include "actors/health/health_monitor.hpp"

#include "actors/runtime/clock.hpp"
#include "findings/health_fields.hpp"
#include "util/json_text.hpp"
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

std::chrono::nanoseconds cpu_of_process() {
  timespec used{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

std::string finding_json(const findings::told_finding& told) {
  return msg::json_object()
      .text("Rule", told.found.rule->id)
      .text("Severity", to_string(told.found.how))
      .text("Member", told.found.member)
      .text("MemberName", told.member_name)
      .text("What", told.found.what)
      .text("Remedy", told.found.remedy)
      .raw("Since", std::to_string(told.since_ms))
      .raw("Ended", std::to_string(told.ended_ms))
      .take();
}

void note_in_journal(const findings::told_finding& told) {
  if (told.found.how == findings::severity::note)
    return;
  const bool began = told.ended_ms == 0;
  const auto about = told.member_name.empty() ? std::string() : " on " + told.member_name;
  // The journals of all members are shown together, also while the others do have a quorum.
  const auto what =
      told.found.rule->id == "no-quorum" ? "this member does not reach a majority" : told.found.what;
  msg::log_line(began ? "finding_began" : "finding_ended")
      .with("rule", told.found.rule->id)
      .with("member", told.member_name)
      .journal("finding " + std::string(told.found.rule->id) +
               (began ? " began" + about + ": " + what : " ended" + about))
      .info();
}

/// An earlier health, with the actors as they are now.
rapidjson::Document with_present_actors(const rapidjson::Value& earlier,
                                        const std::vector<actor_counters>& actors) {
  rapidjson::Document out;
  auto& memory = out.GetAllocator();
  out.CopyFrom(earlier, memory);
  rapidjson::Value rows{rapidjson::kArrayType};
  for (const auto& one : actors) {
    rapidjson::Value row{rapidjson::kObjectType};
    row.AddMember("Name", rapidjson::Value{one.row.name.c_str(), memory}, memory);
    row.AddMember("State", rapidjson::Value{one.row.state.c_str(), memory}, memory);
    row.AddMember("Restarts", std::uint64_t{one.row.restarts}, memory);
    row.AddMember("LastError", rapidjson::Value{msg::as_utf8(one.row.last_error).c_str(), memory}, memory);
    rows.PushBack(row, memory);
  }
  out.RemoveMember("Trends");
  out.RemoveMember("Actors");
  out.AddMember("Actors", rows, memory);
  return out;
}

} // namespace

health_monitor::health_monitor(monitor_config config)
    : config_(std::move(config)), announced_(config_.entries->newest()) {}

boost::asio::awaitable<void> health_monitor::tick() {
  const auto self = shared_from_this();
  if (!looking_.get())
    co_await look_unless_younger(judged_every - tick_slack);
  announce_entries();
}

/// Those who come while a look is under way share it.
boost::asio::awaitable<void> health_monitor::look_unless_younger(std::chrono::milliseconds age) {
  if (!members_.empty() && steady::now() - looked_ < age)
    co_return;
  if (looking_.get())
    co_return co_await looking_.changed(looking_.version(), steady::time_point::max());
  looking_.set(true);
  const std::shared_ptr<void> done(nullptr, [this](void*) { looking_.set(false); });
  const auto report = co_await config_.report();
  take(report);
}

void health_monitor::take(const msg::api_report& report) {
  const auto keep = [this](member_counters newest) {
    counters_.push_back(std::move(newest));
    while (counters_.size() > 2 && looked_ - counters_[1].at >= judged_every - tick_slack)
      counters_.pop_front();
  };
  rapidjson::Document health;
  const bool reported = msg::parse_object(report.health, health);
  if (!reported && members_.empty())
    return;
  looked_ = steady::now();
  sample_.clear();
  // The actor `cluster` makes the report, and may itself be suspended, stuck or failed. The cards still tell that. Other findings
  // stay as they were, and no other line of a sample is told as new.
  if (!reported) {
    msg::api_report unchanged;
    unchanged.reads = counters_.back().reads;
    unchanged.write_times = counters_.back().write_times;
    keep(count(unchanged, this->health()));
    judge(with_present_actors(this->health(), counters_.back().actors),
          msg::json_of(members_.front().standby));
    sample_ = sample_lines(this->health(), counters_.front(), counters_.back());
    std::erase_if(sample_, [](const msg::console_line& line) { return line.kind != "actor"; });
    return;
  }
  if (auto active = findings::text(health, "Active"); !active.empty() && active != active_) {
    active_ = std::move(active);
    active_since_ms_ = msg::wall_ms();
  }
  if (const auto clock = clock_against_leader(health);
      clock.error_us >= 0) { // else the last one is the best guess
    clock_ = clock;
    config_.entries->correct_by(std::chrono::milliseconds(clock.offset_us / 1000));
  }
  keep(count(report, health));
  history_.offer(health, counters_.back(), msg::wall_ms());
  judge(std::move(health), report.standby);
}

member_counters health_monitor::count(const msg::api_report& report, const rapidjson::Value& health) {
  member_counters out;
  out.at = looked_;
  out.cpu = cpu_of_process();
  out.applied = findings::number(health, "AppliedIndex");
  out.reads = report.reads;
  out.write_times = report.write_times;
  out.connections = report.connections;
  out.resident_bytes = report.resident_bytes;
  out.uptime_s = static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::seconds>(looked_ - started_).count());
  out.active_since_ms = active_since_ms_;
  const auto cards = config_.directory->cards();
  std::vector<msg::actor_row> rows;
  for (const auto& card : cards)
    rows.push_back(card->row());
  rows = config_.named(std::move(rows));
  if (looked_ >= trends_due_) {
    trends_due_ = looked_ + judged_every - tick_slack;
    trends_.look(rows, findings::number(health, "DiskFree"), looked_, msg::wall_ms());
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
    one.restarted_ms = trends_.restarted_ms(one.row.name);
  }
  return out;
}

void health_monitor::judge(rapidjson::Document health, const std::string& standby) {
  rapidjson::Document seen;
  if (msg::parse_object(trends_.json(), seen))
    health.AddMember("Trends", rapidjson::Value{seen, health.GetAllocator()}, health.GetAllocator());
  rapidjson::Document pair;
  if (!msg::parse_object(standby, pair))
    pair.SetNull();
  members_ = findings::seen_from(std::move(health), std::move(pair));
  const auto now_ms = msg::wall_ms();
  auto holding = findings::examine(members_, static_cast<std::uint64_t>(now_ms / 1000));
  for (const auto& told : book_.note(std::move(holding), members_, looked_, now_ms))
    note_in_journal(told);
}

/// As events of the API: cluster.EVENT.MEMBER.
void health_monitor::announce_entries() {
  if (members_.empty())
    return;
  for (const auto& entry : config_.entries->after(announced_)) {
    announced_ = entry.number;
    config_.announce(std::make_shared<const msg::notice>(
        msg::notice{{entry.at_ms}, "cluster", entry.what.event, members_.front().id, to_json(entry)}));
  }
}

/// When the disk does not answer in time, memory has the last entries.
boost::asio::awaitable<std::vector<journal_entry>> health_monitor::read_journal(std::int64_t since_ms,
                                                                                std::size_t most) {
  struct handed {
    std::mutex guard;
    std::optional<std::vector<journal_entry>> entries;
  };
  const auto box = std::make_shared<handed>();
  config_.entries->read(since_ms, most, [box](std::vector<journal_entry> entries) {
    const std::lock_guard lock(box->guard);
    box->entries = std::move(entries);
  });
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
  std::erase_if(kept, [since_ms](const journal_entry& entry) { return entry.at_ms < since_ms; });
  kept.erase(kept.begin(), kept.end() - static_cast<std::ptrdiff_t>(std::min(kept.size(), most)));
  co_return kept;
}

boost::asio::awaitable<msg::health_answer> health_monitor::answer(msg::health_query query) {
  const auto self = shared_from_this();
  msg::health_answer out;
  if (query.history)
    out.lines.push_back(history_.line());
  if (query.past_entries > 0) {
    const auto past = co_await read_journal(query.past_since_ms, query.past_entries);
    for (const auto& entry : past)
      out.lines.push_back({"journal", to_json(entry)});
  }
  if (query.sample)
    co_await look_unless_younger(oldest_sample);
  if (query.findings_after) {
    for (const auto& told : book_.after(*query.findings_after))
      out.lines.push_back({"finding", finding_json(told)});
  }
  out.findings_place = book_.place();
  out.journal_place = query.journal_after.value_or(config_.entries->newest());
  for (const auto& entry : config_.entries->after(query.journal_after.value_or(UINT64_MAX))) {
    out.lines.push_back({"journal", to_json(entry)});
    out.journal_place = entry.number;
  }
  if (query.sample && !members_.empty()) {
    if (sample_.empty())
      sample_ = sample_lines(health(), counters_.front(), counters_.back());
    out.sample = sample_;
  }
  for (const auto& told : book_.after(0))
    out.standing.push_back({told.found.rule->id, to_string(told.found.how)});
  out.trends = trends_.json();
  out.clock_offset_us = clock_.offset_us;
  out.clock_error_us = clock_.error_us;
  co_return out;
}

} // namespace holdfast::node
