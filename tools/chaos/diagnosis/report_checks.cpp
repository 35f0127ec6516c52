#include "tools/chaos/diagnosis/report_checks.hpp"

#include "tools/chaos/diagnosis/fault_view.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <map>
#include <optional>

namespace holdfast::chaos {

namespace {

/// What a rule says is faulty.
enum class blamed : std::uint8_t { absence, host, load, link, disk_speed, disk_space, clock };

/// Rules about settings, stored objects, forecasts and past events blame nothing that a scenario harms.
const std::map<std::string_view, blamed> blaming_rules{{"member-away", blamed::absence},
                                                       {"member-stalled", blamed::host},
                                                       {"follower-behind", blamed::host},
                                                       {"member-unhealthy", blamed::host},
                                                       {"duties-lost", blamed::host},
                                                       {"api-unreachable", blamed::host},
                                                       {"listener-failed", blamed::host},
                                                       {"health-check-fails", blamed::host},
                                                       {"error-persists", blamed::host},
                                                       {"state-differs", blamed::host},
                                                       {"actor-stuck", blamed::host},
                                                       {"actor-failed", blamed::host},
                                                       {"actor-suspended", blamed::host},
                                                       {"file-root-fails", blamed::host},
                                                       {"address-unfit", blamed::host},
                                                       {"loop-late", blamed::load},
                                                       {"mailbox-growing", blamed::load},
                                                       {"link-down", blamed::link},
                                                       {"link-lossy", blamed::link},
                                                       {"slow-disk", blamed::disk_speed},
                                                       {"disk-full", blamed::disk_space},
                                                       {"files-full", blamed::disk_space},
                                                       {"member-too-small", blamed::disk_space},
                                                       {"clock-skew", blamed::clock}};

constexpr std::int64_t evident_loss_percent = 10;
constexpr std::int64_t evident_sync_ms = 250;
constexpr std::int64_t evident_skew_ms = 60'000;

/// Nothing for a consequence, whose cause is judged instead.
std::optional<blamed> blame_of(const reported_finding& found) {
  const auto row = blaming_rules.find(found.rule);
  const bool is_forecast = found.rule == "disk-full" && found.severity != "error";
  if (row == blaming_rules.end() || found.is_note() || !found.cause.empty() || found.member == 0 ||
      is_forecast)
    return std::nullopt;
  return row->second;
}

/// The other ends of the links that a finding is about. The members after the first clause are witnesses.
std::set<unsigned> link_ends(const reported_finding& found) {
  auto out = members_in(std::string_view(found.what).substr(0, found.what.find_first_of(";(")));
  out.erase(found.member);
  return out;
}

bool names_member(const reported_finding& found, unsigned member) {
  return !found.is_note() && (found.member == member || link_ends(found).contains(member));
}

bool destroys_files(const lasting_fault& fault) {
  constexpr std::array<std::string_view, 5> actions{"rot", "lose files", "wipe", "forget", "start-empty"};
  return std::ranges::count(actions, fault.name) > 0;
}

class comparison {
public:
  comparison(const std::vector<lasting_fault>& faults, const report_conditions& conditions,
             comparison_counts& compared)
      : conditions_(conditions),
        present_(faults, conditions.members, conditions.now, fault_view::period::present),
        recent_(faults, conditions.members, conditions.now, fault_view::period::recent), compared_(compared),
        destroyed_files_(std::ranges::any_of(faults, destroys_files)) {}

  std::vector<report_defect> run(const std::vector<member_report>& reports) {
    for (auto one = reports.begin(); one != reports.end(); ++one) {
      if (one->source != report_source::metrics) {
        check_blame(*one);
        check_silence(*one);
      }
      for (auto other = one + 1; other != reports.end(); ++other)
        check_agreement(*one, *other);
    }
    return std::move(out_);
  }

private:
  void count(report_property property) { ++compared_.at(static_cast<std::size_t>(property)); }

  /// Clocks are only compared with each other, so a true one may be named where the true ones in reach are outnumbered.
  [[nodiscard]] bool is_outnumbered(unsigned member) const {
    const auto is_wrong = [this](unsigned one) { return recent_.has(one, {fault_kind::wrong_clock}); };
    const auto wrong = std::ranges::count_if(recent_.members(), is_wrong);
    return wrong > 0 && wrong >= std::ranges::count_if(recent_.reach_of(member), std::not_fn(is_wrong));
  }

  /// A member measures only the clocks of those that it hears directly. If wrong ones prevail there, its finding must say so.
  [[nodiscard]] bool admits_partial_comparison(const reported_finding& found, unsigned witness) const {
    auto heard = recent_.members();
    std::erase_if(heard, [&](unsigned one) { return recent_.is_blocked(witness, one); });
    const auto wrong = std::ranges::count_if(
        heard, [this](unsigned one) { return recent_.has(one, {fault_kind::wrong_clock}); });
    return 2 * wrong >= std::ssize(heard) && found.what.find("clocks compared") != std::string::npos;
  }

