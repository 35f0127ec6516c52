// The virtual address as each member sees it.
#include "tools/console/reach.hpp"
#include "tools/console/screens/view.hpp"

#include <fmt/format.h>

namespace holdfast::cli::console {

namespace {

bool carried_by_members(const line& vip) {
  return vip.text("Vip.Mode") == "address" || vip.text("Vip.Mode") == "script";
}

cell yes_or_trouble(bool well, const char* yes, const char* trouble) {
  return well ? cell{yes} : cell{trouble, 0, tone::bad};
}

table address_list(const scene& now) {
  table out{{{"MEMBER", holds::word},
             {"HOLDS", holds::word},
             {"INTERFACE", holds::word, 2},
             {"LINK", holds::word},
             {"GUARD", holds::word, 1},
             {"LEASE", holds::number, 3},
             {"ACQUIRED", holds::number, 6},
             {"EXPIRED", holds::number, 5},
             {"CONFLICTS", holds::number, 4},
             {"PROBLEM", holds::sentence, 7}},
            {},
            "no member has responded yet"};
  for (const auto& one : now.seen.members()) {
    auto& cells = out.rows.emplace_back(member_row(now, one)).cells;
    const auto& vip = or_empty(one.vip);
    if (!now.seen.answers(one))
      continue;
    if (!carried_by_members(vip)) {
      cells.push_back({vip.text("Vip.Mode") == "load-balanced" ? "behind the load balancer"
                       : vip.text("Vip.Mode") == "none"        ? "has no virtual IP"
                                                               : "reports no virtual IP status",
                       0, tone::faint});
      continue;
    }
    if (one.observer) {
      cells.push_back({"an observer never holds it", 0, tone::faint});
      continue;
    }
    const double conflicts = vip.number("Vip.Conflicts.Count");
    cells.insert(cells.end(), {vip.flag("Vip.Holding") ? cell{"yes", 0, tone::good} : cell{"no"},
                               {vip.text("Vip.VirtInterface")},
                               yes_or_trouble(vip.flag("Vip.LinkUp"), "up", "DOWN"),
                               yes_or_trouble(vip.flag("Vip.Guard.Ready"), "ready", "NOT READY"),
                               measured_cell(vip.number("Vip.LeaseLeftMs") * 1000, as_micros),
                               number_cell(vip.number("Vip.Counters.Taken"), as_count),
                               number_cell(vip.number("Vip.Counters.Lapsed"), as_count),
                               number_cell(conflicts, as_count, conflicts > 0 ? tone::bad : tone::plain),
                               {vip.text("Vip.Trouble"), 0, tone::bad}});
  }
  return out;
}

screen inside_address(const scene& now, const row& chosen) {
  const member& one = *now.seen.find(chosen.member);
  const auto& vip = or_empty(one.vip);
  screen out{rule("As " + one.name + " sees it", now.width)};
  append(out, labelled(now, "mode", vip.text("Vip.Mode") + " " + vip.text("Vip.VirtInterfaceScript")));
  if (!carried_by_members(vip))
    return out;
  const auto& holder = vip.text("Vip.Holder");
  append(out, labelled(now, "holder",
                       fmt::format("{}, in epoch {}", holder.empty() ? "none" : now.seen.name_of(holder),
                                   vip.whole("Vip.Epoch"))));
  const auto announced_ms = vip.whole("Vip.LastAnnouncementAgoMs");
  append(out, labelled(now, "announced", announced_ms < 0 ? "never" : as_span(announced_ms) + " ago"));
  append(out, labelled(now, "guard",
                       fmt::format("process {}, replaced {} times", vip.whole("Vip.Guard.Pid"),
                                   vip.whole("Vip.Guard.Restarts"))));
  if (vip.whole("Vip.Conflicts.Count") > 0)
    append(out, labelled(now, "conflict",
                         fmt::format("{} claimed the address, last {} ago", vip.text("Vip.Conflicts.Mac"),
                                     as_span(vip.whole("Vip.Conflicts.AgoMs"))),
                         tone::bad));
  for (const auto& [label, key] :
       {std::pair{"problem", "Vip.Trouble"}, std::pair{"missing", "Vip.Guard.Missing"},
        std::pair{"last error", "Vip.LastError"}}) {
    if (!vip.text(key).empty())
      append(out, labelled(now, label, vip.text(key), tone::warning));
  }
  std::string counted;
  for (const auto& [name, count] : vip.numbers_in("Vip.Counters"))
    counted += count > 0 ? fmt::format("{}{} {}", counted.empty() ? "" : ", ", name, as_count(count)) : "";
  append(out, labelled(now, "counters", counted.empty() ? "nothing" : counted));
  return out;
}

screen below_address(const scene& now, const row* chosen, int) {
  screen out{{}};
  if (const auto address = address_summary(now); !address.text.empty())
    append(out, labelled(now, "address", address.text, address.look));
  if (chosen != nullptr && now.seen.answers(*now.seen.find(chosen->member)))
    append(out, inside_address(now, *chosen));
  return out;
}

} // namespace

cell address_summary(const scene& now) {
  std::string address;
  std::vector<std::string> holders;
  std::int64_t conflicts = 0;
  for (const auto& one : now.seen.members()) {
    const auto& vip = or_empty(one.vip);
    if (is_up_without_api(now.seen, one) && faults_of(now.seen, one)->flag("Holding"))
      holders.push_back("on " + one.name + ", whose API is down");
    if (is_up_out_of_reach(now.seen, one) && link_between(now.seen, *heard_by(now.seen, one), one)->flag("Holding"))
      holders.push_back("on " + one.name + ", which is unreachable from here");
    if (!now.seen.answers(one) || vip.text("Vip.VirtAddr").empty())
      continue;
    if (vip.text("Vip.Mode") == "load-balanced")
      return {vip.text("Vip.VirtAddr") + ", at a load balancer"};
    address =
        carried_by_members(vip) || vip.text("Vip.Mode") == "unknown" ? vip.text("Vip.VirtAddr") : address;
    conflicts += vip.whole("Vip.Conflicts.Count");
    if (vip.flag("Vip.Holding"))
      holders.push_back(fmt::format("on {} of {}, lease {} ms", vip.text("Vip.VirtInterface"), one.name,
                                    vip.whole("Vip.LeaseLeftMs")));
  }
  if (address.empty())
    return {};
  if (const auto* active = now.judged.active;
      holders.empty() && active != nullptr && is_up_without_console(now.seen, *active))
    return {address + " belongs to " + active->name +
            (refuses_token(now.seen, *active) ? "" : ", whose release reports no details")};
  if (holders.empty())
    return {address + " is held by NO reachable member", 0, tone::bad};
  return {fmt::format("{} {}, {}", address, fmt::join(holders, " AND "),
                      conflicts == 0 ? "no conflict" : fmt::format("{} conflicts", conflicts)),
          0, holders.size() > 1 || conflicts > 0 ? tone::warning : tone::plain};
}

const view address_view{"address",    "Address",     "Enter details", "h switchover",
                        address_list, below_address, inside_address};

} // namespace holdfast::cli::console
