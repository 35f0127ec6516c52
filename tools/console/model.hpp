// What the lines of the stream have told so far. It has no clock of its own and depends on nothing but the lines, so a
// recording gives the same screens as the stream did. Its size is bounded. Pure; a copy shares the lines.
#pragma once

#include "tools/console/journal.hpp"
#include "tools/console/line.hpp"

#include <array>
#include <deque>

namespace holdfast::cli::console {

/// The Id of the client's `watch`.
inline constexpr std::int64_t watch_id = 1;

/// The numbers of `node` whose past is kept: the highest of every 5 s, for 30 minutes.
inline constexpr std::array<const char*, 7> charted{"Writes",     "Reads",      "P99Us", "SyncP99Us",
                                                    "LoopLateUs", "CpuPercent", "Rss"};
inline constexpr std::int64_t slot_ms = 5000;
inline constexpr std::int64_t slots_kept = 360;

struct member {
  std::string id;
  std::string name; ///< never empty
  std::string url;
  bool observer = false;

  line_ptr node; ///< the last one, also when the member answers no more; may be null, like the next two
  line_ptr vip;
  line_ptr files;
  std::vector<line_ptr> actors; ///< of the last whole sample
  std::vector<line_ptr> links;
  std::vector<line_ptr> coming;                                   ///< of the sample that has not ended
  std::map<std::string, line_ptr> findings;                       ///< that stand
  std::map<std::int64_t, std::array<float, charted.size()>> past; ///< by Unix time / slot_ms
  std::deque<line_ptr> messages;                                  ///< of the last trace of one of its actors
  line_ptr traced;                                                ///< the end of that trace
  line_ptr inspection;                                            ///< the last one, of any of its actors
  line_ptr waits;                                                 ///< of the members that it relays too

  line_ptr away;           ///< null: the relay reaches it
  bool direct = false;     ///< the client has a socket of its own to it
  std::string unreachable; ///< why the client's own try failed
  bool sampled = false;    ///< since it was last away
  std::int64_t heard_ms = 0;
  std::int64_t heard_round = 0;
};

class model {
public:
  /// Lines of unknown kinds, and those of nodes that are no members, change nothing.
  void apply(const line_ptr& told);

  /// Members that have not answered yet count as silent from now on.
  void stop_waiting();

  [[nodiscard]] const line& hello() const { return or_empty(hello_); }
  /// By name, so that rows keep their place.
  [[nodiscard]] const std::vector<member>& members() const { return members_; }
  [[nodiscard]] const member* find(const std::string& id) const;
  /// The beginning of the id for one that is no member.
  [[nodiscard]] std::string name_of(const std::string& id) const;
  [[nodiscard]] bool answers(const member& one) const;
  /// Why a member does not answer; empty: it does, or it has not had the time yet.
  [[nodiscard]] std::string silence(const member& one) const;
  /// Each member answers or is known not to.
  [[nodiscard]] bool complete() const;
  /// The watch was answered, so the findings that stand have come.
  [[nodiscard]] bool watching() const { return watching_; }
  /// Why there is no stream; empty: there is one.
  [[nodiscard]] const std::string& lost() const { return lost_; }

  /// Unix time by the clock of the member that relays.
  [[nodiscard]] std::int64_t now_ms() const { return now_ms_; }
  /// Since the first line. It never goes back, whatever the clocks do.
  [[nodiscard]] std::int64_t elapsed_ms() const { return elapsed_ms_; }
  [[nodiscard]] std::int64_t dropped() const { return dropped_; }

  [[nodiscard]] const merged_journal& journal() const { return journal_; }
  [[nodiscard]] const std::deque<line_ptr>& ended_findings() const { return ended_; }
  /// By index, as the member saw it that the client asked.
  [[nodiscard]] const std::map<std::int64_t, line_ptr>& writes() const { return writes_; }
  [[nodiscard]] std::vector<line_ptr> marks_of(std::int64_t index) const;

private:
  void keep_time(const line& told);
  void greet(const line_ptr& told);
  void lose_relay(const line& told);
  void apply_sample(member& of, const line_ptr& told);
  void apply_finding(member& of, const line_ptr& told);
  void apply_trace(member& of, const line_ptr& told);
  [[nodiscard]] bool overdue(const member& one) const;

  static constexpr std::size_t entries_kept = 2000;

  line_ptr hello_;
  std::vector<member> members_;
  std::string lost_;
  bool watching_ = false;
  std::string clock_; ///< whose clock now_ms_ is
  std::int64_t now_ms_ = 0;
  std::int64_t elapsed_ms_ = 0;
  std::int64_t round_ = 0; ///< samples of the member that relays
  std::int64_t dropped_ = 0;
  merged_journal journal_{entries_kept};
  std::deque<line_ptr> ended_;
  std::map<std::int64_t, line_ptr> writes_;
  std::deque<line_ptr> marks_;
};

} // namespace holdfast::cli::console