  [[nodiscard]] bool is_justified(const reported_finding& found, blamed part, unsigned reporter) const {
    using enum fault_kind;
    const auto subject = found.member;
    const bool out_of_reach = !recent_.reach_of(reporter).contains(subject);
    switch (part) {
    case blamed::absence:
      return out_of_reach;
    case blamed::load:
    case blamed::host:
      return out_of_reach || (part == blamed::load && !conditions_.simulated) ||
             recent_.has(subject, {slow_disk, full_disk, small_disk, wrong_clock});
    case blamed::link:
      return !recent_.communicates(subject) || std::ranges::all_of(link_ends(found), [&](unsigned end) {
        return !recent_.communicates(end) || recent_.is_blocked(subject, end);
      });
    case blamed::disk_speed:
      return !conditions_.simulated || recent_.has(subject, {slow_disk, paused, other});
    case blamed::disk_space:
      return recent_.has(subject, {full_disk, small_disk, other});
    case blamed::clock:
      return recent_.has(subject, {wrong_clock}) || is_outnumbered(subject) || is_outnumbered(reporter) ||
             admits_partial_comparison(found, subject);
    }
    return true;
  }

  void check_blame(const member_report& report) {
    count(report_property::no_false_blame);
    for (const auto& found : report.findings) {
      // Its remedy is to delete the file. A promotion may really leave one behind.
      if (found.rule == "file-lost" && !destroyed_files_ && !conditions_.pair)
        out_.push_back({report_property::no_false_blame, describe(report) + found.rule,
                        fmt::format("{} gives file-lost, although no file was harmed: \"{}\"",
                                    describe(report), found.what)});
      const auto part = blame_of(found);
      if (!part || !conditions_.members.contains(found.member) || is_justified(found, *part, report.at))
        continue;
      const auto key = fmt::format("{} gives {} of member {}", describe(report), found.rule, found.member);
      out_.push_back({report_property::no_false_blame, key,
                      fmt::format("{}, which has no such fault: \"{}\"", key, found.what)});
    }
  }

  /// Only where it is certain. A member with faults of its own links is not required to know those of others.
  [[nodiscard]] bool could_know(unsigned reporter, const lasting_fault& fault) const {
    using enum fault_kind;
    const auto reach = present_.reach_of(reporter);
    const bool is_own = reporter == fault.member;
    const bool has_majority = reach.size() * 2 > conditions_.members.size();
    switch (fault.kind) {
    case down:
    case paused:
    case disconnected:
      return !reach.empty() && !present_.has(fault.member, {other});
    case blocked:
      return !conditions_.pair && present_.communicates(fault.member) && present_.communicates(fault.other) &&
             (reach.contains(fault.member) || reach.contains(fault.other));
    case lossy:
      return !conditions_.pair && conditions_.measures_loss && fault.amount >= evident_loss_percent &&
             !reach.empty() && !present_.has(fault.member, {other}) &&
             !present_.is_blocked(reporter, fault.member);
    case slow_disk:
      return is_own && has_majority && conditions_.has_writes && fault.amount >= evident_sync_ms &&
             !has_other_disk_fault(reporter) && std::ranges::none_of(conditions_.members, [&](unsigned one) {
               return present_.is_blocked(reporter, one);
             });
    case full_disk:
      return is_own && !reach.empty();
    case wrong_clock:
      return is_own && has_majority && reach.size() > 2 && std::abs(fault.amount) >= evident_skew_ms &&
             std::ranges::count_if(reach,
                                   [this](unsigned one) { return present_.has(one, {wrong_clock}); }) == 1;
    default:
      return false;
    }
  }

  [[nodiscard]] bool has_other_disk_fault(unsigned member) const {
    return present_.has(member, {fault_kind::full_disk, fault_kind::small_disk});
  }

  [[nodiscard]] bool reveals(const reported_finding& found, const lasting_fault& fault) const {
    if (fault.kind == fault_kind::slow_disk) // of a majority, it is a finding of the cluster
      return found.rule == "slow-disk" && (found.member == 0 || found.member == fault.member);
    if (conditions_.pair && found.rule.starts_with("standby-"))
      return !found.is_note();
    const auto part = blaming_rules.find(found.rule);
    if (part == blaming_rules.end())
      return fault.kind == fault_kind::full_disk && found.rule == "space-low" && found.member == fault.member;
    // A warning about a member's disk, clock or links does not say that it is gone.
    const bool is_gone = fault.kind == fault_kind::down || fault.kind == fault_kind::paused;
    const bool is_other = part->second == blamed::disk_space || part->second == blamed::clock ||
                          (is_gone && part->second == blamed::link);
    const bool fits = fault.kind == fault_kind::full_disk     ? part->second == blamed::disk_space
                      : fault.kind == fault_kind::wrong_clock ? part->second == blamed::clock
                                                              : !is_other;
    return fits && (names_member(found, fault.member) ||
                    (fault.kind == fault_kind::blocked && names_member(found, fault.other)));
  }

