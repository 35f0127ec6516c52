#include "findings/findings_parts.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace holdfast::findings {

namespace {

constexpr std::int64_t recent_conflict_ms = 10 * 60 * 1000;

class vip_examination {
public:
  vip_examination(const examined_member& member, const msg::vip_report& vip, std::vector<finding>& out)
      : member_{member}, vip_{vip}, out_{out}, where_{vip.address + " on " + vip.interface} {}

  void run() {
    if (vip_.mode == "unknown")
      return add(
          "address-unfit", severity::error, "the vip actor does not respond",
          "check whether it is suspended (holdfast actors), and check the latest vip_ events in its log");
    look_at_guard();
    look_at_link();
    look_at_lease();
    look_at_conflicts();
    look_at_errors();
  }

private:
  void add(rule_ref rule, severity how, std::string what, std::string remedy) {
    out_.push_back({rule, how, member_.id, std::move(what), std::move(remedy)});
  }

  [[nodiscard]] std::string remedy_for_trouble() const {
    if (!vip_.script.empty() && vip_.trouble.starts_with(vip_.script + " "))
      return "fix the script or the service that it calls; it must also exit 0 when it is repeated. A failed remove is "
             "repeated until it succeeds, and a failed add whenever the member is active";
    return "fix the cause named in the finding; the active role moves to a member that can hold the virtual IP";
  }

  void look_at_guard() {
    const auto& guard = vip_.guard;
    if (const auto& missing = guard.missing; !missing.empty()) {
      explained_ = true;
      add("address-unfit", severity::error, "its guard cannot change addresses: " + missing,
          "start the daemon as root, or with CAP_NET_ADMIN and CAP_NET_RAW in the ambient set");
    } else if (!guard.ready) {
      explained_ = true;
      add("address-unfit", severity::error,
          "the virtual IP guard is dead or not ready; this member cannot be active",
          "the guard restarts automatically within a second. If this lasts, the process holdfast-keeper on its "
          "host is stopped or hangs: resume it, or kill it and holdfast-guard. If the log shows "
          "vip_keeper_gone, restart the daemon");
    } else if (const auto deaths = guard.restarts; deaths > 0) {
      add("address-history", severity::note,
          fmt::format("its guard died {} times since the start and was replaced", deaths),
          "no action needed; if it recurs, find out what kills holdfast-guard");
    }
  }

  void look_at_link() {
    if (!vip_.link_up) {
      explained_ = true;
      add("address-unfit", severity::error,
          "the interface " + vip_.interface + " is missing, down or without a carrier",
          "check the cable, the switch port and ip link; if the interface was renamed, restore its name, or "
          "remove the member and enroll it with the new name");
    }
  }

  void look_at_lease() {
    const bool active = !member_.id.empty() && vip_.holder == member_.id;
    if (active && vip_.lease_left_ms <= 0) {
      explained_ = true;
      add("address-not-held", severity::error,
          "is active, but its lease is not being renewed: no quorum acknowledges its heartbeats in time",
          "check the network between the members and the load of this host");
    } else if (active && !vip_.holding && vip_.trouble.empty()) {
      add("address-not-held", severity::error, "is active but does not hold " + where_,
          "if this persists, check `holdfast vip status` and the vip_ events in its log");
    } else if (active && !vip_.holding && !explained_) {
      explained_ = true;
      add("address-not-held", severity::error, "is active but does not hold " + where_ + ": " + vip_.trouble,
          remedy_for_trouble());
    }
    if (vip_.counters.pauses > 0)
      add("address-history", severity::note,
          fmt::format("its host was paused {} times since it started, as for a VM snapshot",
                      vip_.counters.pauses),
          "no action needed if the pause was planned; drain a member before you pause its host");
    if (const auto lately = member_.health.trends.value_or(msg::health_trends{}).lapses; lately > 1)
      add("address-history", severity::warning,
          fmt::format("its lease expired {} times in the last minute, which released the virtual IP", lately),
          "check the network between the members (`holdfast console links`) and the load of this host");
    else if (const auto lost = vip_.counters.lapsed; lost > 0)
      add("address-history", severity::note,
          fmt::format("its lease expired {} times since it started, which released the virtual IP", lost),
          "the network failed, or the host was overloaded or paused; no action needed if the cause is known");
  }

  void look_at_conflicts() {
    const auto& conflicts = vip_.conflicts;
    if (conflicts.count == 0)
      return;
    const auto ago = conflicts.ago_ms;
    add("address-conflict", ago >= 0 && ago < recent_conflict_ms ? severity::error : severity::note,
        fmt::format("saw another host ({}) claim {} {} times, last {} s ago", conflicts.mac, vip_.address,
                    conflicts.count, ago / 1000),
        "find that host by its MAC address (see the switch's MAC table) and remove the address from it");
  }

  void look_at_errors() {
    const auto& trouble = vip_.trouble;
    if (!trouble.empty() && !explained_)
      add("address-unfit", severity::error, "cannot hold " + where_ + ": " + trouble, remedy_for_trouble());
    if (const auto& error = vip_.last_error; !error.empty() && error != trouble)
      add("address-history", severity::note, "last error from the kernel or the script: " + error,
          "no action needed if it has been fixed since");
  }

  const examined_member& member_;
  const msg::vip_report& vip_;
  std::vector<finding>& out_;
  std::string where_;
  bool explained_ = false; ///< what Trouble says has a finding of its own
};

bool guarded(const msg::vip_report& vip) {
  const auto& mode = vip.mode;
  const bool none = mode.empty() || mode == "none" || mode == "load-balanced";
  return !none && (mode == "unknown" || !vip.address.empty());
}

} // namespace

void examine_vip(const std::vector<examined_member>& members, std::vector<finding>& out) {
  std::vector<std::string> holders;
  for (const auto& member : members) {
    const auto& vip = member.health.vip;
    if (!member.error.empty() || member.observer || !guarded(vip) ||
        (vip.mode == "unknown" && has_actor_finding(member.health, msg::part::vip)))
      continue;
    vip_examination{member, vip, out}.run();
    if (vip.holding)
      holders.push_back(member.id);
  }
  if (holders.size() > 1) {
    // They were asked one after another, so a hand-over in between looks the same.
    out.push_back(
        {"address-on-two", severity::error, "",
         fmt::format("{} members report holding the virtual IP (possible split brain): {}", holders.size(),
                     fmt::join(holders, ", ")),
         "check again; if this persists, stop the daemon on all but the active member and report it"});
  }
}

} // namespace holdfast::findings
