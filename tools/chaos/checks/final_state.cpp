#include "tools/chaos/checks/final_state.hpp"

#include "tools/chaos/checks/held_files.hpp"
#include "tools/chaos/cluster/json_edit.hpp"
#include "tools/chaos/workload/workload.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace holdfast::chaos {

using namespace std::chrono_literals;

asio::awaitable<void> final_state::learn_members() {
  const auto patience =
      cluster_.limit(meant_to_break_ ? 8s : 60s); // a cluster that is meant to be broken is not waited for
  auto* active = co_await cluster_.find_active(patience);
  if (!active) {
    troubles_.push_back("no member became active within " + std::to_string(patience / 1s) +
                        " s although all is healed");
    co_return;
  }
  if (what_.cluster.standby)
    co_return; // nobody joins or leaves
  const auto peers = co_await cluster_.ask(*active, "GET", "/api/v3/system/consensus/peers");
  const auto ids = column(peers.body, "ConsensusID");
  for (auto& one : cluster_.members()) {
    if (one->retired)
      continue;
    if (one->id.empty() && one->process.running()) {
      const auto id = co_await cluster_.ask(*one, "GET", "/api/v3/system/consensus/id");
      one->id = text_of(id.body);
    }
    one->enrolled = std::find(ids.begin(), ids.end(), one->id) != ids.end();
    if (!one->enrolled) {
      one->retired = true;
      one->process.kill_and_wait();
    }
  }
}

asio::awaitable<bool> final_state::at_rest(std::string& index) {
  std::set<std::string> seen;
  for (auto* one : cluster_.enrolled()) {
    const auto got =
        co_await cluster_.ask(*one, "GET", "/api/v3/system/consensus/verify", "", cluster_.limit(6s));
    seen.insert(got.ok() ? member_of(got.body, "LastIndex").value_or("?") + "/" +
                               member_of(got.body, "Generation").value_or("?")
                         : "member " + std::to_string(one->number) + " " + got.text());
  }
  const auto now = seen.size() == 1 ? *seen.begin() : std::string();
  const bool still = !now.empty() && now == index;
  index = now;
  co_return still;
}

asio::awaitable<void> final_state::come_to_rest() {
  const auto end = cluster_.deadline(60s);
  for (;;) {
    const bool still = co_await at_rest(rest_index_);
    if (still)
      break;
    if (now_ns() > end) {
      troubles_.push_back("the members did not converge on one index within " +
                          std::to_string(cluster_.limit(60s) / 1s) + " s");
      break;
    }
    co_await sleep_for(400ms);
  }
}

asio::awaitable<void> final_state::read(const run_record& record) {
  std::vector<member_files> files;
  if (what_.files.clients > 0)
    files = co_await read_files(cluster_, record.files, cluster_.limit(meant_to_break_ ? 10s : 60s),
                                what_.files.small > 0);
  co_await come_to_rest();
  for (auto* one : cluster_.enrolled())
    co_await read_back(*one, rest_index_.substr(0, rest_index_.find('/')));
  for (auto& state : states_) {
    if (const auto own = std::ranges::find(files, state.number, &member_files::number); own != files.end())
      state.files = std::move(*own);
  }
  co_await read_hashes();
}

asio::awaitable<bool> final_state::await_late_entry() {
  if (rest_index_.empty())
    co_return false;
  const bool still = co_await at_rest(rest_index_);
  if (!still)
    co_await come_to_rest();
  co_return !still;
}

/// A last entry of the log (a state hash) may still pass meanwhile; then it reads once more.
asio::awaitable<void> final_state::read_hashes() {
  for (int attempt = 0; attempt < 5; ++attempt) {
    std::set<std::string> at;
    for (auto& state : states_) {
      auto& one = *cluster_.members()[state.number - 1];
      const auto got = co_await cluster_.ask(one, "GET", "/api/v3/system/consensus/verify");
      const auto hash = member_of(got.body, "StateHash").value_or("");
      const auto index = member_of(got.body, "StateIndex").value_or("");
      at.insert(index);
      state.state = hash.empty() ? "" : fmt::format("{} at index {}", hash, index);
    }
    if (at.size() <= 1)
      co_return;
    co_await sleep_for(200ms);
  }
}

asio::awaitable<void> final_state::read_back(member& one, std::string index) {
  member_state state;
  state.number = one.number;
  state.wal = one.root / "wal";
  state.log = one.log;
  const auto set =
      co_await cluster_.ask(one, "GET", "/api/v3/params?consistency=local", "", cluster_.limit(30s));
  const auto lists =
      co_await cluster_.ask(one, "GET", "/api/v3/profiles?consistency=local", "", cluster_.limit(30s));
  const auto digest = co_await cluster_.ask(one, "GET", "/api/v3/system/consensus/verify?index=" + index);
  state.reached = set.ok() && lists.ok();
  state.chain = member_of(digest.body, "Chain").value_or("");
  for (const auto& [name, id] : named(set.body, set_prefix))
    state.set.push_back(std::stoull("0" + id));
  state.list = logged(lists.body, list_prefix);
  states_.push_back(std::move(state));
}

} // namespace holdfast::chaos
