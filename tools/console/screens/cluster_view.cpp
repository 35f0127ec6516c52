// The first view: each member in a row, the last half hour, the address, what is wrong, and what happened last.
#include "tools/console/screens/view.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::cli::console {

namespace {

cell role_cell(const scene& now, const member& one) {
  const auto& node = or_empty(one.node);
  const auto& role = node.text("Role");
  // Samples are of different moments: the member that was active before may still say that it is.
  const bool active = &one == now.judged.active;
  const bool waits = one.findings.contains("cluster-not-formed " + one.id);
  std::string words = waits                 ? "waiting"
                      : active              ? "active"
                      : node.flag("Active") ? "was active"
                      : role != "follower"  ? role
                      : one.observer        ? "observer"
                                            : "passive";
  words += std::string{node.flag("Draining") ? " drained" : ""} + (one.direct ? " direct" : "");
  int gravest = 0;
  for (const auto& finding : now.judged.findings)
    gravest = std::max(gravest, finding->text("Member") == one.id ? gravity(*finding) : 0);
  if (gravest > 0)
    return {words + " " + severity_sign(gravest).text, 0, severity_sign(gravest).look};
  return {words, 0, active ? tone::good : tone::plain};
}

/// The leader knows what a member has not got, and the member what it has not applied.
cell lag_cell(const scene& now, const member& one) {
  if (&one == now.judged.active)
    return {"-", 0, tone::faint};
  double behind = or_empty(one.node).number("Behind");
  if (now.judged.active != nullptr) {
    for (const auto& link : now.judged.active->links)
      behind = std::max(behind, link->text("Peer") == one.id ? link->number("Behind") : 0);
  }
  return number_cell(behind, as_count);
}

table member_list(const scene& now) {
  table out{{{"MEMBER", holds::word},
             {"ROLE", holds::word},
             {"LAG"},
             {"WRITES/s", holds::number, 1},
             {"READS/s", holds::number, 8},
             {"p99", holds::number, 3},
             {"SYNC p99", holds::number, 2},
             {"LOOP", holds::number, 7},
             {"CPU", holds::number, 5},
             {"MEM", holds::number, 6},
             {"DISK", holds::number, 4},
             {"UP", holds::number, 9},
             {"VERSION", holds::word, 10}},
            {},
            "no member has responded yet"};
  for (const auto& one : now.seen.members()) {
    auto& cells = out.rows.emplace_back(member_row(now, one)).cells;
    if (!now.seen.answers(one))
      continue;
    const auto& node = or_empty(one.node);
    const double size = node.number("DiskSize");
    cells.insert(cells.end(),
                 {role_cell(now, one),
                  lag_cell(now, one),
                  number_cell(node.number("Writes"), as_count),
                  number_cell(node.number("Reads"), as_count),
                  measured_cell(node.number("P99Us"), as_micros),
                  measured_cell(node.number("SyncP99Us"), as_micros),
                  measured_cell(node.number("LoopLateUs"), as_micros),
                  number_cell(node.number("CpuPercent"), as_percent),
                  number_cell(node.number("Rss"), as_bytes),
                  measured_cell(size > 0 ? 100 - 100 * node.number("DiskFree") / size : 0, as_percent),
                  {as_span(node.whole("Uptime") * 1000), node.number("Uptime")},
                  {node.text("Version")}});
  }
  return out;
}

screen findings_in_brief(const scene& now, int room) {
  screen out;
  const auto& all = now.judged.findings;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto lines = finding_lines(now, *all[i]);
    const int kept_for_rest = i + 1 < all.size() ? 1 : 0;
    if (i > 0 && std::ssize(out) + std::ssize(lines) + kept_for_rest > room) {
      out.emplace_back(fmt::format("    and {} more: press 7", all.size() - i), tone::faint);
      break;
    }
    append(out, lines);
  }
  return all.empty() ? screen{text_line{" none", tone::faint}} : out;
}

