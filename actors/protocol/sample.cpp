#include "actors/protocol/sample.hpp"

#include "actors/protocol/health_json.hpp"
#include "actors/protocol/supervision_json.hpp"
#include "util/json_fields.hpp"
#include "util/json_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace holdfast::protocol {

namespace {

using msg::actor_counters;
using msg::member_counters;
using runtime::time_histogram;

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
  [[nodiscard]] double reads() const { return per_second(gained(before.api.reads, now.api.reads)); }
  [[nodiscard]] double cpu_percent() const {
    return percent_of_time(static_cast<std::uint64_t>((now.cpu - before.cpu).count()));
  }
  /// The counts begin anew with each life of the API.
  [[nodiscard]] std::uint64_t write_us(unsigned percent) const {
    const bool anew = !std::ranges::equal(before.api.write_times, now.api.write_times, std::less_equal{});
    return time_histogram::percentile(anew ? time_histogram::snapshot{} : before.api.write_times,
                                      now.api.write_times, percent);
  }
};

std::uint64_t behind_commit(const msg::member_health& health) {
  return gained(health.consensus.applied_index, health.consensus.commit_index);
}

std::string node_json(const msg::member_health& health, const interval& span) {
  const auto clock = clock_against_leader(health);
  const auto tolerance = health.consensus.failure_tolerance;
  const auto lease_ms = std::max<std::int64_t>(health.vip.lease_left_ms, 0);
  const auto role = health.consensus.role;
  return msg::json_object()
      .text("Role", role.empty() ? "unknown" : role)
      .flag("Active", health.holds_role())
      .text("ActiveID", health.consensus.active_id)
      .raw("ActiveSinceMs", std::to_string(span.now.active_since_ms))
      .number("Voters", health.consensus.voters)
      .text("Version", HOLDFAST_VERSION)
      .flag("Draining", health.consensus.draining)
      .text("Illness", health.consensus.illness)
      .text("WriteRefusal", health.consensus.write_refusal)
      .raw("Faults", json::encode(health.able.faults))
      .raw("LostDuties", json::encode(names_of(health.able.lost_duties())))
      .raw("Unresponsive", json::encode(health.unresponsive))
      .raw("Services", json::encode(health.consensus.services))
      .raw("FailureTolerance", tolerance ? std::to_string(*tolerance) : "-1")
      .number("Term", health.consensus.term)
      .number("Commit", health.consensus.commit_index)
      .number("Applied", health.consensus.applied_index)
      .number("Last", health.consensus.last_index)
      .number("Behind", behind_commit(health))
      .raw("Writes", rounded(span.writes()))
      .raw("Reads", rounded(span.reads()))
      .number("P50Us", span.write_us(50))
      .number("P99Us", span.write_us(99))
      .number("SyncP99Us", health.consensus.sync_p99_us.value_or(0))
      .number("LoopLateUs", health.consensus.loop_late_us)
      .raw("CpuPercent", rounded(span.cpu_percent()))
      .number("Rss", span.now.api.resident_bytes)
      .number("DiskFree", health.consensus.disk_free)
      .number("DiskSize", health.consensus.disk_size)
      .raw("ClockOffsetUs", std::to_string(clock.offset_us))
      .raw("ClockErrorUs", std::to_string(clock.error_us))
      .number("Uptime", span.now.uptime_s)
      .number("Connections", span.now.api.connections)
      .number("LeaseLeftMs", static_cast<std::uint64_t>(lease_ms))
      .take();
}

struct actor_line {
  std::string json;
  double weight = 0; ///< the number under the key to sort by
};

actor_line actor_json(const actor_counters& now, const interval& span, std::string_view sort,
                      const msg::health_sample& sample) {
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
  msg::json_object out;
  const json::field_writer map{out.writer()};
  map("Actor", row.name, "Parent", row.parent, "Now", now.now, "LastError", row.last_error);
  map("State", row.state != "running" ? row.state : now.now.empty() ? "idle" : "working");
  map("Watches", row.watches, "WatchedBy", row.watched_by);
  if (row.parent.empty() && sample.supervision)
    out.raw("Supervision", supervision_json(*sample.supervision, *sample.health));
  double weight = 0;
  const auto figure = [&](std::string_view key, auto amount) {
    out.raw(key, rounded(static_cast<double>(amount)));
    weight = key == sort ? static_cast<double>(amount) : weight;
  };
  figure("Mailbox", row.mailbox);
  figure("High", row.mailbox_high);
  figure("PerSecond", span.per_second(messages));
  figure("BusyPercent", span.percent_of_time(busy_ns));
  figure("MeanUs", messages == 0 ? 0 : busy_ns / messages / 1000);
  figure("P99Us", time_histogram::percentile(before.times, now.times, 99));
  figure("WaitUs", messages == 0 && row.mailbox == 0 ? 0 : whole_us(now.waits_ns));
  figure("NowUs", whole_us(now.now_ns));
  figure("Restarts", row.restarts);
  figure("StartedMs", row.started_ms);
  figure("LastErrorMs", now.restarted_ms);
  return {out.raw("Words", words.take()).take(), weight};
}

