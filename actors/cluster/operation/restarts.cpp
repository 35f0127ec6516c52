#include "actors/cluster/operation/restarts.hpp"

#include "actors/cluster/commands/settings_plans.hpp"
#include "actors/cluster/operation/turn_rules.hpp"
#include "actors/cluster/own_record.hpp"
#include "actors/runtime/clock.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <fmt/ranges.h>

namespace holdfast::cluster {

using boost::asio::awaitable;

awaitable<msg::cluster_answer> restarts::restart(msg::restart_node call) {
  const auto name = config_.name;
  if (!config_.restart)
    co_return refused(outcome::invalid,
                      "Nothing would start " + name +
                          " again: it is not a systemd service. Restart it manually, or set "
                          "--supervised if a process supervisor restarts it on exit");
  const auto defect = co_await program_defect();
  if (!defect.empty())
    co_return refused(outcome::invalid, name + " would not come back: " + defect);
  if (!call.force) {
    auto turn = co_await ask_for_turn();
    if (!turn.ok())
      co_return turn;
  }
  const auto installed = config_.installed().version;
  msg::log_line("restart_asked")
      .with("principal", call.principal)
      .with("installed", installed)
      .with("force", call.force)
      .journal(name + " is restarting with version " + installed + ".")
      .info();
  config_.restart();
  auto out =
      msg::cluster_answer::of(msg::accepted_restart{known_.state->consensus_id, HOLDFAST_VERSION, installed});
  out.status = outcome::pending;
  co_return out;
}

awaitable<std::string> restarts::program_defect() {
  auto program = config_.installed();
  while (program.version.empty() && program.trouble.empty() &&
         !known_.closed) { // it is given seconds to answer
    co_await runtime::sleep_for(std::chrono::milliseconds(20));
    program = config_.installed();
  }
  if (!program.trouble.empty())
    co_return program.trouble + ". Install the package again";
  if (program.format < known_.records().format())
    co_return "the installed version " + program.version + " reads format " + std::to_string(program.format) +
        " of the log, and the cluster writes format " + std::to_string(known_.records().format()) +
        ". Install version " HOLDFAST_VERSION " or a later one";
  co_return std::string{};
}

awaitable<msg::cluster_answer> restarts::ask_for_turn() {
  const auto raw = co_await node_.status_for_command();
  if (known_.members().removed) // nobody counts on it
    co_return msg::cluster_answer{};
  if (!known_.state->consensus_enabled || raw.members.size() < 2)
    co_return refused(
        outcome::invalid,
        "No other member can take over from " + config_.name +
            ", so writes stop or wait while it restarts. To accept that, repeat with --force (?force=true in the API)");
  if (raw.holds_activation())
    co_return co_await allow(raw.node_id, known_.starts);
  const msg::request_restart call{known_.starts};
  auto told = co_await others_.relay(call);
  if (told.status == outcome::not_found)
    co_return refused(outcome::invalid,
                      "The active member runs version 0.1.0 and cannot determine whether " + config_.name +
                          " may restart: transfer the role to a newer member first (ha transfer)");
  if (told.status == outcome::unknown) // asking again is harmless
    told.status = outcome::unavailable;
  co_return told;
}

awaitable<msg::cluster_answer> restarts::allow(std::string raft_id, std::uint64_t starts) {
  const auto view = co_await node_.view(msg::consistency::linear);
  const auto facts = view ? msg::read_cluster_facts(*view) : msg::cluster_facts{};
  const auto* asker = facts.by_raft_id(raft_id);
  if (asker == nullptr)
    co_return refused(outcome::unavailable,
                      "The active member cannot read the cluster's records now: try again in a moment");
  const auto now_ms = static_cast<std::uint64_t>(msg::wall_ms());
  const auto name = name_of_member(asker->consensus_id, known_, config_);
  const auto last = read_restart_record(*view);
  if (last.member != asker->consensus_id && still_restarts(last, facts, now_ms) &&
      !known_.speaks_first_protocol(facts.members.at(last.member).raft_id))
    co_return refused(outcome::conflict, name_of_member(last.member, known_, config_) + " is restarting: " +
                                             name + " can restart once that member is back");
  const auto reasons = co_await stops_.reasons_against(raft_id, false);
  if (!reasons.empty())
    co_return refused(outcome::conflict,
                      fmt::format("{} was not restarted. {}. Repair that first (holdfast status), or accept the outage "
                                  "with --force (?force=true in the API)",
                                  name, fmt::join(reasons, ". ")));
  const restart_record next{asker->consensus_id, starts, asker->version, now_ms};
  msg::transaction tx;
  tx.preconditions.push_back(unchanged_since(*view, msg::cluster_prefix, restart_key));
  tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(restart_key), to_json(next)});
  const auto written = co_await node_.write(std::move(tx));
  if (written.status == msg::write_status::conflict)
    co_return refused(outcome::conflict,
                      "Another member is restarting: " + name + " can restart once that member is back");
  if (written.status != msg::write_status::applied)
    co_return refused(outcome::unavailable,
                      name + " was not restarted because the cluster could not record the restart (" +
                          written.reason + "): try again in a moment");
  co_return msg::cluster_answer{};
}

} // namespace holdfast::cluster
