// ha repair-state: rebuilds a damaged or missing ha-state.json on this machine (C-03, HST-04). Needs no
// server; the daemon must not run on that base root, which the instance lock sees to.

#include "nodefiles/ha_state_store.hpp"
#include "nodefiles/instance_lock.hpp"
#include "nodefiles/join_file.hpp"
#include "tools/holdfast/recovery/recovery_commands.hpp"
#include "util/paths.hpp"

#include <wal/file_system.hpp>
#include <wal/meta_pair.hpp>

#include <filesystem>
#include <ostream>

namespace holdfast::cli {

namespace {

/// The identity of this node from what consensus keeps in raft/. Throws failure when that is damaged too.
cluster::known_identity identity_in(const std::string& root) {
  wal::meta_pair pair(wal::posix_file_system(), root + "/raft");
  const auto loaded = pair.load();
  if (!loaded || (!loaded->value && loaded->damaged_copies > 0))
    throw failure{(loaded ? root + "/raft: no copy of the metadata can be read" : loaded.failure().what) +
                  "; on a standalone node, restore the base root from a backup; for a cluster member, remove "
                  "it on another member and enroll it again"};
  cluster::known_identity known;
  if (loaded->value)
    known.consensus_id = loaded->value->node_id;
  // A node that joined a cluster is known there under another id than its own.
  if (const auto member = cluster::load_member_identity(cluster::real_files(), root);
      member && member->raft_id == known.consensus_id) {
    known.consensus_id = member->consensus_id;
    known.clustered = true;
  }
  return known;
}

void repair(const std::string& base_root, std::ostream& out) {
  const auto root = util::directory_path(base_root).string();
  if (!std::filesystem::is_directory(root + "/raft"))
    throw failure{root + " is not the base root of a node: it has no directory raft/"};
  std::string locked;
  const auto lock = cluster::instance_lock::take(root, locked);
  if (!lock.held())
    throw failure{locked + ". Stop the daemon first."};
  cluster::ha_state_store store(cluster::real_files(), root);
  const auto report = store.repair(identity_in(root));
  if (!report.repaired && !report.nothing_to_do)
    throw failure{report.text};
  out << report.text << "\n";
}

} // namespace

void add_repair_command(CLI::App& ha, context& c) {
  const auto root = std::make_shared<std::string>("/var/lib/dr-provision");
  auto* verb = ha.add_subcommand(
      "repair-state", "rebuild a corrupt ha-state.json on this host; changes nothing if it is intact");
  verb->add_option("--base-root", *root, "the stopped node's base root")
      ->envname("RS_BASE_ROOT")
      ->capture_default_str();
  verb->callback([root, &c] { repair(*root, *c.out); });
}

} // namespace holdfast::cli
