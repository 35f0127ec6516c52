// Compares the members' reports of one moment with the faults that the runner made. Nothing here uses the daemon's rules. Pure.
#pragma once

#include "tools/chaos/diagnosis/member_report.hpp"
#include "tools/chaos/faults/fault_record.hpp"

#include <array>

namespace holdfast::chaos {

enum class report_property : std::uint8_t {
  no_false_blame,
  no_silence,
  agreement,
  true_permission,
  safe_advice
};
/// The names of their checks, in that order.
inline constexpr std::array report_property_names{"no-false-blame", "no-silence", "agreement",
                                                  "true-permission", "safe-advice"};

struct report_conditions {
  std::set<unsigned> members{};
  std::int64_t now = 0;
  bool simulated = false;     ///< otherwise the host may really be slow
  bool measures_loss = false; ///< loss behind the runner's TCP proxy is invisible
  bool has_writes = false;    ///< a slow disk shows only in syncs
  bool pair = false;
};

struct report_defect {
  report_property property = report_property::no_false_blame;
  std::string key; ///< the same for as long as the defect lasts
  std::string text;
};

/// For each of the first three properties, how often there was something to compare.
using comparison_counts = std::array<std::size_t, 3>;

/// Reports trail the faults, so only a defect that lasts is a violation.
[[nodiscard]] std::vector<report_defect> report_defects(const std::vector<member_report>& reports,
                                                        const std::vector<lasting_fault>& faults,
                                                        const report_conditions& conditions,
                                                        comparison_counts& compared);

struct diagnosis_record {
  std::size_t samples = 0; ///< outputs that were read
  comparison_counts compared{};
  std::array<std::size_t, 3> undecided{}; ///< defects that ended only because the faults changed
  std::array<std::vector<std::string>, report_property_names.size()> violations;
  std::size_t questions = 0;
  std::size_t stops = 0;
  std::size_t wipes = 0;
  std::size_t remedies = 0;
  std::size_t membership_remedies = 0; ///< that removed a member or replaced its data

  void add(report_property property, std::string text) {
    constexpr std::size_t most = 10;
    if (auto& all = violations.at(static_cast<std::size_t>(property)); all.size() < most)
      all.push_back(std::move(text));
  }
};

} // namespace holdfast::chaos
