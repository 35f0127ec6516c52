#include "consensus_group.hpp"

#include "actors/replay/log/log_adoption.hpp"
#include "actors/replay/log/log_cutting.hpp"
#include "nodefiles/life_files.hpp"
#include "nodefiles/tree_backup.hpp"
#include "util/log_line.hpp"

#include <atomic>
#include <filesystem>
#include <memory>
#include <random>
#include <stdexcept>
#include <utility>

namespace holdfast::daemon {

namespace {

std::uint64_t fresh_seed() {
  std::random_device entropy;
  return std::uint64_t{entropy()} << 32U | entropy();
}

std::string change_log(const msg::standby_life& plan, const replay::log_writer_config& disk) {
  if (const auto folder = std::filesystem::path(plan.aside).parent_path(); !folder.empty()) {
    std::error_code failed; // then the copy fails too, and says why
    if (std::filesystem::create_directories(folder, failed))
      std::filesystem::permissions(folder, std::filesystem::perms::owner_all, failed);
  }
  if (const auto failed =
          cluster::put_tree_away(plan.file_root, std::filesystem::path(plan.aside).parent_path());
      !failed.empty())
    msg::log_line("files_not_backed_up").with("reason", failed).warn();
  std::string error;
  if (plan.cut_after)
    error = replay::cut_log(*disk.fs, disk.where, disk.options, *plan.cut_after, plan.aside);
  if (error.empty() && plan.adopt)
    error = replay::adopt_log(*disk.fs, disk.where, disk.options, disk.limits, disk.first.self);
  return error;
}

} // namespace

consensus_group::consensus_group(caf::actor_system& system, runtime::directory_ptr directory,
                                 consensus_setup setup)
    : system_(system), directory_(std::move(directory)), setup_(std::move(setup)), replay_(system),
      consensus_(system), log_writer_(system) {}

void consensus_group::run_in(runtime::lane* core) {
  setup_.disk.core = core;
  directory_->open("replay", "node")->run_in(core);
}

node::child_group consensus_group::as_child() {
  return {"consensus",
          {"log_writer", "replay", "consensus"},
          [this] { return start(); },
          [this] { stopped(); },
          {"log_writer"}};
}

// The indexes of the next life name other entries, and what was derived from the state so far may be untrue there.
void consensus_group::forget_told() {
  setup_.replay.feed->told.reset();
  setup_.replay.feed->tell(std::make_shared<const std::vector<msg::change>>());
}

// Copying a log may take minutes, so its writer does it on its own thread. Each life tries until it is done, and never again:
// what comes later must not be cut.
void consensus_group::prepare_standby_life() {
  const auto plan = *std::exchange(standby_plan_, std::nullopt);
  setup_.follows = plan.follows;
  if (plan.cut_after)
    forget_told();
  setup_.disk.before_open = nullptr; // of the change before
  setup_.disk.before_open = [plan, disk = setup_.disk, done = std::make_shared<std::atomic<bool>>(false)] {
    auto error = *done ? std::string() : change_log(plan, disk);
    *done = error.empty();
    return error;
  };
}

msg::group_head_actor consensus_group::start_head() {
  auto card = directory_->open("consensus", "node");
  card->run_in(setup_.follows ? nullptr : setup_.disk.core);
  if (setup_.follows) {
    const auto sink = standby::start_sink(system_, std::move(card), setup_.sink);
    sink_.aim(sink);
    return sink;
  }
  const auto& root = setup_.data.base_root;
  if (const auto id = cluster::stored_raft_id(root);
      cluster::load_removal(root, id) == cluster::removal_level::confirmed)
    setup_.consensus.memory->removed = raft::parse_node_id(id).value_or(raft::node_id{});
  auto consensus_config = setup_.consensus;
  consensus_config.seed = fresh_seed();
  return consensus::start_consensus(system_, std::move(card), std::move(consensus_config));
}

// Each life is wired with handles of its own, so that no message of an earlier one can reach it.
std::vector<caf::actor> consensus_group::start() {
  if (plan_) {
    // Left as it is when it fails: the supervisor tries again, and the moves go on where they stopped.
    if (const auto error = cluster::move_data(setup_.data, *plan_); !error.empty())
      throw std::runtime_error(error);
    setup_.disk.first = {plan_->self, plan_->cluster,     plan_->founder,
                         false,       plan_->votes_again, plan_->copied};
    setup_.follows = plan_->follows.value_or(setup_.follows);
    setup_.consensus.memory->removed = {}; // IDs are unique only within a cluster
    forget_told();
    plan_.reset();
  }
  if (standby_plan_)
    prepare_standby_life();
  if (setup_.follows) // an empty log waits for the active node's entries and begins none of its own
    setup_.disk.first.founder = false;
  setup_.disk.gate = setup_.follows ? nullptr : setup_.consensus.gate;
  const auto writer = replay::start_log_writer(system_, directory_->open("log_writer", "node"), setup_.disk);
  setup_.disk.first.votes_again = setup_.disk.first.copied = false; // of this life alone
  const auto replay = replay::start_replay(system_, directory_->open("replay", "node"), setup_.replay);
  const auto consensus = start_head();
  const auto wiring = std::make_shared<const msg::group_wiring>(
      msg::group_wiring{consensus, replay, writer, setup_.observer});
  caf::anon_send(replay, msg::attach_atom::value, wiring);
  caf::anon_send(consensus, msg::attach_atom::value, wiring);
  caf::anon_send(writer, msg::attach_atom::value, wiring);
  replay_.aim(replay);
  consensus_.aim(consensus);
  log_writer_.aim(writer);
  return {caf::actor_cast<caf::actor>(writer), caf::actor_cast<caf::actor>(replay),
          caf::actor_cast<caf::actor>(consensus)};
}

void consensus_group::stopped() {
  replay_.aim(nullptr);
  consensus_.aim(nullptr);
  log_writer_.aim(nullptr);
  sink_.aim(nullptr);
}

} // namespace holdfast::daemon