screen below_members(const scene& now, const row*, int room) {
  constexpr int with_charts = 9;
  constexpr int with_all_charts = 24;
  constexpr int longest_tail = 20;
  screen out;
  if (room >= with_charts)
    out = {{},
           chart_line(now, nullptr, "writes/s", "Writes", as_count),
           chart_line(now, nullptr, "p99", "P99Us", as_micros)};
  if (room >= with_all_charts)
    append(out, {chart_line(now, nullptr, "sync p99", "SyncP99Us", as_micros),
                 chart_line(now, nullptr, "reads/s", "Reads", as_count)});
  if (const auto address = address_summary(now); !address.text.empty() && room >= with_charts)
    append(out, labelled(now, "address", address.text, address.look));
  if (auto faults = fault_lines(now); room - std::ssize(out) > std::ssize(faults) + 2)
    append(out, std::move(faults));
  if (auto services = service_lines(now);
      room - std::ssize(out) > std::ssize(services) + 2) // findings come first
    append(out, std::move(services));
  out.push_back(rule("Findings", now.width));
  append(out, findings_in_brief(now, room - static_cast<int>(out.size())));
  if (const int left = room - static_cast<int>(out.size()) - 1; left > 0) {
    out.push_back(rule("Journal", now.width));
    append(out, journal_tail(now, std::min(left, longest_tail)));
  }
  return out;
}

std::string link_sentence(const line& link) {
  std::string out = !link.flag("Up") ? "DOWN" : link.find("State") != nullptr ? link_cell(&link).text : "up";
  if (link.flag("Up") && link.find("Bulk") != nullptr && !link.flag("Bulk"))
    out += ", but not for snapshots and files";
  if (!link.text("Trouble").empty())
    out += ": " + link.text("Trouble");
  if (link.find("Behind") != nullptr)
    out += fmt::format(", {} entries behind", as_count(link.number("Behind")));
  if (link.find("SilentMs") != nullptr && link.whole("SilentMs") >= 0)
    out += fmt::format(", heard {} ago", as_micros(link.number("SilentMs") * 1000));
  if (link.find("ClockErrorUs") != nullptr && link.whole("ClockErrorUs") >= 0)
    out += fmt::format(", clock off by {} +-{}", as_micros(link.number("ClockOffsetUs")),
                       as_micros(link.number("ClockErrorUs")));
  return out;
}

screen inside_member(const scene& now, const row& chosen) {
  const member& one = *now.seen.find(chosen.member);
  const auto& node = or_empty(one.node);
  screen out{text_line{" " + one.name, tone::strong}};
  append(out, labelled(now, "id", one.id));
  append(out, labelled(now, "API",
                       one.url + (one.direct ? "  (connected directly: the relay cannot reach it)" : "")));
  if (!now.seen.answers(one))
    append(out, labelled(now, "no contact",
                         member_row(now, one).cells.back().text + "; showing its last report", tone::bad));
  append(out, labelled(now, "role",
                       fmt::format("{}, {} in term {}", role_cell(now, one).text, node.text("Role"),
                                   node.whole("Term"))));
  if (!node.text("Illness").empty())
    append(out, labelled(now, "unhealthy", node.text("Illness"), tone::bad));
  append(out, labelled(now, "log",
                       fmt::format("last {}, committed {}, applied {}", node.whole("Last"),
                                   node.whole("Commit"), node.whole("Applied"))));
  append(out, labelled(now, "process",
                       fmt::format("version {}, up for {}, {} connections", node.text("Version"),
                                   as_span(node.whole("Uptime") * 1000), node.whole("Connections"))));
  append(out, labelled(now, "disk",
                       fmt::format("{} of {} free", as_bytes(node.number("DiskFree")),
                                   as_bytes(node.number("DiskSize")))));
  for (const auto& link : one.links)
    append(out,
           labelled(now, "link", "to " + now.seen.name_of(link->text("Peer")) + " " + link_sentence(*link),
                    link->flag("Up") ? tone::plain : tone::bad));
  append(out, {{},
               chart_line(now, &one, "writes/s", "Writes", as_count),
               chart_line(now, &one, "reads/s", "Reads", as_count),
               chart_line(now, &one, "p99", "P99Us", as_micros),
               chart_line(now, &one, "sync p99", "SyncP99Us", as_micros),
               chart_line(now, &one, "loop delay", "LoopLateUs", as_micros),
               chart_line(now, &one, "CPU", "CpuPercent", as_percent),
               chart_line(now, &one, "memory", "Rss", as_bytes),
               {}});
  for (const auto& finding : now.judged.findings) {
    if (finding->text("Member") == one.id)
      append(out, finding_lines(now, *finding));
  }
  return out;
}

} // namespace

const view cluster_view{"cluster",   "Cluster",     "Enter details", "h switchover",
                        member_list, below_members, inside_member};

} // namespace holdfast::cli::console
