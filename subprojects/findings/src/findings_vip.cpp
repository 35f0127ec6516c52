#include "findings/findings_parts.hpp"

#include <fmt/format.h>

namespace holdfast::findings {

namespace {

constexpr std::int64_t recent_conflict_ms = 10 * 60 * 1000;

class vip_examination {
public:
  vip_examination(const examined_member& member, const value& vip, std::vector<finding>& out)
      : member_{member}, vip_{vip}, out_{out}, where_{text(vip, "VirtAddr") + " on " +
                                                      text(vip, "VirtInterface")} {}

  void run() {
    if (text(vip_, "Mode") == "unknown")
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

  void look_at_guard() {
    static const value nothing{rapidjson::kObjectType};
    const auto* found = object_in(vip_, "Guard");
    const value& guard = found != nullptr ? *found : nothing;
    if (const auto missing = text(guard, "Missing"); !missing.empty()) {
      explained_ = true;
      add("address-unfit", severity::error, "its guard cannot change addresses: " + missing,
          "start the daemon as root, or with CAP_NET_ADMIN and CAP_NET_RAW in the ambient set");
    } else if (!flag(guard, "Ready")) {
      explained_ = true;
      add("address-unfit", severity::error,
          "the virtual IP guard is dead or not ready; this member cannot be active",
          "the guard restarts automatically within a second; if the log shows vip_keeper_gone, restart the "
          "daemon");
    } else if (const auto deaths = number(guard, "Restarts"); deaths > 0) {
      add("address-history", severity::note,
          fmt::format("its guard died {} times since the start and was replaced", deaths),
          "no action needed; if it recurs, find out what kills holdfast-guard");
    }
  }

  void look_at_link() {
    if (!flag(vip_, "LinkUp")) {
      explained_ = true;
      add("address-unfit", severity::error,
          "the interface " + text(vip_, "VirtInterface") + " is missing, down or without a carrier",
          "check the cable, the switch port and ip link; if the interface was renamed, restore its name, or "
          "remove the member and enroll it with the new name");
    }
  }

  void look_at_lease() {
    const bool active = !member_.id.empty() && text(vip_, "Holder") == member_.id;
    if (active && whole(vip_, "LeaseLeftMs") <= 0) {
      explained_ = true;
      add("address-not-held", severity::error,
          "is active, but its lease is not being renewed: no quorum acknowledges its heartbeats in time",
          "check the network between the members and the load of this host");
    } else if (active && !flag(vip_, "Holding") && text(vip_, "Trouble").empty()) {
      add("address-not-held", severity::error, "is active but does not hold " + where_,
          "if this persists, check `holdfast vip status` and the vip_ events in its log");
    }
    const auto* counters = object_in(vip_, "Counters");
    if (const auto lost = counters != nullptr ? number(*counters, "Lapsed") : 0; lost > 0)
      add("address-history", severity::note,
          fmt::format("its lease expired {} times since it started, which released the virtual IP", lost),
          "the host was overloaded or paused, or quorum was lost; no action needed if the cause is known");
  }

  void look_at_conflicts() {
    const auto* conflicts = object_in(vip_, "Conflicts");
    if (conflicts == nullptr || number(*conflicts, "Count") == 0)
      return;
    const auto ago = whole(*conflicts, "AgoMs");
    add("address-conflict", ago >= 0 && ago < recent_conflict_ms ? severity::error : severity::note,
        fmt::format("saw another host ({}) claim {} {} times, last {} s ago", text(*conflicts, "Mac"),
                    text(vip_, "VirtAddr"), number(*conflicts, "Count"), ago / 1000),
        "find that host by its MAC address (see the switch's MAC table) and remove the address from it");
  }

  void look_at_errors() {
    const auto trouble = text(vip_, "Trouble");
    if (!trouble.empty() && !explained_)
      add("address-unfit", severity::error, "cannot hold " + where_ + ": " + trouble,
          "fix the cause named in the finding; the active role moves to a member that can hold the virtual "
          "IP");
    if (const auto error = text(vip_, "LastError"); !error.empty() && error != trouble)
      add("address-history", severity::note, "last error from the kernel or the script: " + error,
          "no action needed if it has been fixed since");
  }

  const examined_member& member_;
  const value& vip_;
  std::vector<finding>& out_;
  std::string where_;
  bool explained_ = false; ///< what Trouble says has a finding of its own
};

bool guarded(const value& vip) {
  const auto mode = text(vip, "Mode");
  const bool none = mode.empty() || mode == "none" || mode == "load-balanced";
  return !none && (mode == "unknown" || !text(vip, "VirtAddr").empty());
}

} // namespace

void examine_vip(const std::vector<examined_member>& members, std::vector<finding>& out) {
  std::vector<std::string> holders;
  for (const auto& member : members) {
    const auto* vip = member.error.empty() ? object_in(member.health, "Vip") : nullptr;
    if (vip == nullptr || !guarded(*vip))
      continue;
    vip_examination{member, *vip, out}.run();
    if (flag(*vip, "Holding"))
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
