// The findings of one member over time: it applies the hold times of the rules, so that what a fail-over or a restart brings about
// for a moment is told to nobody, and lets each reader ask for what changed. Pure; one thread.
#pragma once

#include "findings/findings.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <utility>

namespace holdfast::findings {

struct told_finding {
  finding found;
  std::string member_name;
  std::int64_t since_ms = 0; ///< since the Unix epoch, as the next one
  std::int64_t ended_ms = 0; ///< 0: it stands
};

enum class hold_times : std::uint8_t { applied, waived };

class finding_book {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Takes all that holds now, in the order of examine(). Returns the findings that began or ended by that.
  std::vector<told_finding> note(std::vector<finding> holding, const std::vector<examined_member>& members,
                                 time_point now, std::int64_t wall_ms,
                                 hold_times holds = hold_times::applied);

  /// Grows with each change; never 0.
  [[nodiscard]] std::uint64_t place() const { return place_; }
  /// What began, ended or got other words since then; for 0, what stands. The end of a finding is kept for ten minutes.
  [[nodiscard]] std::vector<told_finding> after(std::uint64_t place) const;

private:
  struct record {
    std::optional<told_finding> told{};
    std::uint64_t place = 0;
    time_point told_at{};
    std::optional<time_point> holds_since{};
    time_point held_last{};

    [[nodiscard]] bool stands() const { return told && told->ended_ms == 0; }
  };
  void tell(record& one, told_finding next, time_point now);

  std::map<std::pair<std::string_view, std::string>, record> records_; ///< by rule and member
  std::uint64_t place_ = 1;
};

} // namespace holdfast::findings