std::string link_json(const msg::peer_health& member, const msg::member_health& health) {
  const auto found = std::ranges::find(health.links, member.consensus_id, &msg::link_health::consensus_id);
  const auto link = found != health.links.end() ? *found : msg::link_health{};
  msg::json_object out;
  const json::field_writer map{out.writer()};
  map("Peer", member.consensus_id, "PeerName", member.name, "Up", link.up, "Bulk", link.bulk);
  map("Trouble", link.trouble, "ClockOffsetUs", member.clock_offset_us.value_or(-1));
  map("ClockErrorUs", member.clock_error_us.value_or(-1), "WithoutConsole", member.without_console);
  msg::link_quality::fields(link.quality, map);
  if (link.quality.condition != msg::link_condition::up) // the client may then have no stream of that member
    map("PeerLinks", member.links);
  if (!member.able.faults.empty())
    map("Faults", member.able.faults, "LostDuties", names_of(member.able.lost_duties()));
  if (member.holding.value_or(false))
    map("Holding", true);
  for (const auto& progress : health.consensus.progress)
    if (progress.consensus_id == member.consensus_id)
      map("Behind", progress.behind, "SilentMs", progress.silent_ms);
  return out.take();
}

std::string history_json(const msg::health_history& history) {
  msg::json_object out;
  json::field_writer{out.writer()}("EveryMs", std::chrono::milliseconds(history.every).count(), "LastMs",
                                   history.last_ms);
  for (std::size_t column = 0; column < history.columns.size(); ++column) {
    std::vector<std::string> figures;
    for (const auto& row : history.rows)
      figures.push_back(rounded(row[column]));
    out.raw(history.columns[column], msg::json_list(figures));
  }
  return out.take();
}

} // namespace

msg::clock_difference clock_against_leader(const msg::member_health& health) {
  if (health.consensus.leader_id == health.consensus_id)
    return {0, 0};
  for (const auto& member : health.members)
    if (member.consensus_id == health.consensus.leader_id && member.clock_error_us >= 0)
      return {-member.clock_offset_us.value_or(0), *member.clock_error_us};
  return {};
}

std::vector<console_line> sample_lines(const msg::health_answer& answer, std::size_t top,
                                       std::string_view sort) {
  if (!answer.sample)
    return {};
  const auto& [health, before, now, supervision] = *answer.sample;
  const interval span{before, now};
  std::vector<actor_line> actors;
  for (const auto& actor : now.actors)
    actors.push_back(actor_json(actor, span, sort, *answer.sample));
  if (top != 0 && actors.size() > top) {
    std::ranges::stable_sort(actors, std::greater{}, &actor_line::weight);
    actors.resize(top);
  }
  std::vector<console_line> out{{"node", node_json(*health, span)}};
  for (auto& actor : actors)
    out.push_back({"actor", std::move(actor.json)});
  for (const auto& member : health->members)
    if (member.consensus_id != health->consensus_id)
      out.push_back({"link", link_json(member, *health)});
  out.push_back({"vip", msg::json_object().raw("Vip", json::encode(health->vip)).take()});
  if (health->files)
    out.push_back({"file", msg::json_object().raw("Files", json::encode(*health->files)).take()});
  return out;
}

std::vector<console_line> event_lines(const msg::health_answer& answer) {
  std::vector<console_line> out;
  if (answer.history)
    out.push_back({"history", history_json(*answer.history)});
  for (const auto& finding : answer.findings)
    out.push_back({"finding", json::encode(finding)});
  for (const auto& entry : answer.journal)
    out.push_back({"journal", to_json(entry.as_fields())});
  return out;
}

std::array<double, 11> history_row(const msg::member_health& health, const member_counters& before,
                                   const member_counters& now) {
  const interval span{before, now};
  const auto& own = health.consensus;
  const auto row = [](auto... figures) { return std::array{static_cast<double>(figures)...}; };
  return row(span.writes(), span.reads(), span.write_us(50), span.write_us(99), own.sync_p99_us.value_or(0),
             own.loop_late_us, span.cpu_percent(), now.api.resident_bytes, own.disk_free,
             behind_commit(health), health.holds_role());
}

} // namespace holdfast::protocol
