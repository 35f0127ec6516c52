// The links between the members as a matrix. A row is what one member measures toward each of the others.
#include "tools/console/reach.hpp"
#include "tools/console/screens/view.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cli::console {

namespace {

table link_matrix(const scene& now) {
  table out{{{"FROM \\ TO", holds::word}}, {}, "this node has no links to other members"};
  const auto& members = now.seen.members();
  if (members.size() < 2)
    return out;
  for (const auto& from : members) {
    out.columns.push_back({from.name.c_str(), holds::word});
    auto& cells = out.rows.emplace_back(row{from.id, from.id, from.node, {{from.name}}}).cells;
    for (const auto& to : members)
      cells.push_back(&from == &to ? cell{"-", 0, tone::faint} : link_cell(link_between(now.seen, from, to)));
  }
  return out;
}

screen inside_links(const scene& now, const row& chosen) {
  const member& from = *now.seen.find(chosen.member);
  screen out{rule("Links of " + from.name, now.width)};
  for (const auto& to : now.seen.members()) {
    if (&from == &to)
      continue;
    const auto* link = link_between(now.seen, from, to);
    const auto shown = link_cell(link);
    const auto trouble = link == nullptr || link->text("Trouble").empty() ? "" : ": " + link->text("Trouble");
    append(out, labelled(now, "link", "to " + to.name + " " + shown.text + trouble, shown.look));
  }
  return out;
}

screen below_links(const scene& now, const row* chosen, int) {
  screen out{{}, text_line{" Round trip, and the share of packets that had to be sent again.", tone::faint}};
  for (const auto& finding : now.judged.findings) {
    if (finding->text("Rule").starts_with("link-") || finding->text("Cause").starts_with("link-"))
      append(out, finding_lines(now, *finding));
  }
  if (chosen != nullptr)
    append(out, inside_links(now, *chosen));
  return out;
}

} // namespace

cell link_cell(const line* link) {
  using enum msg::link_condition;
  const auto condition = condition_of(link);
  if (condition == unknown)
    return {link == nullptr ? "unknown" : "up, loss unknown", 0, tone::faint};
  if (!works(condition))
    return {"!! " + std::string(name_of(condition)), 0, tone::bad};
  auto words = condition == up ? "up" : "! " + std::string(name_of(condition));
  if (link->whole("RoundTripUs") > 0)
    words += fmt::format(" {} {}%", as_micros(link->number("RoundTripUs")), link->whole("LossPercent"));
  return {words, 0, condition == up ? tone::plain : tone::warning};
}

const view links_view{"links", "Links", "Enter details", "", link_matrix, below_links, inside_links, 6};

} // namespace holdfast::cli::console
