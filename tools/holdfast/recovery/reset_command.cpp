// The command only saves the intent. The daemon moves the data at its next start (finish_reset), because only it knows
// where its log and its files are.
#include "tools/holdfast/recovery/reset_command.hpp"

#include "nodefiles/ha_state_store.hpp"
#include "nodefiles/instance_lock.hpp"
#include "nodefiles/join_file.hpp"
#include "tools/client/documents/printable.hpp"
#include "util/paths.hpp"
#include "util/values.hpp"

#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <ctime>
#include <filesystem>
#include <iostream>

namespace holdfast::cli {

namespace {

/// The daemon must be able to read what this command writes. Root gives up its privileges for the rest of the process.
void become_owner(const std::string& root) {
  struct stat directory {};
  if (::stat((root + "/raft").c_str(), &directory) != 0)
    throw failure{root + " is not the base root of a node, or this user cannot read it: check --base-root"};
  if (directory.st_uid == ::geteuid())
    return;
  if (::setgroups(0, nullptr) != 0 || ::setgid(directory.st_gid) != 0 || ::setuid(directory.st_uid) != 0)
    throw failure{root + " belongs to another user: run the command as root"};
}

void confirm_reset(context& c, const std::string& root) {
  c.prompts() << "The node in " << root
              << " will start with a new identity, no data and the initial password.\n"
              << "Its data moves to " << root << "/reset and stays there until you delete it.\n";
  if (const auto state = cluster::ha_state_store(cluster::real_files(), root).peek(); state && state->enabled)
    c.prompts() << "If " << printable(state->ha_id) << " still lists this node, also run this there: "
                << "holdfast ha remove " << state->consensus_id << "\n";
  c.prompts() << "Reset this node? [y/N] " << std::flush;
  std::string typed;
  std::getline(std::cin, typed);
  if (!util::parse_bool(typed).value_or(false))
    throw failure{"not confirmed: nothing was changed. Scripts confirm with --yes"};
}

/// Relative to the base root. Not below backup/, where the daemon deletes all but the newest directory.
std::string directory_for_old_data(const std::string& root) {
  constexpr std::size_t longest_intent = std::size_t{2} << 20;
  std::string ignored;
  const auto earlier =
      cluster::read_state_file(cluster::real_files(), root + "/raft/reset", longest_intent, ignored);
  if (earlier && !earlier->empty()) // an interrupted reset continues, so that the old data stays together
    return earlier->substr(0, earlier->find('\n'));
  const std::filesystem::path timed = cluster::new_backup_dir(root, root + "/wal", std::time(nullptr));
  auto out = "reset/" + timed.filename().string();
  std::error_code unreadable;
  while (std::filesystem::exists(std::filesystem::path(root) / out, unreadable))
    out += "-2";
  return out;
}

/// The next start undoes a join in the phase `moving`, so the reset keeps the data from before the join.
cluster::io_error abandon_join(const std::string& root) {
  auto& files = cluster::real_files();
  cluster::io_error damage;
  auto intent = cluster::load_join_intent(files, root, damage);
  if (!intent || intent->keeps_log)
    return cluster::drop_join_intent(files, root);
  if (intent->phase != cluster::join_phase::waiting)
    return {};
  intent->phase = cluster::join_phase::moving;
  return cluster::save_join_intent(files, root, *intent);
}

void reset_node(context& c, const std::string& base_root, bool confirmed) {
  const auto root = util::directory_path(base_root).string();
  become_owner(root);
  std::string error;
  const auto lock = cluster::instance_lock::take(root, error);
  if (!lock.held())
    throw failure{error + ". Nothing was changed: stop the daemon (systemctl stop holdfastd), then repeat "
                          "the command"};
  if (!confirmed)
    confirm_reset(c, root);
  const auto backup = directory_for_old_data(root);
  error = abandon_join(root);
  if (error.empty())
    error = cluster::write_atomically(cluster::real_files(), root + "/raft", "reset", backup);
  if (!error.empty())
    throw failure{error + ": check the disk, then repeat the command"};
  *c.out << "Done. Start the daemon: it moves the data to " << root << "/" << printable(backup)
         << " and runs as a fresh node.\n";
}

} // namespace

void add_reset_command(CLI::App& ha, context& c) {
  struct reset_words {
    std::string root = "/var/lib/dr-provision";
    bool confirmed = false;
  };
  const auto words = std::make_shared<reset_words>();
  auto* verb = ha.add_subcommand("reset", "make this stopped node a fresh one; its data is set aside");
  verb->add_option("--base-root", words->root, "the stopped node's base root")
      ->envname("RS_BASE_ROOT")
      ->capture_default_str();
  verb->add_flag("-y,--yes", words->confirmed, "do not ask for confirmation");
  verb->callback([words, &c] { reset_node(c, words->root, words->confirmed); });
}

} // namespace holdfast::cli
