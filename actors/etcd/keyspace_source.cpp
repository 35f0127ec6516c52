#include "actors/etcd/keyspace_source.hpp"

#include "actors/etcd/context.hpp"
#include "actors/runtime/inspection/waits.hpp"
#include "etcd/status.hpp"
#include "objects/access/identity.hpp"

namespace holdfast::etcd {

void store_state::require_format() const {
  if (marks.needs_upgrade)
    throw status(code::failed_precondition,
                 "etcd needs log format 4: upgrade every member, then run holdfast ha upgrade --finish");
}

void keyspace_source::note_change() {
  last_.reset();
  changes.set(true);
}

state_ptr keyspace_source::state_of(msg::view_ptr view) {
  if (!view)
    return nullptr;
  if (!last_ || &last_->keys.view() != view.get()) {
    const std::array accounts{view->last_change(api::users_prefix), view->last_change("roles"),
                              view->last_change("tenants"), view->last_change(api::secrets_prefix)};
    const auto marks = marks_.read(*view);
    last_ = std::make_shared<const store_state>(store_state{keyspace(std::move(view)), marks, accounts});
  }
  return last_;
}

boost::asio::awaitable<state_ptr> keyspace_source::applied() {
  if (const auto state = state_of(store_.at_once(msg::consistency::local)))
    co_return state;
  auto read = co_await store_.read(msg::consistency::local);
  co_return state_of(std::move(read.view));
}

runtime::task keyspace_source::run_round(std::shared_ptr<read_round> round) {
  co_await yield(); // the other requests of this turn join
  next_round_.reset();
  auto read = co_await store_.read(msg::consistency::linear);
  round->set(state_of(std::move(read.view)));
}

boost::asio::awaitable<state_ptr> keyspace_source::confirmed(runtime::clock::time_point deadline) {
  if (const auto state = state_of(store_.at_once(msg::consistency::linear)))
    co_return state;
  if (!next_round_) {
    next_round_ = std::make_shared<read_round>();
    start_task_("read round", run_round(next_round_));
  }
  const auto round = next_round_;
  const runtime::waiting_for waiting("a confirmed read", "etcd", {}, {}, "read round");
  co_await round->changed(0, deadline);
  co_return round->get();
}

boost::asio::awaitable<state_ptr> keyspace_source::read(msg::consistency how,
                                                        std::chrono::milliseconds patience) {
  const auto deadline = runtime::clock::now() + patience;
  const auto is_behind = [least = loops_.seen_revision()](const head_record& head) {
    return head.cluster_id == least.first && head.revision < least.second;
  };
  for (bool unopened = false;;) {
    const auto seen = changes.version();
    state_ptr state;
    if (how == msg::consistency::local)
      state = co_await applied();
    // A follower learns of a commit with the next entry or heartbeat, unless it asks.
    const bool lags = state && is_behind(state->keys.head) && !role_.follows_in_pair();
    if (how == msg::consistency::linear || lags)
      state = co_await confirmed(deadline);
    if (state) {
      state->require_format();
      unopened = !is_servable(state->keys.head, state->marks);
    }
    // A confirmed read may finish after a later one, and is current all the same.
    if (state && !unopened && (how == msg::consistency::linear || lags || !is_behind(state->keys.head))) {
      loops_.note_revision(state->keys.head.cluster_id, state->keys.head.revision);
      co_return state;
    }
    const auto now = runtime::clock::now();
    if (now >= deadline && unopened && role_.has_leader())
      throw status(code::unavailable,
                   "the active member has not opened the etcd keyspace: set --etcd-port on every member");
    if (now >= deadline)
      throw status(role_.has_leader() ? errors::overloaded : errors::no_leader);
    state.reset();
    co_await changes.changed(seen, std::min(deadline, now + std::chrono::milliseconds(25)));
  }
}

boost::asio::awaitable<state_ptr> keyspace_source::reached(std::uint64_t cluster_id, std::int64_t revision,
                                                           std::chrono::seconds patience) {
  const auto deadline = runtime::clock::now() + patience;
  while (runtime::clock::now() < deadline) {
    const auto seen = changes.version();
    auto state = co_await applied();
    if (state && state->keys.head.cluster_id == cluster_id && state->keys.head.revision >= revision)
      co_return state;
    state.reset();
    co_await changes.changed(seen, runtime::clock::now() + std::chrono::milliseconds(100));
  }
  co_return nullptr;
}

} // namespace holdfast::etcd
