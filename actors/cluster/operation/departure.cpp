#include "actors/cluster/operation/departure.hpp"

#include "actors/cluster/operation/dissolution.hpp"
#include "actors/runtime/clock.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"

namespace holdfast::cluster {

using boost::asio::awaitable;

namespace {

msg::cluster_answer say_departed(const msg::ha_state& state) {
  return msg::cluster_answer::of(msg::removed_member{state.consensus_id});
}

} // namespace

awaitable<msg::cluster_answer> departure::leave(msg::leave_cluster call) {
  if (!known_.state->consensus_enabled)
    co_return refused(outcome::conflict, config_.name + " is not in a cluster: there is nothing to leave");
  if ((known_.members() && known_.members()->removed) || known_.was_told_removed())
    co_return say_departed(*known_.state);
  const auto raw = co_await node_.status_for_command();
  if (raw.members.size() == 1)
    co_return refused(outcome::conflict,
                      config_.name + " is the last member: ha dissolve makes it a standalone node");
  if (!raw.active_id.empty() && raw.active_id == raw.node_id) {
    auto handed = co_await role_.transfer("");
    if (!handed.ok())
      co_return handed;
  }
  msg::remove_member removal{known_.state->consensus_id, call.force, call.principal};
  auto out = co_await removes_.remove(std::move(removal));
  // The active member may end its calls with this node before it has answered this one.
  if (!out.ok() && known_.members() && known_.members()->removed)
    out = say_departed(*known_.state);
  if (out.ok())
    msg::log_line("cluster_left")
        .with("principal", call.principal)
        .journal(config_.name + " left the cluster.")
        .info();
  co_return out;
}

/// The roots are still being replaced when the last other member has just left, so a conflict is tried again.
awaitable<msg::write_result> departure::write_dissolution(std::string principal) {
  constexpr int most_tries = 5;
  msg::write_result out;
  out.status = msg::write_status::conflict;
  for (int tries = 0; tries < most_tries && out.status == msg::write_status::conflict; ++tries) {
    const auto view = co_await node_.view(msg::consistency::linear);
    if (!view) {
      out.status = msg::write_status::not_done;
      out.reason = config_.name + " does not serve writes yet";
      break;
    }
    if (is_dissolved(*view, known_.state->consensus_id)) { // by an earlier call
      out.status = msg::write_status::applied;
      break;
    }
    auto tx = dissolving_transaction(*view, known_.state->consensus_id);
    tx.principal = principal;
    out = co_await node_.write(std::move(tx));
  }
  co_return out;
}

awaitable<msg::cluster_answer> departure::dissolve(msg::dissolve_cluster call) {
  const auto name = config_.name;
  if (!known_.state->consensus_enabled)
    co_return refused(outcome::conflict, name + " is not in a cluster: there is nothing to dissolve");
  const auto members = known_.members();
  if (members && members->removed)
    co_return refused(
        outcome::conflict,
        name + " was removed from a cluster that still exists: enroll it again, or rename its base root");
  if (members && members->members.size() > 1)
    co_return refused(outcome::conflict,
                      name + " is not the last member: let the others leave first (ha leave, ha remove)");
  if (known_.records.has_standbys)
    co_return refused(outcome::conflict, "Standbys follow " + name + ": remove them first (ha remove)");
  const auto closed = gate_.keep_newcomers_out();
  if (!closed || known_.enrolment.busy())
    co_return refused(outcome::conflict, std::string(format_gate::busy_text));
  const auto cluster_name = known_.state->ha_id;
  const auto written = co_await write_dissolution(call.principal);
  if (written.status != msg::write_status::applied)
    co_return refused(written.status == msg::write_status::unknown ? outcome::unknown : outcome::unavailable,
                      "The cluster is not dissolved yet (" + written.reason +
                          "): check ha state, then repeat the command");
  msg::log_line("cluster_dissolved")
      .with("ha_id", cluster_name)
      .with("principal", call.principal)
      .with("index", written.index)
      .journal("The cluster " + cluster_name + " was dissolved; " + name + " is standalone.")
      .info();
  const auto deadline = runtime::clock::now() + std::chrono::seconds(10);
  while (known_.state->consensus_enabled && !known_.closed && runtime::clock::now() < deadline)
    co_await runtime::sleep_for(std::chrono::milliseconds(10));
  if (known_.state->consensus_enabled)
    co_return refused(outcome::unknown, "The cluster is dissolved, and ha-state.json of " + name +
                                            " is updated automatically: see ha state");
  co_return say_departed(*known_.state);
}

} // namespace holdfast::cluster
