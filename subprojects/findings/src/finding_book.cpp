#include "findings/finding_book.hpp"

#include <set>

namespace holdfast::findings {

namespace {

/// Figures in a sentence change with every look, and a screen should not.
constexpr auto reworded_after = std::chrono::seconds(2);
constexpr auto forgotten_after = std::chrono::minutes(10);

} // namespace

void finding_book::tell(record& one, told_finding next, time_point now) {
  one.told = std::move(next);
  one.told_at = now;
  one.place = ++place_;
}

std::vector<told_finding> finding_book::note(std::vector<finding> holding,
                                             const std::vector<examined_member>& members, time_point now,
                                             std::int64_t wall_ms, hold_times holds) {
  std::vector<told_finding> changes;
  const auto held_for = [&](const finding& found) {
    auto& since = records_[{found.rule->id, found.member}].holds_since;
    return now - since.emplace(since.value_or(now));
  };
  // A cause need not outlast its own hold time once it has had a consequence.
  std::set<std::pair<std::string_view, std::string>> urgent;
  for (const auto& found : holding) {
    if (held_for(found) >= found.rule->begins && found.how != severity::note)
      urgent.emplace(found.cause_rule, found.cause_member);
  }
  for (auto& found : holding) {
    auto& one = records_[{found.rule->id, found.member}];
    one.held_last = now;
    const auto held = held_for(found);
    if (!found.cause_rule.empty() && !records_[{found.cause_rule, found.cause_member}].stands())
      continue;
    const auto begins = urgent.contains({found.rule->id, found.member}) ? std::min(found.rule->begins, a_moment) : found.rule->begins;
    auto name = name_of(members, found.member);
    if (one.stands()) {
      const auto& before = one.told->found;
      const bool reworded = before.what != found.what || before.remedy != found.remedy;
      if (before.how != found.how || before.cause_rule != found.cause_rule ||
          (reworded && now - one.told_at >= reworded_after))
        tell(one, {std::move(found), std::move(name), one.told->since_ms, 0}, now);
    } else if (holds == hold_times::waived || held >= begins) {
      const auto since_ms = wall_ms - std::chrono::duration_cast<std::chrono::milliseconds>(held).count();
      tell(one, {std::move(found), std::move(name), since_ms, 0}, now);
      changes.push_back(*one.told);
    }
  }
  for (auto& [key, one] : records_) {
    if (one.held_last == now)
      continue;
    one.holds_since.reset();
    if (one.stands() && now - one.held_last >= one.told->found.rule->ends) {
      auto ended = *one.told;
      ended.ended_ms = wall_ms;
      tell(one, ended, now);
      changes.push_back(std::move(ended));
    }
  }
  std::erase_if(records_, [now](const auto& row) {
    return now - row.second.held_last > forgotten_after && now - row.second.told_at > forgotten_after;
  });
  return changes;
}

std::vector<told_finding> finding_book::after(std::uint64_t place) const {
  std::vector<told_finding> out;
  for (const auto& [key, one] : records_) {
    if (place == 0 ? one.stands() : one.told && one.place > place)
      out.push_back(*one.told);
  }
  return out;
}

} // namespace holdfast::findings
