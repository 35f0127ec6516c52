#include "tools/chaos/rehearsal/upgrades.hpp"

#include <fmt/format.h>

#include <sstream>

namespace holdfast::chaos {

using namespace std::chrono_literals;

asio::awaitable<std::vector<member*>> upgrade_order(cluster& of, std::vector<member*> whom, bool upgrades) {
  std::erase_if(whom, [upgrades](const member* one) { return one->upgraded == upgrades; });
  const auto* active = co_await of.find_active(0ms);
  std::ranges::stable_sort(whom, {}, [active](const member* one) { return one == active; });
  co_return whom;
}

asio::awaitable<std::string> start_on_release(cluster& of, member& one, bool upgraded) {
  one.upgraded = upgraded;
  of.start(one);
  // As long as `holdfast ha upgrade` waits.
  for (const auto end = of.deadline(120s);; co_await sleep_for(50ms)) {
    const auto ready = co_await of.ask(one, "GET", "/health/ready", "", of.poll_limit(2s));
    if (ready.ok())
      co_return "";
    if (!one.process.running() || now_ns() > end)
      co_return "it does not become ready: " + log_reference(one);
  }
}

/// The active member learns the others' versions a moment after their start, so a refusal is final only if it lasts.
asio::awaitable<std::string> finish_cluster_upgrade(cluster& of) {
  if (!std::ranges::all_of(of.enrolled(),
                           &member::upgraded)) // previous daemons would finish their own upgrade
    co_return "not all members have been upgraded";
  std::string failure = "no member is active";
  for (const auto end = of.deadline(20s); now_ns() < end; co_await sleep_for(200ms)) {
    auto* active = co_await of.find_active(0ms);
    if (active == nullptr)
      continue;
    const auto got =
        co_await of.ask(*active, "POST", "/api/v3/system/consensus/finishUpgrade", "{}", of.limit(10s));
    if (got.ok())
      co_return "";
    failure = got.text();
  }
  co_return failure;
}

std::string version_of(const std::string& daemon) {
  std::istringstream words(run_command({daemon, "--version"}).output);
  std::string version;
  words >> version >> version;
  return version;
}

check_result judge_upgrade(const scenario& what, const run_record& run, const std::string& previous_version,
                           const std::string& version) {
  std::map<action_kind, std::size_t> done;
  for (const auto& event : run.events) {
    if (event.act && event.took_effect)
      done[event.act->what] += std::max<std::size_t>(event.affected.size(), 1);
  }
  const auto* end = what.cluster.standby                    ? ""
                    : done[action_kind::finish_upgrade] > 0 ? ", finished"
                                                            : ", not finished";
  auto out = finish("upgraded",
                    fmt::format("from {} to {}: {} upgrades and {} rollbacks of a member{}", previous_version,
                                version, done[action_kind::upgrade], done[action_kind::downgrade], end),
                    {});
  if (done[action_kind::upgrade] == 0)
    out.lacks = "no 'upgrade' step took effect, so only the daemon of --previous has run";
  else if (previous_version == version)
    out.lacks = "--previous and --daemon both have the version " + version;
  return out;
}

} // namespace holdfast::chaos
