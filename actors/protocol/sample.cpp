#include "actors/protocol/sample.hpp"

#include "findings/health_fields.hpp"
#include "util/json_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace holdfast::node {

namespace {

using findings::flag;
using findings::for_each_in;
using findings::number;
using findings::text;
using findings::whole;
using runtime::time_histogram;

constexpr std::size_t samples_of_history = 360;
constexpr std::array<const char*, 11> history_keys{"Writes",    "Reads",      "P50Us",      "P99Us",
                                                   "SyncP99Us", "LoopLateUs", "CpuPercent", "Rss",
                                                   "DiskFree",  "Behind",     "Active"};

/// One digit after the point, and none for a whole number.
std::string rounded(double figure) {
  const auto tenths = std::llround(figure * 10);
  return tenths % 10 == 0 ? std::to_string(tenths / 10) : fmt::format("{}.{}", tenths / 10, tenths % 10);
}

/// A counter that began anew has counted nothing.
std::uint64_t gained(std::uint64_t before, std::uint64_t now) {
  return now > before ? now - before : 0;
}

std::uint64_t whole_us(std::int64_t ns) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(ns, 0)) / 1000;
}

/// What happened between two moments.
struct interval {
  const member_counters& before;
  const member_counters& now;

  [[nodiscard]] double per_second(std::uint64_t count) const {
    const auto seconds = std::chrono::duration<double>(now.at - before.at).count();
    return seconds > 0 ? static_cast<double>(count) / seconds : 0;
  }
  [[nodiscard]] double percent_of_time(std::uint64_t ns) const { return per_second(ns) / 1e7; }
  /// What a start replays was not written now.
  [[nodiscard]] double writes() const {
    return before.applied == 0 ? 0 : per_second(gained(before.applied, now.applied));
  }
  [[nodiscard]] double reads() const { return per_second(gained(before.reads, now.reads)); }
  [[nodiscard]] double cpu_percent() const {
    return percent_of_time(static_cast<std::uint64_t>((now.cpu - before.cpu).count()));
  }
  /// The counts begin anew with each life of the API.
  [[nodiscard]] std::uint64_t write_us(unsigned percent) const {
    const bool anew = !std::ranges::equal(before.write_times, now.write_times, std::less_equal{});
    return time_histogram::percentile(anew ? time_histogram::snapshot{} : before.write_times, now.write_times,
                                      percent);
  }
};

bool is_active(const rapidjson::Value& health) {
  return !text(health, "Active").empty() && text(health, "Active") == text(health, "ConsensusID");
}

std::uint64_t behind_commit(const rapidjson::Value& health) {
  return gained(number(health, "AppliedIndex"), number(health, "CommitIndex"));
}

/// The row of a list that has this text under that key; an empty object when there is none.
const rapidjson::Value& row_with(const rapidjson::Value& health, const char* list, const char* key,
                                 const std::string& wanted) {
  static const rapidjson::Value none{rapidjson::kObjectType};
  const auto* found = &none;
  for_each_in(health, list,
              [&](const rapidjson::Value& row) { found = text(row, key) == wanted ? &row : found; });
  return *found;
}

std::string node_json(const rapidjson::Value& health, const interval& span) {
  const auto clock = clock_against_leader(health);
  const auto* vip = findings::object_in(health, "Vip");
  const auto role = text(health, "Role");
  return msg::json_object()
      .text("Role", role.empty() ? "unknown" : role)
      .flag("Active", is_active(health))
      .text("ActiveID", text(health, "Active"))
      .raw("ActiveSinceMs", std::to_string(span.now.active_since_ms))
      .number("Voters", number(health, "Voters"))
      .text("Version", text(health, "Version"))
      .flag("Draining", flag(health, "Draining"))
      .text("Illness", text(health, "Illness"))
      .text("WriteRefusal", text(health, "WriteRefusal"))
      .raw("FailureTolerance", std::to_string(whole(health, "FailureTolerance")))
      .number("Term", number(health, "Term"))
      .number("Commit", number(health, "CommitIndex"))
      .number("Applied", number(health, "AppliedIndex"))
      .number("Last", number(health, "LastIndex"))
      .number("Behind", behind_commit(health))
      .raw("Writes", rounded(span.writes()))
      .raw("Reads", rounded(span.reads()))
      .number("P50Us", span.write_us(50))
      .number("P99Us", span.write_us(99))
      .number("SyncP99Us", number(health, "SyncP99Us"))
      .number("LoopLateUs", number(health, "LoopLateUs"))
      .raw("CpuPercent", rounded(span.cpu_percent()))
      .number("Rss", span.now.resident_bytes)
      .number("DiskFree", number(health, "DiskFree"))
      .number("DiskSize", number(health, "DiskSize"))
      .raw("ClockOffsetUs", std::to_string(clock.offset_us))
      .raw("ClockErrorUs", std::to_string(clock.error_us))
      .number("Uptime", span.now.uptime_s)
      .number("Connections", span.now.connections)
      .number("LeaseLeftMs", vip != nullptr ? number(*vip, "LeaseLeftMs") : 0)
      .take();
}

std::string texts_json(const std::vector<std::string>& texts) {
  std::vector<std::string> quoted;
  std::ranges::transform(texts, std::back_inserter(quoted),
                         [](const auto& one) { return msg::json_string(one); });
  return msg::json_list(quoted);
}

