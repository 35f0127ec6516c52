#include "actors/node/health/findings_parts.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::findings {

namespace {

class standby_examination {
public:
  standby_examination(const examined_member& member, std::vector<finding>& out)
      : member_{member}, pair_{member.standby}, out_{out} {}

  void run() {
    if (text(pair_, "Role") == "active")
      look_at_copies();
    else
      look_at_follower();
    look_at_diverged();
    if (const auto trouble = text(pair_, "Trouble"); !trouble.empty())
      add("standby-trouble", severity::warning, trouble,
          "as the text says; `holdfast system standby` shows what each node knows of the pair");
  }

private:
  void add(rule_ref rule, severity how, std::string what, std::string remedy) {
    out_.push_back({rule, how, member_.id, std::move(what), std::move(remedy)});
  }

  /// The files are on this node's host, and only the active node takes writes.
  void look_at_diverged() {
    const auto files = number(pair_, "Diverged");
    if (files <= 0)
      return;
    const bool here = text(pair_, "Role") == "active";
    const auto active = text(pair_, "ActiveUrl");
    std::string remedy = "list them on its host (holdfast ha diverged)";
    if (here || !active.empty())
      remedy += ", write back what is still wanted (holdfast ha diverged FILE --apply" +
                (here ? "" : " -E " + active) + "), then delete each: rm FILE";
    else
      remedy += "; once this node knows the active one, this text says how to write them back";
    add("log-diverged", severity::warning,
        fmt::format("put writes aside in {} file(s) that the active node never had", files), remedy);
  }

  void look_at_copies() {
    bool standbys = false;
    for_each_in(pair_, "Streams", [&](const value& row) {
      const auto purpose = text(row, "Purpose");
      if (purpose == "backup")
        return;
      standbys = standbys || purpose == "standby";
      look_at_stream(row);
    });
    if (flag(pair_, "Alone"))
      add("standby-alone", severity::error,
          "no standby is in sync: what is written now is on this disk alone",
          standbys ? "look at the findings about the standbys; they come into sync by themselves"
                   : "start the second node with --ha-enabled --ha-passive and this node's address");
  }

  void look_at_stream(const value& row) {
    const auto name = fmt::format("{} {} ({})", text(row, "Purpose"), text(row, "Id"), text(row, "Name"));
    const auto state = text(row, "State");
    if (state == "Connecting")
      add("standby-away", severity::warning,
          number(row, "SilentMs") == 0
              ? fmt::format("{} has had no stream since this node serves", name)
              : fmt::format("{} has no stream since {} s", name, number(row, "SilentMs") / 1000),
          "look whether its daemon runs and reaches this node's API; its log says why it does not connect. "
          "If it is gone for good: holdfast system ha remove " +
              text(row, "Id"));
    else if (state == "Syncing")
      add("standby-behind", severity::note,
          fmt::format("{} still lacks {} bytes of the log", name, number(row, "LagBytes")),
          "wait; if it does not end, look at the link between the nodes and at the standby's disk");
  }

  void look_at_follower() {
    const auto role = text(pair_, "Role");
    const auto active = text(pair_, "ActiveUrl");
    if (role == "waiting")
      add("standby-behind", severity::warning,
          "has no copy of the active node's data yet, and cannot be promoted",
          "start the active node; look in this node's log whether it refuses the token or the HaID");
    else if (role == "promoting" || role == "diverged")
      add("standby-trouble", severity::warning, "is on its way to another role: " + role,
          "wait some seconds; if it stays so, look at its log for the last standby_step");
    else if (text(pair_, "State") == "Connecting")
      add("standby-no-active", severity::error,
          active.empty() ? "finds no active node" : "does not reach the active node at " + active,
          "bring the active node back. If it is gone for good, and only then: holdfast system active, here");
  }

  const examined_member& member_;
  const value& pair_;
  std::vector<finding>& out_;
};

} // namespace

bool paired(const std::vector<examined_member>& members) {
  return std::any_of(members.begin(), members.end(),
                     [](const examined_member& one) { return flag(one.standby, "Paired"); });
}

void examine_standby(const std::vector<examined_member>& members, std::vector<finding>& out) {
  for (const auto& member : members) {
    if (member.error.empty() && flag(member.standby, "Paired"))
      standby_examination{member, out}.run();
  }
}

} // namespace holdfast::findings
