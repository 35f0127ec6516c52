// Asks other nodes whether this one may serve (presence.hpp), and whether its log is current.
#include "actors/standby/roles/role_state.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/standby/roles/presence.hpp"
#include "actors/standby/streams/stream_list.hpp"
#include "util/log_line.hpp"

#include <algorithm>
#include <set>

namespace holdfast::standby {

using boost::asio::awaitable;

/// A healthy pair sends no probes: its nodes know each other by their epochs.
void role_keeper::probe_if_due() {
  auto& s = *state_;
  if (s.probing || s.asking || !facts_.conflict.empty() ||
      (runtime::clock::now() < s.next_probe && facts_.caller_url.empty()))
    return;
  std::set<std::string> urls{config_.former_url, std::exchange(facts_.caller_url, {})};
  if (s.serves && (s.nodes->empty() || !s.nodes->silent().empty())) {
    urls.insert(config_.options.join);
    for (const auto& one : s.nodes->list())
      urls.insert(one.reachable ? std::string() : one.api_url);
  }
  urls.erase("");
  if (urls.empty())
    return;
  s.probing = true;
  s.next_probe = runtime::clock::now() + std::chrono::seconds(1);
  const std::shared_ptr<void> last(nullptr, [held = state_](void*) { held->probing = false; });
  for (const auto& url : urls) {
    begin("probe", [this, url, last]() -> work_t {
      co_await probe(url);
      co_await rest(std::chrono::milliseconds(500)); // two nodes that call each other back must not spin
    });
  }
}

awaitable<void> role_keeper::probe(std::string url) {
  const auto held = state_;
  const auto settings = config_.ha_state();
  probe_request request{url,
                        settings->api_url,
                        settings->consensus_id,
                        settings->ha_id,
                        config_.options.token,
                        settings->token};
  const auto found = co_await probe_node(config_.executor, std::move(request));
  const auto own = own_presence();
  // A pair that holds data stops only for a node that has proven a token.
  if (!found || facts_.closed || held->changing || !facts_.paired || (own.established && !found->proven))
    co_return;
  const bool clone = found->other.node == own.node && found->other.process != own.process;
  const bool second_standby = clone && !own.active && url == config_.former_url;
  if (!second_standby && !must_stop(own, found->other))
    co_return;
  facts_.conflict =
      "This node does not serve, to prevent split brain: the node at " + url +
      (clone ? " has the same ConsensusID" : " already belongs to the pair " + settings->ha_id) + ". " +
      (own.established
           ? "Unless this node follows it shortly, stop this node, rename its base root and start it with "
             "RS_HA_PASSIVE=true. Keep the old base root: it may have writes that the other lacks"
           : "Restart this node with RS_HA_PASSIVE=true; its own data then moves to backup/");
  msg::log_line("standby_conflict")
      .with("url", url)
      .with("advice", facts_.conflict)
      .journal(facts_.conflict)
      .error();
  if (own.active) {
    stop_serving(msg::write_bar::fenced);
    held->streams.refuse_all(msg::bye_code::stopping, facts_.conflict);
  }
}

awaitable<msg::standby_answer> role_keeper::confirm_position() {
  using namespace std::chrono_literals;
  const auto held = state_;
  const auto asked_at = runtime::clock::now();
  co_await held->nodes->ask_all(2s);
  const auto peers = held->nodes->list(asked_at);
  std::optional<std::uint64_t> index;
  if (held->serves && !overtaken(facts_.role.own, newest_epoch())) {
    index = facts_.synced;
  } else if (!held->serves && facts_.role.role != msg::standby_role::diverged) {
    // The member of a cluster that this node follows is not among the known nodes: wait for its next heartbeat.
    if (std::ranges::none_of(peers, &msg::pair_node::active))
      co_await rest(1s);
    for (const auto& one : heard_and_followed(asked_at)) {
      if (one.role == msg::standby_role::active && one.now >= newest_epoch() &&
          one.now == facts_.fence.now.which)
        index = one.index;
    }
  }
  if (!index)
    co_return refused(outcome::unavailable,
                      "This node is not active, and no active node of its pair confirms its log");
  const bool alone = held->serves && std::ranges::any_of(peers, [](const msg::pair_node& one) {
                       return !one.reachable && !one.observer;
                     });
  co_return msg::standby_answer::of(msg::log_position{*index, alone});
}

} // namespace holdfast::standby
