// ha recover: one survivor goes on alone when a majority of the members is lost for good. Needs no server;
// the daemon must not run on that base root, which the instance lock sees to.

#include "crypto/random.hpp"
#include "nodefiles/damaged_log.hpp"
#include "nodefiles/life_files.hpp"
#include "nodefiles/lone_survivor.hpp"
#include "tools/backup/content_index.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/known_node.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/holdfast/recovery/recovery_commands.hpp"
#include "tools/holdfast/recovery/reset_command.hpp"
#include "util/address_map.hpp"
#include "util/ip_text.hpp"
#include "util/json_text.hpp"
#include "util/paths.hpp"
#include "util/shell_word.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <iostream>

namespace holdfast::cli {

namespace {

/// The daemon must be able to read what this command writes.
void check_owner(const std::string& root) {
  struct stat facts {};
  if (::stat((root + "/raft").c_str(), &facts) != 0)
    throw failure{root + " is not the base root of a node: it has no folder raft/"};
  if (facts.st_uid != ::geteuid())
    throw failure{fmt::format("{0} belongs to user id {1}: run this as that user "
                              "(sudo -u '#{1}' holdfast ha recover …)",
                              root, facts.st_uid)};
}

/// Files replicate outside the log, so the survivor with the longest log may lack one that another survivor has.
std::string missing_files_report(const std::string& wal, const std::string& file_root) {
  const auto log = replay_run(wal, {});
  if (!log.error.empty())
    throw failure{log.error + ". Nothing was changed: choose another member"};
  std::string out;
  for (const auto& [what, names] : named_content(*log.state)) {
    const auto hex = to_string(what.id);
    const auto has = [&file_root, size = what.size](const std::string& path) {
      std::error_code absent;
      return std::filesystem::file_size(file_root + "/.holdfast/" + path, absent) == size;
    };
    if (what.size == 0 || log.state->get(msg::bodies_prefix, hex) ||
        has("blobs/" + hex.substr(0, 2) + "/" + hex) || has("young/" + hex))
      continue;
    for (const auto& name : names)
      out += fmt::format("  {} ({} bytes, SHA-256 {})\n", printable(name), what.size, hex);
  }
  if (out.empty())
    return "It has every file that its log names.\n";
  return "These files are MISSING in " + file_root + ":\n" + out +
         "Another survivor or a backup may have the last copy. Upload them from there after the recovery.\n";
}

struct peer_reports {
  bool removed = false;
  std::string running; ///< URLs of the members that run and still count this node in
};

/// A node that was removed while it was stopped has no record of it. The first step of the trust exchange needs no login,
/// and its response is not verified here, because it can only stop the command.
peer_reports ask_former_peers(context& c, const std::string& root, const msg::ha_state& state) {
  peer_reports out;
  for (const auto& peer : cluster::load_seeds(cluster::real_files(), root)) {
    const auto url = net::map_address(state.renumbering, peer.api_url);
    if (url.empty())
      continue;
    settings there;
    there.endpoints = {url};
    there.token = "none";
    there.insecure = true;
    there.person = c.config.person;
    there.time_limit = std::chrono::seconds(2);
    const auto body = msg::json_object()
                          .text("RaftID", cluster::stored_raft_id(root))
                          .text("Nonce", net::random_hex(16))
                          .take();
    try {
      const auto response = session(there, c.make_transport()).send("POST", "system/consensus/trust", body);
      if (flag(response, "Removed"))
        out.removed = true;
      else
        out.running += " " + printable(url);
    } catch (const failure&) {
      continue; // gone, or no longer in this cluster
    }
  }
  return out;
}

/// The URL at the cluster's own address if a node is active there, such as another survivor or a restored backup.
std::string find_serving_cluster(context& c, const msg::ha_state& state) {
  const auto own = net::parse_https_url(state.api_url);
  const auto address = net::without_prefix(state.virt_addr);
  if (address.empty())
    return {};
  auto url = net::https_url(address, own ? own->port : default_api_port);
  const auto how = c.make_transport();
  how->check_servers("", [](const std::string&, const std::string&) { return std::string(); });
  how->be_brief(std::chrono::seconds(2));
  request probe;
  probe.path = "/health/active";
  try {
    return how->perform(url, probe).status == 200 ? url : std::string();
  } catch (const failure&) {
    return {};
  }
}

/// Refuses a node whose cluster has continued without it. Returns the warnings that precede the confirmation.
std::string check_membership(context& c, const std::string& root, const msg::ha_state& state) {
  if (std::filesystem::exists(root + "/raft/reset"))
    throw failure{"this node is being reset: start its daemon. Nothing was changed"};
  // Without the option, the command would reset the node in the default base root.
  const auto reset = "holdfast ha reset --base-root " + util::shell_word(root);
  const bool recorded =
      cluster::load_removal(root, cluster::stored_raft_id(root)) != cluster::removal_level::none;
  const auto peers = recorded ? peer_reports{} : ask_former_peers(c, root, state);
  if (!recorded && !peers.removed) {
    const auto serving = c.config.force ? std::string() : find_serving_cluster(c, state);
    if (!serving.empty())
      throw failure{fmt::format("a cluster is serving at {}, and recovering this node would create a second "
                                "cluster with that address. Nothing was changed. {}. If that is an unrelated "
                                "server, add --force",
                                printable(serving),
                                peers.running.empty()
                                    ? "Run " + reset + ", start this node, and join it to that cluster"
                                    : "Start this member instead")};
    return peers.running.empty()
               ? ""
               : "WARNING: other members are running:" + peers.running +
                     "\nIf they have a quorum, start this member instead. Otherwise stop them first.\n\n";
  }
  const auto danger = fmt::format("{} the cluster {}, which continued without it. Recovering it "
                                  "creates a second cluster with old data and the same address, {}",
                                  recorded ? "this node was removed from"
                                           : "this node was removed from, or left out of a recovery of,",
                                  printable(state.ha_id), printable(state.virt_addr));
  if (!c.config.force)
    throw failure{
        danger +
        ". Nothing was changed. To use this node again, run " + reset + ", which keeps its "
        "data aside, start it and run holdfast ha join TOKEN. Only if that cluster is permanently gone "
        "and has no backup, add --force"};
  return "WARNING: " + danger + ".\nContinue only if that cluster is permanently gone.\n\n";
}

void recover(context& c, const std::string& base_root, const std::string& wal, const std::string& file_root) {
  auto& out = c.prompts();
  const auto root = util::directory_path(base_root).string();
  check_owner(root);
  std::string error;
  const auto survivor =
      cluster::lone_survivor::open(root, wal.empty() ? wal : util::directory_path(wal).string(), error);
  if (!survivor)
    throw failure{error + ". Nothing was changed."};
  const auto& state = survivor->state();
  out << check_membership(c, root, state);
  if (state.observer && !state.load_balanced)
    out << "WARNING: this member is an observer. If it has no interface in the subnet of " << printable(state.virt_addr)
        << ",\nrun holdfast ha address ADDRESS/PREFIX and holdfast ha renumber --interface NAME afterwards.\n\n";
  const auto files = missing_files_report(wal.empty() ? root + "/wal" : wal,
                                          file_root.empty() ? root + "/tftpboot" : file_root);
  out << fmt::format(
             "This is member {} of the cluster {}, at {}.\n"
             "It holds the log up to index {} of term {}.\n{}\n"
             "Run this command on every survivor without confirming. Continue on the one with the\n"
             "highest term, then the highest index. Writes that only the lost members had are lost.\n\n"
             "That member becomes a new cluster with the same name. Never start the others on their\n"
             "old data, or they may serve as a second cluster. Run `holdfast ha reset` on them, and keep\n"
             "their old data until `holdfast files verify` and `holdfast ha doctor` report no loss.\n\n"
             "Type the cluster's name to continue: ",
             state.consensus_id, state.ha_id, state.consensus_addr, survivor->last_index(),
             survivor->last_term(), files)
      << std::flush;
  std::string typed;
  std::getline(std::cin, typed);
  if (typed != state.ha_id)
    throw failure{"that is not the name of the cluster: nothing was changed"};
  auto failed = survivor->go_on_alone();
  if (failed.empty())
    failed = cluster::save_removal(root, {}, cluster::removal_level::none);
  if (!failed.empty())
    throw failure{failed + ": repeat the command before this member is started"};
  *c.out << "\nDone. Start this member; once it serves, join the others again (holdfast ha join-token, holdfast "
            "ha join).\n";
}

} // namespace

void add_recover_command(CLI::App& ha, context& c) {
  struct recover_words {
    std::string root = "/var/lib/dr-provision";
    std::string wal;
    std::string file_root;
  };
  const auto words = std::make_shared<recover_words>();
  auto* verb = ha.add_subcommand("recover", "recover from permanent quorum loss with this stopped member; "
                                            "asks before it changes anything");
  verb->add_option("--base-root", words->root, "the stopped member's base root")
      ->envname("RS_BASE_ROOT")
      ->capture_default_str();
  verb->add_option("--wal-root", words->wal, "its log folder, if that is outside the base root")
      ->envname("RS_WAL_ROOT");
  verb->add_option("--file-root", words->file_root, "its file root, if that is outside the base root")
      ->envname("RS_FILE_ROOT");
  verb->callback([words, &c] { recover(c, words->root, words->wal, words->file_root); });
  add_reset_command(ha, c);
}

} // namespace holdfast::cli
