#include "findings/findings_parts.hpp"
#include "store/pair_refusal.hpp"
#include "util/shell_word.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::findings {

namespace {

class standby_examination {
public:
  standby_examination(const examined_member& member, std::vector<finding>& out)
      : member_{member}, pair_{member.standby}, out_{out} {}

  void run() {
    if (pair_.role == "active")
      look_at_copies();
    else
      look_at_follower();
    look_at_diverged();
    if (const auto& trouble = pair_.trouble; !trouble.empty())
      add("standby-trouble", severity::warning, trouble,
          (pair_.role != "active" && pair_.state == "Connecting" && !has_left_for_space()
               ? "this node reconnects by itself once the active node runs, can be reached and accepts it"
               : "correct the cause that the finding names") +
              std::string("; `holdfast system standby` shows each node's view of the pair"));
  }

private:
  void add(rule_ref rule, severity how, std::string what, std::string remedy) {
    out_.push_back({rule, how, member_.id, std::move(what), std::move(remedy)});
  }

  [[nodiscard]] bool has_left_for_space() const {
    return std::ranges::count(member_.health.errors, "log_space", &msg::error_report::event) > 0;
  }

  /// The files are on this node's host, and only the active node takes writes.
  void look_at_diverged() {
    const auto files = pair_.diverged;
    if (files == 0)
      return;
    const bool here = pair_.role == "active";
    const auto& active = pair_.active_url;
    std::string remedy = "list them on its host (holdfast ha diverged)";
    if (here || !active.empty())
      remedy += ", reapply the writes you need (holdfast ha diverged FILE --apply" +
                (here ? "" : " -E " + util::shell_word(active)) +
                "), and only when nothing in it is needed, delete each: rm FILE; diverged/ and wal.diverged-* "
                "in its base root stay until you delete them";
    else
      remedy += "; once this node finds the active node, this remedy shows how to reapply them";
    add("log-diverged", severity::warning,
        fmt::format("quarantined {} file(s) of diverged writes that the active node never had", files),
        remedy);
  }

  void look_at_copies() {
    bool standbys = false;
    for (const auto& row : pair_.streams) {
      const auto& purpose = row.purpose;
      if (purpose == "backup")
        continue;
      standbys = standbys || purpose == "standby";
      look_at_stream(row);
    }
    if (pair_.alone)
      add("standby-alone", severity::error,
          member_.health.consensus.write_refusal.empty()
              ? "no standby is in sync: new writes are stored only on this disk"
              : "no standby is in sync, and writes are refused",
          standbys ? "check the findings about the standbys; they resynchronize automatically"
                   : "start the second node with --ha-enabled --ha-passive and this node's address");
  }

  void look_at_stream(const msg::stream_report& row) {
    const auto name = fmt::format("{} {} ({})", row.purpose, row.id, row.name);
    const auto& state = row.state;
    if (!row.address.empty() && row.address == member_.address)
      add("standby-trouble", severity::warning,
          fmt::format("has the same API URL as {}, so neither can reach the other: {}", name, row.address),
          "set RS_STATIC_IP to each node's own address in /etc/default/holdfast, and restart both daemons");
    if (state == "Connecting")
      add("standby-away", severity::warning,
          row.silent_ms == 0 ? fmt::format("{} has not connected since this node became active", name)
                             : fmt::format("{} has been disconnected for {} s", name, row.silent_ms / 1000),
          "check that its daemon is running and can reach this node's API; its log shows why it does not "
          "connect. If it is permanently lost: holdfast system ha remove " +
              row.id);
    else if (row.purpose == "standby" && row.silent_ms > 3000) // it stays in sync until a write has waited for it
      add("standby-away", severity::warning, fmt::format("{} has been silent for {} s", name, row.silent_ms / 1000),
          "check the network between the nodes, and whether its daemon or host is frozen");
    else if (state == "Syncing")
      add("standby-behind", severity::note, fmt::format("{} is still {} bytes behind", name, row.lag_bytes),
          "wait; if this persists, check the network between the nodes and the standby's disk");
  }

  void look_at_follower() {
    const auto& role = pair_.role;
    const auto& active = pair_.active_url;
    // An observer is never promoted.
    const std::string promote = member_.observer ? "promote a standby" : "run on this node: holdfast system active";
    if (role == "waiting")
      add("standby-behind", severity::warning,
          "has no copy of the active node's data yet, and cannot be promoted",
          "start the active node; check this node's log for a rejected token or HaID");
    else if (role == "promoting" || role == "diverged")
      add("standby-trouble", severity::warning, "is changing role: " + role,
          "wait a few seconds; if this persists, check its log for the last standby_step");
    else if (pair_.state == "Connecting" && pair_.trouble.starts_with(msg::pair_refusal))
      add("standby-no-active", severity::error,
          "is not accepted by the node at " + active + ": it was removed, or their tokens differ",
          "if this node was removed, stop it, use ha reset and delete its RS_HA_* settings. Otherwise give both "
          "nodes the same RS_HA_TOKEN and restart them. Only if the other node has lost its data, stop that one "
          "and " + promote);
    else if (pair_.state == "Connecting" && !has_left_for_space())
      add("standby-no-active", severity::error,
          active.empty() ? "cannot find an active node" : "cannot reach the active node at " + active,
          "bring the active node back; if it runs and this node was removed, stop this node and use ha reset. "
          "Only if it is permanently lost, " + promote);
  }

  const examined_member& member_;
  const msg::pair_report& pair_;
  std::vector<finding>& out_;
};

} // namespace

bool paired(const std::vector<examined_member>& members) {
  return std::any_of(members.begin(), members.end(),
                     [](const examined_member& one) { return one.standby.paired; });
}

void examine_standby(const std::vector<examined_member>& members, std::vector<finding>& out) {
  for (const auto& member : members) {
    if (member.error.empty() && member.standby.paired)
      standby_examination{member, out}.run();
  }
}

} // namespace holdfast::findings
