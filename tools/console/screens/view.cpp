#include "tools/console/screens/view.hpp"

#include "findings/findings.hpp"
#include "tools/console/reach.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <fmt/ranges.h>

namespace holdfast::cli::console {

namespace {

constexpr int label_width = 10;

/// The highest amount of each slot.
std::map<std::int64_t, double> past_of(const model& seen, const member* of, std::size_t which) {
  std::map<std::int64_t, double> out;
  for (const auto& one : seen.members()) {
    if (of != nullptr && of != &one)
      continue;
    for (const auto& [slot, amounts] : one.past) {
      if (slot > seen.now_ms() / slot_ms - slots_kept)
        out[slot] = std::max<double>(out[slot], amounts[which]);
    }
  }
  return out;
}

/// The line `away` tells only when this stream missed the member. The others may have missed it long before the stream began.
std::int64_t away_for_ms(const model& seen, const member& one) {
  auto longest = seen.now_ms() - one.away->whole("SinceMs");
  for (const auto& other : seen.members()) {
    for (const auto& [key, found] : other.findings) {
      if (found->text("Rule") == "member-away" && found->text("Member") == one.id)
        longest = std::max(longest, seen.now_ms() - found->whole("Since"));
    }
    for (const auto& link : other.links) {
      if (seen.answers(other) && link->text("Peer") == one.id)
        longest = std::max(longest, link->whole("SilentMs"));
    }
  }
  return longest;
}

} // namespace

row member_row(const scene& now, const member& one) {
  row out{one.id, one.id, one.node, {{one.name}}};
  if (now.seen.answers(one))
    return out;
  if (refuses_token(now.seen, one)) {
    out.cells.push_back(cell{"!! up, but by its clock this token has expired", 0, tone::bad});
    return out;
  }
  if (is_up_without_console(now.seen, one)) {
    const auto& role = reported_role(one);
    out.cells.push_back(cell{role.empty() ? "up; release 0.1.0 reports no details"
                                          : role + "; its older release reports no details",
                             0, tone::faint});
    return out;
  }
  if (is_up_without_api(now.seen, one)) {
    const bool votes = !lost_duties(*faults_of(now.seen, one)).has(msg::duty::vote);
    out.cells.push_back(cell{
        votes ? "!! up and replicating, but its API is down" : "!! up, but its API is down", 0, tone::bad});
    return out;
  }
  if (is_up_out_of_reach(now.seen, one)) {
    out.cells.push_back(cell{fmt::format("! {}, but unreachable from here; {} hears it",
                                         &one == now.judged.active ? "active" : "up", heard_by(now.seen, one)->name),
                             0, tone::warning});
    return out;
  }
  const auto why = now.seen.silence(one);
  auto since = one.away ? " for " + as_span(away_for_ms(now.seen, one)) : "";
  since += now.judged.stands == "no quorum" ? ", state unknown from here" : "";
  out.cells.push_back(why.empty() ? cell{"no response yet", 0, tone::faint}
                                  : cell{"!! unreachable" + since + ": " + why, 0, tone::bad});
  return out;
}

cell number_cell(double amount, std::string (*form)(double), tone look) {
  return {form(amount), amount, look};
}

cell measured_cell(double amount, std::string (*form)(double)) {
  return amount > 0 ? number_cell(amount, form) : cell{"-", 0, tone::faint};
}

screen labelled(const scene& now, std::string_view label, std::string_view words, tone look) {
  return wrapped(text_line{" " + padded(label, label_width) + " ", tone::faint}, words, now.width, look);
}

text_line chart_line(const scene& now, const member* of, std::string_view label, std::string_view key,
                     std::string (*form)(double)) {
  constexpr std::array<const char*, 8> bars{"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
  constexpr int beside = 28;
  const auto which =
      static_cast<std::size_t>(std::find(charted.begin(), charted.end(), key) - charted.begin());
  const auto past = past_of(now.seen, of, which);
  text_line out{" " + padded(label, label_width) + " ", tone::faint};
  if (past.empty())
    return out;
  const std::int64_t room = std::max(now.width - out.cells() - beside, 8);
  const auto last = std::max(now.seen.now_ms() / slot_ms, past.begin()->first);
  const auto slots_a_cell = (last - past.begin()->first) / room + 1;
  std::vector<double> heights(static_cast<std::size_t>(room), -1);
  auto peak = past.begin();
  for (auto at = past.begin(); at != past.end(); ++at) {
    // Cells have fixed times, so that the chart moves to the left and keeps its shape.
    const auto back = std::clamp<std::int64_t>(last / slots_a_cell - at->first / slots_a_cell, 0, room - 1);
    auto& height = heights[static_cast<std::size_t>(room - 1 - back)];
    height = std::max(height, at->second);
    peak = at->second >= peak->second ? at : peak;
  }
  std::string chart;
  for (const double height : heights)
    chart += height < 0
                 ? " "
                 : bars[height == 0 ? 0 : static_cast<std::size_t>(std::round(height / peak->second * 7))];
  out.add(chart, tone::good);
  if (peak->second > 0)
    out.add(fmt::format("  peak {} at {}", form(peak->second), as_time(peak->first * slot_ms, "%H:%M")),
            tone::faint);
  return out;
}

screen fault_lines(const scene& now) {
  screen out;
  for (const auto& one : now.seen.members()) {
    const auto* faults = faults_of(now.seen, one);
    if (faults == nullptr || faults->list("Faults").empty())
      continue;
    std::vector<std::string> causes;
    for (const auto& fault : faults->list("Faults"))
      causes.push_back(fmt::format("{} ({})", fault.text("Part"),
                                   findings::describe(msg::fault_report{
                                       fault.text("Part"), fault.text("Rule"), fault.text("Reason")})));
    const auto lost = lost_duties(*faults);
    append(out, labelled(now, "fault",
                         fmt::format("{} {}; faulty: {}", one.name,
                                     lost.empty() ? "keeps all duties" : "cannot " + findings::describe(lost),
                                     fmt::join(causes, ", ")),
                         lost.empty() ? tone::warning : tone::bad));
  }
  return out;
}

screen service_lines(const scene& now) {
  struct summary {
    std::map<std::string, std::vector<std::string>> members; ///< by state
    tone look = tone::plain;
  };
  std::map<std::string, summary> services;
  for (const auto& one : now.seen.members()) {
    for (const auto& service : or_empty(one.node).list("Services")) {
      const auto state = !now.seen.answers(one)    ? "unknown"
                         : service.flag("Failing") ? "FAILING"
                                                   : service.text("State");
      auto& found = services[service.text("Name")];
      found.members[state].push_back(one.name);
      found.look = state == "FAILING" ? tone::bad : found.look;
    }
  }
  screen out;
  for (const auto& [name, found] : services) {
    std::vector<std::string> parts;
    for (const auto& [state, members] : found.members)
      parts.push_back(fmt::format("{} on {}", state, fmt::join(members, ", ")));
    append(out, labelled(now, "service", fmt::format("{}: {}", name, fmt::join(parts, "; ")), found.look));
  }
  return out;
}

} // namespace holdfast::cli::console
