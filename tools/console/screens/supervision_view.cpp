// The supervision tree of the whole cluster, and the supervisors' decisions.
#include "tools/console/screens/view.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace holdfast::cli::console {

namespace {

/// A member as its own supervisor reports it, or else as another one does. Null if none does.
line_ptr supervised(const model& seen, const member& wanted) {
  line_ptr found;
  for (const auto& reporter : seen.members()) {
    for (const auto& actor : reporter.actors) {
      for (const auto& one : actor->list("Supervision")) {
        if (seen.answers(reporter) && one.text("ConsensusID") == wanted.id &&
            (!found || &reporter == &wanted))
          found = line_ptr(actor, &one);
      }
    }
  }
  return found;
}

tone tone_of_condition(const std::string& condition) {
  return condition == "running"                                  ? tone::plain
         : condition == "restarting" || condition == "suspended" ? tone::warning
                                                                 : tone::bad;
}

std::string part_details(const line& part) {
  const auto& refusal = part.text("DaemonRestartRefusal");
  return part.text("Reason") + (refusal.empty() ? "" : "; its daemon is not restarted: " + refusal);
}

void add_member_rows(table& into, const member& one, const line_ptr& facts, const std::string& indent) {
  const auto lacks = facts->joined("Lacks");
  into.rows.push_back({one.id,
                       one.id,
                       facts,
                       {{indent + one.name, 0, tone::strong},
                        {facts->flag("Leads") ? "leader" : "member"},
                        {""},
                        {lacks.empty() ? "" : "cannot: " + lacks, 0, tone::bad}}});
  std::vector<std::string> running; // in one row, so that the faults of all members fit on a screen
  for (const auto& part : facts->list("Parts")) {
    const auto& condition = part.text("Condition");
    if (condition == "running" && part.whole("Repairs") == 0) {
      running.push_back(part.text("Part"));
      continue;
    }
    into.rows.push_back({one.id + " " + part.text("Part"),
                         one.id,
                         line_ptr(facts, &part),
                         {{indent + "  " + part.text("Part")},
                          {condition, 0, tone_of_condition(condition)},
                          measured_cell(part.number("Repairs"), as_count),
                          {part_details(part)}}});
  }
  const cell summary{fmt::format("{}  {} actors", indent, running.size())};
  into.rows.push_back(
      {one.id + " running",
       one.id,
       facts,
       {summary, {"running"}, {""}, {fmt::format("{}", fmt::join(running, ", ")), 0, tone::faint}}});
}

table supervision_list(const scene& now) {
  table out{
      {{"PART", holds::word}, {"STATE", holds::word}, {"REPAIRS"}, {"DETAILS", holds::sentence}}, {}, ""};
  std::vector<std::pair<const member*, line_ptr>> members;
  for (const auto& one : now.seen.members())
    members.emplace_back(&one, supervised(now.seen, one));
  const auto leads = [](const auto& one) { return or_empty(one.second).flag("Leads"); };
  const bool has_leader = std::stable_partition(members.begin(), members.end(), leads) != members.begin();
  for (const auto& entry : members) {
    const auto& [one, facts] = entry;
    if (facts)
      add_member_rows(out, *one, facts, has_leader && !leads(entry) ? "  " : "");
    else
      out.rows.push_back(
          {one->id, one->id, nullptr, {{one->name}, {"no supervisor reports it", 0, tone::faint}}});
  }
  return out;
}

/// The newest first. With `member`, only those in its journal.
screen decisions(const scene& now, const std::string& member, int room) {
  static constexpr std::array<std::string_view, 5> events{"actor_failed", "actor_stuck", "role_moved",
                                                          "repair", "repair_ordered"};
  screen out{rule("Decisions", now.width)};
  const auto& all = now.seen.journal().entries();
  for (auto at = all.rbegin(); at != all.rend() && std::ssize(out) < room; ++at) {
    const line& entry = *at->second;
    if (std::ranges::count(events, entry.text("Event")) == 0 ||
        (!member.empty() && entry.text("Node") != member))
      continue;
    const text_line label{fmt::format(" {} {}  ", as_moment(entry.whole("AtMs"), now.seen.now_ms()),
                                      now.seen.name_of(entry.text("Node"))),
                          tone::faint};
    append(out, wrapped(label, entry.text("Text"), now.width));
  }
  if (out.size() == 1)
    out.emplace_back(" none", tone::faint);
  return out;
}

screen below_supervision(const scene& now, const row*, int room) {
  return decisions(now, {}, room);
}

screen inside_supervision(const scene& now, const row& chosen) {
  constexpr int most_lines = 200;
  screen out{rule(now.seen.name_of(chosen.member), now.width)};
  if (const auto& part = or_empty(chosen.facts); !part.text("Reason").empty())
    append(out, labelled(now, part.text("Part"), part_details(part), tone::warning));
  append(out, decisions(now, chosen.member, most_lines));
  return out;
}

} // namespace

const view supervision_view{"supervision",    "Supervision",     "Enter details",    "",
                            supervision_list, below_supervision, inside_supervision, 8};

} // namespace holdfast::cli::console
