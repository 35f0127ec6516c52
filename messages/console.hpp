// What the health monitor tells the API for the console's stream (docs/console.schema.json), and what the API tells it of itself.
// A reader keeps its own place in findings and journal and asks for what came since: one that is slow costs the monitor nothing.
// Requirements: LOG-05.
#pragma once

#include "messages/actors.hpp"
#include "messages/notice.hpp"
#include "store/member_health.hpp"
#include "util/journal_sink.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::msg {

/// The parts that are set are answered.
struct health_query {
  bool history = false;           ///< the numbers of the last half hour
  std::size_t past_entries = 0;   ///< so many of the journal's last entries, from its files
  std::int64_t past_since_ms = 0; ///< … and none from before this time
  std::int64_t past_until_ms = INT64_MAX;
  /// Findings that changed since an answer with this place; 0: those that stand.
  std::optional<std::uint64_t> findings_after;
  std::optional<std::uint64_t>
      journal_after;   ///< entries since an answer with this place, as far as memory has them
  bool sample = false; ///< node, actors, links, address and files, at most 200 ms old
};

struct standing_finding {
  std::string_view rule; ///< a literal
  std::string severity;
  std::string_view cause{}; ///< the rule of the finding that it follows from; empty: none
};

using time_buckets = std::array<std::uint32_t, 100>; ///< a snapshot of runtime::time_histogram

struct api_report {
  std::optional<api_health> health;
  std::uint64_t reads = 0;
  time_buckets write_times{};
  std::uint64_t connections = 0;
  std::uint64_t resident_bytes = 0;
};

struct actor_counters {
  actor_row row;
  time_buckets times{};
  std::map<std::string, std::uint64_t> words;
  std::string now; ///< the word that it handles; empty: none
  std::int64_t now_ns = 0;
  std::int64_t waits_ns = 0;
  std::int64_t restarted_ms = 0;
};

struct member_counters {
  std::chrono::steady_clock::time_point at;
  std::chrono::nanoseconds cpu{0};
  std::uint64_t applied = 0;
  api_report api;
  std::uint64_t uptime_s = 0;
  std::int64_t active_since_ms = 0;
  std::vector<actor_counters> actors;
};

struct clock_difference {
  std::int64_t offset_us = 0; ///< this member's wall clock minus the leader's
  std::int64_t error_us = -1; ///< negative: not measured
};
struct journal_entry {
  std::uint64_t number = 0;
  std::int64_t at_ms = 0;
  journal_event what;

  [[nodiscard]] notice_fields as_fields() const {
    return {{"Entry", number},
            {"AtMs", static_cast<std::uint64_t>(std::max<std::int64_t>(at_ms, 0))},
            {"Event", what.event},
            {"Text", what.text},
            {"Term", what.term},
            {"Index", what.index},
            {"Principal", what.principal}};
  }
};

struct finding_change {
  std::string_view rule; ///< a literal
  std::string severity;
  std::string member;
  std::string member_name;
  std::string what;
  std::string remedy;
  std::int64_t since_ms = 0;
  std::int64_t ended_ms = 0;
  std::string_view cause_rule{}; ///< a literal; empty: it follows from no other finding
  std::string cause_member{};
  std::vector<std::string> peers{}; ///< ConsensusIDs at the other ends of its links
  static void fields(auto& self, auto&& map) {
    map("Rule", self.rule, "Severity", self.severity, "Member", self.member, "MemberName", self.member_name,
        "What", self.what, "Remedy", self.remedy, "Since", self.since_ms, "Ended", self.ended_ms);
    map("Cause", self.cause_rule, "CauseMember", self.cause_member);
  }
};

struct supervision_view; // messages/escalation.hpp

struct health_sample {
  member_health_ptr health; ///< never null
  member_counters before;
  member_counters now;
  std::shared_ptr<const supervision_view> supervision{}; ///< null while the supervisor is silent
};

struct health_history {
  static constexpr std::chrono::seconds every{5};
  static constexpr std::array columns{"Writes",     "Reads", "P50Us",    "P99Us",  "SyncP99Us", "LoopLateUs",
                                      "CpuPercent", "Rss",   "DiskFree", "Behind", "Active"};
  std::deque<std::array<double, columns.size()>> rows;
  std::int64_t last_ms = 0;
};

struct health_answer {
  std::optional<health_history> history;
  std::vector<finding_change> findings;
  std::vector<journal_entry> journal;
  std::shared_ptr<const health_sample> sample;
  std::uint64_t findings_place = 0;
  std::uint64_t journal_place = 0;
  std::vector<standing_finding> standing;
  std::int64_t clock_offset_us = 0; ///< this member's wall clock minus the leader's
  std::int64_t clock_error_us = -1; ///< negative: not measured
};
using health_answer_ptr = std::shared_ptr<const health_answer>;

} // namespace holdfast::msg
