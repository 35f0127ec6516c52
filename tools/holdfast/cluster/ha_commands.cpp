// system ha: status and membership of the cluster (contract §8.2, §8.3).
#include "tools/client/documents/json_access.hpp"
#include "tools/holdfast/cluster/cluster_commands.hpp"
#include "tools/holdfast/commands/member_session.hpp"
#include "tools/holdfast/monitoring/monitoring_commands.hpp"
#include "tools/holdfast/recovery/recovery_commands.hpp"
#include "tools/holdfast/upgrade/upgrade_commands.hpp"
#include "util/values.hpp"

#include <algorithm>
#include <chrono>
#include <ostream>

namespace holdfast::cli {

namespace {

struct ha_words {
  std::string first;
  std::vector<std::string> rest;
};

void add_reads(CLI::App& ha, context& c) {
  struct row {
    const char* verb;
    const char* path;
    const char* help;
  };
  static constexpr row rows[] = {
      {"id", "system/consensus/id", "print the ConsensusID of the connected node"},
      {"leader", "system/consensus/leader", "print the ConsensusID of the leader"},
      {"active", "system/consensus/active",
       "print the ConsensusID of the active node; empty if there is none"},
      {"peers", "system/consensus/peers", "list all members"},
      {"state", "system/consensus/state", "show the HA state of the connected node"},
      {"dump", "system/consensus/fullstate", "show the visible part of the replicated cluster state"},
  };
  for (const auto& r : rows) {
    const std::string path = r.path;
    ha.add_subcommand(r.verb, r.help)->callback([path, &c] {
      auto& how = c.config.output;
      if (path.ends_with("/peers") && how.format == "table" && how.print_fields.empty())
        how.print_fields = {"Name",    "ConsensusID", "ConsensusAddr", "ApiUrl",
                            "Passive", "Observer",    "Offline"};
      c.print(c.server().get(path, path.ends_with("/state") ? query{{"lifecycle", "true"}} : query()));
    });
  }
}

void add_fail_over_safe(CLI::App& ha, context& c) {
  auto w = std::make_shared<ha_words>();
  auto* safe = ha.add_subcommand("failOverSafe",
                                 "check that a failover now would lose no data, optionally waiting up to 5s");
  safe->add_option("wait", w->first, "50ms to 5s; a bare number is seconds");
  safe->callback([w, &c] {
    query q;
    if (!w->first.empty()) {
      const long long ms = duration_ms(w->first);
      if (ms < 50 || ms > 5000)
        throw failure{"the wait must be between 50ms and 5s, not " + w->first};
      q.emplace_back("waitFor", std::to_string(ms) + "ms");
    }
    c.print(c.server().send("POST", "system/consensus/failOverSafe", "", std::move(q)));
  });
}

/// The digest of one member, asked of the member itself. When it cannot be had, the row says why.
document digest_of(context& c, const value& member, std::uint64_t index) {
  try {
    query q;
    if (index != 0)
      q.emplace_back("index", std::to_string(index));
    return session_with(c, member, std::chrono::seconds(3))->get("system/consensus/verify", std::move(q));
  } catch (const failure& error) {
    document row{rapidjson::kObjectType};
    row.AddMember("ConsensusID", value{text(member, "ConsensusID").c_str(), row.GetAllocator()},
                  row.GetAllocator());
    row.AddMember("Error", value{error.what(), row.GetAllocator()}, row.GetAllocator());
    return row;
  }
}

/// Asks every member twice: how far its log is durable, then the chain value at the highest index all of them
/// have.
void verify_members(context& c) {
  const document peers = c.server().members();
  std::uint64_t common = 0;
  for (const auto& peer : peers.GetArray()) {
    const auto synced = number(digest_of(c, peer, 0), "SyncedIndex");
    if (synced != 0)
      common = common == 0 ? synced : std::min(common, synced);
  }
  document rows{rapidjson::kArrayType};
  std::string chain;
  bool equal = true;
  bool complete = true;
  for (const auto& peer : peers.GetArray()) {
    const document row = digest_of(c, peer, common);
    const auto own = text(row, "Chain");
    complete = complete && !own.empty();
    equal = equal && (own.empty() || chain.empty() || own == chain);
    chain = own.empty() ? chain : own;
    rows.PushBack(value{row, rows.GetAllocator()}, rows.GetAllocator());
  }
  c.print(rows);
  if (!equal)
    throw failure{"the logs differ at index " + std::to_string(common) +
                  ": stop the member that differs from the majority, remove it and enroll it again"};
  if (!complete)
    throw failure{"not every member could be queried; see Error in its row"};
}

} // namespace

void add_ha_commands(CLI::App& ha, context& c) {
  add_reads(ha, c);
  add_fail_over_safe(ha, c);
  add_stop_commands(ha, c);
  add_enrol_commands(ha, c);
  add_doctor_command(ha, c);
  add_diverged_command(ha, c);
  add_trust_commands(ha, c);
  add_upgrade_commands(ha, c);
  add_change_commands(ha, c);
  ha.add_subcommand("verify", "compare the logs of all running members at the same index")->callback([&c] {
    verify_members(c);
  });
}

} // namespace holdfast::cli
