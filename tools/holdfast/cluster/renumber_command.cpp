// ha renumber: through the API if the member runs, else in its base root.
#include "nodefiles/damaged_log.hpp"
#include "nodefiles/ha_state_store.hpp"
#include "nodefiles/instance_lock.hpp"
#include "tools/holdfast/cluster/setup_commands.hpp"
#include "util/json_fields.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <thread>

namespace holdfast::cli {

namespace {

/// While it lives, root acts as the owner of a directory, so that the daemon can read what is written there.
class acting_as_owner {
public:
  explicit acting_as_owner(const struct stat& directory) : switched_(::geteuid() == 0) {
    if (switched_ && (::setegid(directory.st_gid) != 0 || ::seteuid(directory.st_uid) != 0))
      throw failure{"cannot act as the owner of the base root: run the command as that user"};
  }
  ~acting_as_owner() {
    if (switched_ && (::seteuid(0) != 0 || ::setegid(::getgid()) != 0))
      std::abort();
  }
  acting_as_owner(const acting_as_owner&) = delete;
  acting_as_owner& operator=(const acting_as_owner&) = delete;

private:
  bool switched_;
};

/// Nothing if a daemon runs on the base root, or this user has no access to it.
std::optional<msg::ha_state> renumber_offline(const std::string& root, const msg::renumber_node& call) {
  struct stat directory {};
  if (::stat((root + "/raft").c_str(), &directory) != 0 ||
      (::geteuid() != 0 && ::geteuid() != directory.st_uid))
    return std::nullopt;
  const acting_as_owner owner(directory);
  std::string error;
  auto lock = cluster::instance_lock::take(root, error);
  for (int attempt = 0; attempt < 10 && !lock.held();
       ++attempt) { // a daemon that waits for its address takes it briefly
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    lock = cluster::instance_lock::take(root, error);
  }
  if (!lock.held())
    return std::nullopt;
  auto& files = cluster::real_files();
  cluster::ha_state_store store(files, root);
  const auto state = store.peek();
  if (!state)
    throw failure{store.path() + " cannot be read: run holdfast ha repair-state first"};
  if (cluster::load_join_intent(files, root, error))
    throw failure{"this node has not finished joining: move " + root + " aside and join again"};
  const auto next = cluster::plan_renumbering(*state, call, cluster::load_seeds(files, root),
                                              cluster::host_facts::collect());
  if (!next)
    throw failure{next.error()};
  if (state->bind_addr.empty() &&
      !next->bind_addr.empty()) // only the running member knows whether all others support it
    throw failure{"--advertise needs a running member: renumber without it first"};
  if (error = store.save(*next); !error.empty())
    throw failure{error + ": check the disk, then repeat the command"};
  return *next;
}

void renumber(context& c, const msg::renumber_node& call, bool root_given) {
  check_format(c.config.output.format);
  const auto& root = c.config.base_root;
  // An endpoint that the user has named may be another node than the one in the default base root.
  const bool local =
      root_given || c.config.endpoints == std::vector{local_endpoint(root, c.env("RS_API_PORT"))};
  if (const auto saved = local ? renumber_offline(root, call) : std::nullopt) {
    const auto report =
        msg::json_object()
            .text("Stage", "waiting")
            .text("ConsensusID", saved->consensus_id)
            .text("ConsensusAddr", saved->consensus_addr)
            .text("BindAddr", saved->local_addr())
            .text("Progress",
                  "saved; start holdfastd unless it is waiting for its address, then check holdfast status")
            .take();
    return c.print(parse_json(report, "the report"));
  }
  if (root_given) {
    const auto state = cluster::ha_state_store(cluster::real_files(), root).peek();
    if (!state)
      throw failure{root + " is not the base root of a member, or this user cannot read it"};
    if (state->consensus_id != string_of(c.server().get("system/consensus/id")))
      throw failure{"the daemon of " + root + " is running: give its address with --endpoint"};
  }
  c.print(c.server().send("POST", "system/consensus/renumber", json::encode(call)));
  c.server().expect_new_members();
}

} // namespace

void add_renumber_command(CLI::App& ha, context& c) {
  const auto call = std::make_shared<msg::renumber_node>();
  auto* command = ha.add_subcommand(
      "renumber", "change this member's address; run it on every host to move a whole site");
  command->add_option("rules", call->rules,
                      "OLD=NEW: two addresses, or two networks such as 10.0.0.0/24=10.1.0.0/24");
  command->add_option("--advertise", call->advertise,
                      "the NAME[:PORT] or IP[:PORT] at which other members reach it");
  command->add_option("--interface", call->interface, "network interface for the first virtual IP");
  command->add_option_function<std::string>(
      "--interface-script", [call](const std::string& path) { call->script = path; },
      "program that adds and removes the virtual IPs; an empty string removes it");
  auto* root = command
                   ->add_option("--base-root", c.config.base_root,
                                "its base root, if the daemon is stopped or cannot start")
                   ->envname("RS_BASE_ROOT");
  command->callback([call, root, &c] { renumber(c, *call, root->count() > 0); });
}

} // namespace holdfast::cli
