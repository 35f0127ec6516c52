#include "actors/cluster/own_node.hpp"

#include "actors/cluster/upkeep/change_fate.hpp"
#include "actors/runtime/clock.hpp"
#include "util/log_line.hpp"
#include "util/log_names.hpp"
#include "util/wall_clock.hpp"

#include <boost/asio/use_awaitable.hpp>

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto status_limit = 800ms;
constexpr auto lease_wait = 2s; // well below the time limit of a relayed command
constexpr auto change_limit = 30s;
constexpr auto life_limit = 20s;
/// For finding out what became of a change of members; whoever asked for it waits no longer than 15 s.
constexpr auto fate_limit = 12s;

} // namespace

awaitable<msg::view_ptr> own_node::view(msg::consistency how, std::chrono::milliseconds limit) {
  const auto restarts = restarts_;
  const auto read = co_await config_.ask->ask(config_.replay, limit, msg::read_atom::value, how);
  if (!read || !read.value->view || restarts != restarts_) // it may be of the former cluster
    co_return nullptr;
  known_.set_records(records_of(*read.value->view));
  co_return read.value->view;
}

const msg::cluster_facts& own_node::records_of(const msg::object_view& view) {
  auto version = msg::cluster_version_of(view);
  if (version == parsed_version_)
    return parsed_;
  parsed_ = msg::read_cluster_facts(view);
  parsed_version_ = std::move(version);
  for (const auto& [id, record] : parsed_.members) {
    const auto& name = record.name.empty() ? record.drp_id : record.name;
    msg::note_node_name(id, name);
    msg::note_node_name(record.raft_id, name);
  }
  return parsed_;
}

awaitable<msg::consensus_status> own_node::status() {
  const auto asked = co_await config_.ask->ask(config_.consensus, status_limit, msg::status_atom::value);
  co_return asked ? *asked.value : msg::consensus_status{};
}

awaitable<msg::consensus_status> own_node::status_for_command() {
  const auto deadline = runtime::clock::now() + lease_wait;
  for (;;) {
    auto seen = co_await status();
    const bool leads = seen.leads();
    if (!leads || !seen.active_id.empty() || known_.closed || runtime::clock::now() >= deadline)
      co_return seen;
    co_await runtime::sleep_for(20ms);
  }
}

awaitable<msg::write_result> own_node::write(msg::transaction tx) {
  if (tx.principal.empty())
    tx.principal = "system";
  tx.time = {msg::wall_ms()};
  msg::transaction_ptr sent = std::make_shared<const msg::transaction>(std::move(tx));
  auto asked = co_await config_.ask->ask(config_.replay, change_limit, msg::write_atom::value, sent);
  if (asked && asked.value->status == msg::write_status::applied) {
    ++changes_;
    co_await view(msg::consistency::local);
  }
  if (asked)
    co_return std::move(*asked.value);
  msg::write_result out;
  out.status = msg::write_status::unknown;
  out.reason = asked.error;
  co_return out;
}

awaitable<msg::write_result> own_node::open_gate() {
  auto asked =
      co_await config_.ask->ask(config_.replay, change_limit, msg::gate_atom::value, msg::newest_format);
  if (asked)
    co_return std::move(*asked.value);
  msg::write_result out;
  out.status = msg::write_status::unknown;
  out.reason = asked.error;
  co_return out;
}

awaitable<msg::admin_result> own_node::change_members(raft::membership_change change) {
  auto asked = co_await config_.ask->ask(config_.consensus, change_limit, msg::members_atom::value, change);
  changes_ += asked && asked.value->done ? 1U : 0U;
  if (asked)
    co_return std::move(*asked.value);
  msg::admin_result out;
  out.reason = "consensus does not respond: " + asked.error;
  out.unknown = true;
  co_return out;
}

/// Does not take "unknown" for an answer while it can still be found out: leadership that was lost on the way
/// comes back here or is somebody else's soon, and then what is committed tells (change_fate.hpp).
awaitable<msg::admin_result> own_node::change_members_surely(raft::membership_change change) {
  const auto deadline = runtime::clock::now() + fate_limit;
  auto out = co_await change_members(change);
  while (out.unknown && !known_.closed && runtime::clock::now() < deadline) {
    const auto read = co_await config_.ask->ask(config_.replay, status_limit, msg::read_atom::value,
                                                msg::consistency::linear);
    const auto seen = co_await status();
    const auto fate = fate_of(change, seen, read && read.value->view);
    if (fate == change_fate::open) {
      co_await runtime::sleep_for(50ms);
      continue;
    }
    out.unknown = false;
    out.done = fate == change_fate::done;
    msg::log_line("membership_change_found_out")
        .with("member", to_string(change.id))
        .with("done", out.done)
        .with("after", out.reason)
        .info();
  }
  co_return out;
}

awaitable<std::string> own_node::begin_life(group_plan plan) {
  const auto expected = plan.self;
  const auto guard = known_.changing_identity;
  const auto sent = std::make_shared<const msg::restart_plan>(msg::restart_plan{std::move(plan)});
  known_.set_members(nullptr);
  known_.set_records({});
  ++restarts_;
  for (const std::string name : {"consensus", "api"}) {
    auto renewal = name == "api" ? config_.ask->ask(config_.node, 2s, msg::control_atom::value,
                                                    msg::actor_command::renew, name)
                                 : config_.ask->ask(config_.node, 2s, msg::renew_atom::value, sent);
    const auto killed = co_await std::move(renewal);
    if (!killed || !killed.value->empty())
      msg::log_line("restart_for_join")
          .with("name", name)
          .with("reason", killed ? *killed.value : killed.error)
          .warn();
  }
  const std::function<bool()> started = [&] {
    return known_.has_members() && known_.members().self == expected;
  };
  const bool in_time = co_await runtime::wait_until(started, life_limit);
  co_return in_time ? "" : "the consensus group did not restart; see the log";
}

} // namespace holdfast::cluster
