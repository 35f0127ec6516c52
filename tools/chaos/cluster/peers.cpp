// Members with identical settings, which form their cluster and replace wiped hosts by themselves (--ha-peers).
#include "tools/chaos/cluster/cluster.hpp"
#include "tools/chaos/cluster/json_edit.hpp"

#include <csignal>
#include <fstream>
#include <random>

namespace holdfast::chaos {

using namespace std::chrono_literals;

std::vector<std::string> cluster::peer_options(const member& one) const {
  std::string peers;
  for (unsigned i = 0; i < config_.spec.members; ++i)
    peers += (i == 0 ? "" : ",") + members_[i]->first_address;
  std::vector<std::string> out = {
      "--ha-peers",  peers, "--ha-secret", "chaos-secret-of-the-peers", "--remote-default-password=true",
      "--ha-address"};
  if (config_.spec.virtual_ip)
    out.push_back(virtual_address() + "/24");
  else
    out.insert(out.end(), {virtual_address(), "--ha-load-balanced"});
  if (one.observer)
    out.emplace_back("--ha-observer");
  return out;
}

asio::awaitable<bool> cluster::has_joined(member& one) {
  const auto state =
      co_await ask(one, "GET", "/api/v3/system/consensus/state?lifecycle=true", "", poll_limit(2s));
  co_return member_of(state.body, "LifeCycle") == "member";
}

asio::awaitable<void> cluster::form_from_peers() {
  // The hosts start in any order, and crash or stall at any step. The raw engine gives the same numbers everywhere.
  std::mt19937_64 dice(config_.seed);
  for (auto left = 8 * members_.size(); left > 0; --left) {
    auto& one = *members_[dice() % members_.size()];
    const auto fault = dice() % 8;
    if (!one.process.running()) {
      start(one);
    } else if (fault == 0) {
      cut_power({&one});
    } else if (fault == 1) {
      one.process.signal(SIGSTOP);
    } else {
      wake(one);
    }
    co_await sleep_for(milliseconds(dice() % 2000));
  }
  for (auto& one : members_) {
    wake(*one);
    if (!one->process.running())
      start(*one);
    one->enrolled = true;
  }
  const auto end = deadline(120s);
  for (auto& one : members_) {
    for (;;) {
      if (const bool joined = co_await has_joined(*one); joined)
        break;
      if (now_ns() > end || !one->process.running())
        throw std::runtime_error("member " + std::to_string(one->number) +
                                 " does not join its peers: " + log_reference(*one));
      co_await sleep_for(100ms);
    }
    one->id = co_await id_of(*one);
  }
}

std::size_t cluster::count_foundings() const {
  std::size_t count = 0;
  for (const auto& one : members_) {
    std::ifstream log(one->log, std::ios::binary);
    for (std::string line; std::getline(log, line);)
      count += line.find("event=cluster_founded") != std::string::npos ? 1U : 0U;
  }
  return count;
}

} // namespace holdfast::chaos
