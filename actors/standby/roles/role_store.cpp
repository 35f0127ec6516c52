#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/standby/roles/role_file.hpp"
#include "actors/standby/roles/role_state.hpp"
#include "store/cluster_records.hpp"
#include "util/log_line.hpp"
#include "util/log_names.hpp"
#include "util/wall_clock.hpp"

#include <boost/asio/use_awaitable.hpp>

#include <map>
#include <utility>

namespace holdfast::standby {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr auto between_record_readings = 500ms;
constexpr auto record_answer_limit = 2s;

/// `before` holds on while consensus is being started again and elects itself.
bool has_only_vote(const msg::consensus_status& now, bool before) {
  if (now.raft_role == raft::role::leader)
    return now.voters <= 1;
  const bool about_to_lead = !now.raft_role || (now.voters == 1 && now.raft_role != raft::role::learner);
  return before && about_to_lead;
}

} // namespace

/// On the disk first; from then on the node acts on it.
awaitable<bool> role_keeper::keep(msg::role_record record, const char* step) {
  const auto held = state_;
  if (record.seen < record.own)
    record.seen = record.own;
  auto write = [record, raft = config_.base_root + "/raft"] {
    return store_role(wal::posix_file_system(), raft, record);
  };
  const auto error = co_await runtime::offload(held->disk_executor(), std::move(write));
  if (!error.empty()) {
    msg::log_line("standby_role_not_kept").with("reason", error).error();
    co_return false;
  }
  const bool other_role = facts_.role.role != record.role;
  const auto role = record.role;
  facts_.role = std::move(record);
  msg::log_line("standby_step")
      .with("step", step)
      .with("role", to_string(facts_.role.role))
      .with("epoch", facts_.role.own.number)
      .journal(other_role ? "its role in the pair is " + std::string(to_string(facts_.role.role)) + " now"
                          : std::string())
      .info();
  if (other_role) {
    if (role != msg::standby_role::active) // that one serves when serve() says so
      held->gate.bar(bar_of(role));
    held->gate.begin_role();
  }
  if (other_role && role != msg::standby_role::diverged)
    held->streams.admit();
  show_place();
  poke_();
  co_return true;
}

/// The epochs and the nodes of the pair, as the log has them; also whether a sink lives.
awaitable<void> role_keeper::read_records() {
  const auto held = state_;
  held->reading = true;
  const std::shared_ptr<void> leave(nullptr, [held](void*) { held->reading = false; });
  held->next_reading = runtime::clock::now() + between_record_readings;
  const auto read = co_await config_.ask->ask(config_.replay, record_answer_limit, msg::read_atom::value,
                                              msg::consistency::local);
  const auto head = co_await config_.ask->ask(config_.head, record_answer_limit, msg::status_atom::value);
  held->head_follows = head && head.value->raft_role == raft::role::follower;
  if (head)
    held->only_vote = has_only_vote(*head.value, held->only_vote);
  if (!read || !read.value->view || facts_.closed)
    co_return;
  const auto& view = *read.value->view;
  // An active node that was started finds what took effect in its last life by and by.
  const auto ceiling = config_.gate->ceiling();
  held->records_whole = head && head.value->raft_role == raft::role::leader &&
                        (ceiling == msg::apply_gate::open || view.applied_index() >= ceiling);
  const auto fence = view.get(msg::cluster_prefix, msg::fence_key);
  facts_.fence = fence ? msg::parse_fence(fence->json).value_or(msg::fence_record{}) : msg::fence_record{};
  held->fence_rev = fence ? std::optional(fence->rev) : std::nullopt;
  const auto own = config_.ha_state()->consensus_id;
  std::map<std::string, msg::standby_record> others;
  held->own_record.clear();
  view.scan(msg::cluster_prefix, msg::standby_keys, [&](std::string_view key, const msg::object_ref& object) {
    if (!key.starts_with(msg::standby_keys))
      return false;
    std::string node(key.substr(msg::standby_keys.size()));
    auto record = msg::parse_standby(object->json);
    if (node == own)
      held->own_record = object->json;
    else if (record)
      others.emplace(std::move(node), std::move(*record));
    return true;
  });
  for (const auto& [node, record] : others)
    msg::note_node_name(node, record.name);
  // A diverged node may have had to drop its whole log. It must still know where to get the new one.
  if (!others.empty() || facts_.role.complete || !facts_.paired)
    held->nodes->set(std::move(others));
}

/// Of the active node alone: where the others find it, and with `with_fence` the epoch that it began.
awaitable<bool> role_keeper::write_records(bool with_fence) {
  const auto held = state_;
  const auto own = config_.ha_state();
  const auto now = msg::wall_ms();
  auto wanted = to_json(own_record());
  msg::transaction tx;
  tx.principal = "system";
  tx.time = {now};
  if (!held->nodes->empty() || !held->own_record.empty())
    tx.mutations.push_back(
        {std::string(msg::cluster_prefix), std::string(msg::standby_keys) + own->consensus_id, wanted});
  if (with_fence) {
    const msg::begun_epoch begun{facts_.role.own, facts_.role.begun};
    const auto next =
        msg::next_fence(facts_.fence, begun, static_cast<std::uint64_t>(now), facts_.role.forced);
    // After a start the store shows an older record until the standby is back. One made from that would lack epochs.
    tx.preconditions.push_back({std::string(msg::cluster_prefix), std::string(msg::fence_key),
                                held->fence_rev ? msg::expectation::revision : msg::expectation::absent,
                                held->fence_rev.value_or(msg::revision{})});
    tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::fence_key), to_json(next)});
    if (held->planned)
      tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::handover_key),
                              std::to_string(begun.which.number)});
  }
  if (tx.mutations.empty())
    co_return true;
  const msg::transaction_ptr sent = std::make_shared<const msg::transaction>(std::move(tx));
  const auto result = co_await config_.ask->ask(config_.replay, 10s, msg::write_atom::value, sent);
  const bool written = result && result.value->status == msg::write_status::applied;
  if (written && !facts_.closed)
    co_await read_records();
  co_return written;
}

/// The first active node of a pair writes its epoch, and where it is once somebody follows it; later a new address.
void role_keeper::keep_records_right() {
  auto& s = *state_;
  const bool no_fence = facts_.fence.now.which < facts_.role.own;
  const auto own = config_.ha_state();
  const auto stored = msg::parse_standby(s.own_record);
  const bool moved = !s.nodes->empty() && (!stored || stored->api_url != own->api_url);
  if (!s.serves || s.changing || s.next_reading == state::instant{} || !(no_fence || moved) ||
      std::exchange(s.writing, true))
    return;
  begin("standby_records", [this, no_fence]() -> work_t {
    const std::shared_ptr<void> leave(nullptr, [held = state_](void*) { held->writing = false; });
    co_await write_records(no_fence);
  });
}

} // namespace holdfast::standby