  void check_silence(const member_report& report) {
    for (const auto& fault : present_.faults()) {
      if (!conditions_.members.contains(fault.member) || !could_know(report.at, fault))
        continue;
      count(report_property::no_silence);
      if (std::ranges::any_of(report.findings,
                              [&](const reported_finding& found) { return reveals(found, fault); }))
        continue;
      const auto text =
          fmt::format("{} has no warning or error although {}", describe(report), to_text(fault));
      out_.push_back({report_property::no_silence, text, text});
    }
  }

  /// For each member or link, the rules that are given as causes. `shared`: only what any member can learn of the others.
  [[nodiscard]] std::map<std::string, std::set<std::string>> causes_of(const member_report& report,
                                                                       bool shared) const {
    std::map<std::string, std::set<std::string>> out;
    for (const auto& found : report.findings) {
      const auto part = blame_of(found);
      if (!part || (shared && part != blamed::absence && part != blamed::link))
        continue;
      if (found.rule != "link-down") {
        out[fmt::format("member {}", found.member)].insert(found.rule);
        continue;
      }
      for (const auto end : link_ends(found)) {
        // Under loss, a link fails and returns between two reports.
        if (!recent_.has(found.member, {fault_kind::lossy}) && !recent_.has(end, {fault_kind::lossy}))
          out[fmt::format("the link {}-{}", std::min(found.member, end), std::max(found.member, end))].insert(
              found.rule);
      }
    }
    return out;
  }

  void differ(const member_report& one, const member_report& other, const std::string& subject,
              const std::set<std::string>& first, const std::set<std::string>& second) {
    const auto listed = [](const std::set<std::string>& rules) {
      return rules.empty() ? "nothing" : fmt::format("{}", fmt::join(rules, ", "));
    };
    out_.push_back({report_property::agreement, describe(one) + describe(other) + subject,
                    fmt::format("for {}, {} gives {}, but {} gives {}", subject, describe(one), listed(first),
                                describe(other), listed(second))});
  }

  void compare_with_metrics(const member_report& own, const member_report& metrics) {
    const auto rules_of = [](const member_report& report) {
      std::set<std::string> out;
      for (const auto& found : report.findings)
        out.insert(found.rule);
      return out;
    };
    count(report_property::agreement);
    if (rules_of(own) != rules_of(metrics))
      differ(own, metrics, "the cluster", rules_of(own), rules_of(metrics));
  }

  /// A member's own findings cover its own host in more detail than the others' do, but they must not contradict each other.
  void compare_causes(const member_report& one, const member_report& other, bool same_evidence) {
    count(report_property::agreement);
    auto first = causes_of(one, !same_evidence);
    auto second = causes_of(other, !same_evidence);
    std::set<std::string> subjects;
    for (const auto* causes : {&first, &second}) {
      for (const auto& [subject, rules] : *causes)
        subjects.insert(subject);
    }
    for (const auto& subject : subjects) {
      if (first[subject] != second[subject])
        differ(one, other, subject, first[subject], second[subject]);
    }
    if (same_evidence)
      return;
    second = causes_of(other, false);
    for (const auto& [subject, rules] : causes_of(one, false)) {
      const auto& others = second[subject];
      const auto is_shared = [&others](const std::string& rule) { return others.contains(rule); };
      if (!subjects.contains(subject) && !others.empty() && std::ranges::none_of(rules, is_shared))
        differ(one, other, subject, rules, others);
    }
  }

  /// `one` comes before `other` in the order of report_source.
  void check_agreement(const member_report& one, const member_report& other) {
    using enum report_source;
    const bool same_member = one.at == other.at;
    const auto reach = present_.reach_of(one.at);
    if (one.source == console && other.source == metrics && same_member)
      compare_with_metrics(one, other);
    else if (one.source == metrics || other.source == metrics || conditions_.pair ||
             !reach.contains(other.at))
      return;
    else if (one.source == status)
      compare_causes(one, other, true);
    else if (other.source == console ||
             (same_member && (!other.reaches_all || reach.size() * 2 > conditions_.members.size())))
      compare_causes(one, other, false);
  }

  const report_conditions& conditions_;
  const fault_view present_;
  const fault_view recent_;
  comparison_counts& compared_;
  const bool destroyed_files_;
  std::vector<report_defect> out_;
};

} // namespace

std::vector<report_defect> report_defects(const std::vector<member_report>& reports,
                                          const std::vector<lasting_fault>& faults,
                                          const report_conditions& conditions, comparison_counts& compared) {
  auto ordered = reports;
  std::ranges::stable_sort(ordered, {}, &member_report::source);
  return comparison(faults, conditions, compared).run(ordered);
}

} // namespace holdfast::chaos
