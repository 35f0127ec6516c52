#include "tools/chaos/workload/samplers.hpp"

#include "tools/chaos/cluster/json_edit.hpp"

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <limits>
#include <set>

namespace holdfast::chaos {

namespace {

using namespace std::chrono_literals;

constexpr auto ask_roles_every = 200ms;
constexpr auto look_at_health_every = 20ms;
constexpr auto not_yet = std::numeric_limits<std::int64_t>::max();

bool makes_unhealthy(const lasting_fault& fault) {
  using enum fault_kind;
  constexpr std::array kinds{lossy, slow_disk, full_disk, small_disk, wrong_clock};
  return fault.until == lasting_fault::open && std::ranges::count(kinds, fault.kind) > 0;
}

} // namespace

void samplers::start(asio::any_io_executor executor) {
  const auto watched = [this](const char* name) {
    ++running_;
    return [this, name](const std::exception_ptr& error) {
      --running_;
      if (error)
        failures_.push_back(std::string(name) + " failed");
    };
  };
  asio::co_spawn(executor, sample_roles(), watched("the sampler of roles"));
  if (cluster_.watch())
    asio::co_spawn(executor, sample_health(), watched("the sampler of the members' health"));
}

asio::awaitable<void> samplers::stop() {
  sampling_ = false;
  while (running_ > 0)
    co_await sleep_for(10ms);
  if (cluster_.watch())
    record_.address.samples = cluster_.watch()->samples();
  for (auto& sample : record_.address.samples)
    sample.at = to_run_clock(sample.at);
}

asio::awaitable<void> samplers::sample_roles() {
  std::set<unsigned> claiming;
  while (sampling_) {
    for (std::size_t i = 0; i < cluster_.members().size() && sampling_; ++i) {
      auto& one = *cluster_.members()[i];
      role_sample sample;
      sample.member = one.number;
      // A member that is active before and after a gap may have lost the role in between. After a pause, only an
      // administrator or an unhealthy member can hand it back before the next sample.
      const bool interrupted =
          !one.enrolled || !one.process.running() ||
          (one.paused && (!record_.administration.empty() || std::ranges::any_of(record_.faults, makes_unhealthy)));
      if (interrupted && claiming.erase(one.number) > 0) {
        sample.asked = sample.answered = record_.roles.back().answered;
        record_.roles.push_back(sample);
      }
      if (interrupted || one.paused)
        continue;
      sample.asked = now_ns();
      const auto got = co_await cluster_.ask(one, "GET", "/health/active", "", 300ms);
      sample.answered = now_ns();
      sample.reached = got.seen.answered;
      sample.active = got.ok();
      record_.roles.push_back(sample);
      if (sample.active) {
        claiming.insert(one.number);
        active_ = sample.member;
        on_active_(active_);
      }
    }
    if (!record_.unfenced.empty() && record_.unfenced.back().until == unfenced_interval::open)
      co_await close_unfenced_intervals();
    co_await sleep_for(ask_roles_every);
  }
}

/// A node that is down may return as an active one, so all must respond.
asio::awaitable<void> samplers::close_unfenced_intervals() {
  const auto known = record_.unfenced.size();
  unsigned actives = 0;
  for (auto* one : cluster_.enrolled()) {
    const auto got = co_await cluster_.ask(*one, "GET", "/api/v3/system/standby", "", 300ms);
    if (member_of(got.body, "Role") == "active")
      ++actives;
    else if (member_of(got.body, "State") != "In-Sync")
      co_return;
  }
  for (std::size_t at = 0; actives == 1 && at < known; ++at)
    record_.unfenced[at].until = std::min(record_.unfenced[at].until, now_ns());
}

asio::awaitable<void> samplers::sample_health() {
  cluster_health last;
  auto& changes = record_.address.health;
  while (sampling_) {
    auto now = cluster_.health();
    const auto at = now_ns();
    const bool majority = majority_is_well(now);
    if (changes.empty() || changes.back().majority != majority || is_worse(last, now))
      changes.push_back({at, majority});
    note_frozen(now, at);
    last = std::move(now);
    co_await sleep_for(look_at_health_every);
  }
}

void samplers::note_frozen(const cluster_health& now, std::int64_t at) {
  auto& all = record_.address.frozen;
  for (const auto& one : now.members) {
    const auto open = std::find_if(all.begin(), all.end(), [&](const auto& host) {
      return host.member == one.number && host.until == not_yet;
    });
    if (one.frozen && open == all.end())
      all.push_back({one.number, at});
    else if (!one.frozen && open != all.end())
      open->until = at;
  }
}

} // namespace holdfast::chaos