std::string actor_json(const actor_counters& now, const interval& span) {
  const auto& row = now.row;
  const auto earlier =
      std::ranges::find_if(span.before.actors, [&](const auto& one) { return one.row.name == row.name; });
  const auto& before =
      earlier != span.before.actors.end() && earlier->row.messages <= row.messages ? *earlier : now;
  const auto messages = gained(before.row.messages, row.messages);
  const auto busy_ns = gained(before.row.busy_ns, row.busy_ns);
  msg::json_object words;
  for (const auto& [word, count] : now.words) {
    const auto counted = before.words.find(word);
    if (const auto more = gained(counted == before.words.end() ? 0 : counted->second, count); more > 0)
      words.raw(word, rounded(span.per_second(more)));
  }
  return msg::json_object()
      .text("Actor", row.name)
      .text("Parent", row.parent)
      .text("State", row.state != "running" ? row.state
                     : now.now.empty()      ? "idle"
                                            : "working")
      .number("Mailbox", row.mailbox)
      .number("High", row.mailbox_high)
      .raw("PerSecond", rounded(span.per_second(messages)))
      .raw("BusyPercent", rounded(span.percent_of_time(busy_ns)))
      .number("MeanUs", messages == 0 ? 0 : busy_ns / messages / 1000)
      .number("P99Us", time_histogram::percentile(before.times, now.times, 99))
      .number("WaitUs", messages == 0 && row.mailbox == 0 ? 0 : whole_us(now.waits_ns))
      .text("Now", now.now)
      .number("NowUs", whole_us(now.now_ns))
      .number("Restarts", row.restarts)
      .raw("StartedMs", std::to_string(row.started_ms))
      .text("LastError", row.last_error)
      .raw("LastErrorMs", std::to_string(now.restarted_ms))
      .raw("Watches", texts_json(row.watches))
      .raw("WatchedBy", texts_json(row.watched_by))
      .raw("Words", words.take())
      .take();
}

std::string link_json(const rapidjson::Value& member, const rapidjson::Value& health) {
  const auto id = text(member, "ConsensusID");
  const auto& link = row_with(health, "Links", "ConsensusID", id);
  msg::json_object out;
  out.text("Peer", id)
      .text("PeerName", text(member, "Name"))
      .flag("Up", flag(link, "Up"))
      .flag("Bulk", flag(link, "Bulk"))
      .text("Trouble", text(link, "Trouble"))
      .raw("ClockOffsetUs", std::to_string(whole(member, "ClockOffsetUs")))
      .raw("ClockErrorUs", std::to_string(whole(member, "ClockErrorUs")));
  if (flag(member, "WithoutConsole"))
    out.flag("WithoutConsole", true);
  if (const auto& progress = row_with(health, "Progress", "ConsensusID", id); !progress.ObjectEmpty())
    out.number("Behind", number(progress, "Behind")).number("SilentMs", number(progress, "SilentMs"));
  return out.take();
}

} // namespace

clock_difference clock_against_leader(const rapidjson::Value& health) {
  const auto leader = text(health, "Leader");
  if (leader == text(health, "ConsensusID"))
    return {0, 0};
  const auto& row = row_with(health, "Members", "ConsensusID", leader);
  const auto error_us = whole(row, "ClockErrorUs");
  return error_us < 0 ? clock_difference{} : clock_difference{-whole(row, "ClockOffsetUs"), error_us};
}

std::vector<msg::console_line> sample_lines(const rapidjson::Value& health, const member_counters& before,
                                            const member_counters& now) {
  const interval span{before, now};
  std::vector<msg::console_line> out;
  out.push_back({"node", node_json(health, span)});
  for (const auto& actor : now.actors)
    out.push_back({"actor", actor_json(actor, span)});
  for_each_in(health, "Members", [&](const rapidjson::Value& member) {
    if (text(member, "ConsensusID") != text(health, "ConsensusID"))
      out.push_back({"link", link_json(member, health)});
  });
  if (const auto* vip = findings::object_in(health, "Vip"))
    out.push_back({"vip", msg::json_object().raw("Vip", msg::json_of(*vip)).take()});
  if (const auto* files = findings::object_in(health, "Files"))
    out.push_back({"file", msg::json_object().raw("Files", msg::json_of(*files)).take()});
  return out;
}

void sample_history::offer(const rapidjson::Value& health, const member_counters& now, std::int64_t wall_ms) {
  if (last_ && now.at < due_)
    return;
  if (last_) {
    const interval span{*last_, now};
    const auto figure = [&health](const char* name) { return static_cast<double>(number(health, name)); };
    kept_.push_back({span.writes(), span.reads(), static_cast<double>(span.write_us(50)),
                     static_cast<double>(span.write_us(99)), figure("SyncP99Us"), figure("LoopLateUs"),
                     span.cpu_percent(), static_cast<double>(now.resident_bytes), figure("DiskFree"),
                     static_cast<double>(behind_commit(health)), is_active(health) ? 1.0 : 0.0});
    if (kept_.size() > samples_of_history)
      kept_.pop_front();
  }
  due_ = last_ && now.at < due_ + every ? due_ + every : now.at + every; // keeps the beat unless it was lost
  last_ = now;
  last_->actors = {};
  last_ms_ = wall_ms;
}

msg::console_line sample_history::line() const {
  msg::json_object out;
  out.number("EveryMs", static_cast<std::uint64_t>(std::chrono::milliseconds(every).count()))
      .raw("LastMs", std::to_string(last_ms_));
  for (std::size_t column = 0; column < history_keys.size(); ++column) {
    std::vector<std::string> figures;
    for (const auto& sample : kept_)
      figures.push_back(rounded(sample[column]));
    out.raw(history_keys[column], msg::json_list(figures));
  }
  return {"history", out.take()};
}

} // namespace holdfast::node
