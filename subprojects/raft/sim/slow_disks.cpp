#include "sim/slow_disks.hpp"

#include <optional>
#include <utility>

namespace holdfast::raft::sim {

namespace {

constexpr microseconds quickest_slow_sync = 300ms;
constexpr microseconds slowest_sync = 4s;
/// Two syncs to finish earlier writes, two for the votes and one for the first entry; twice, for a split vote.
constexpr microseconds election_budget = 10 * slowest_sync;
/// The running sync and the entry's own, and a margin for the client.
constexpr microseconds write_budget = 2 * slowest_sync + 2s;

class slow_run {
public:
  slow_run(world& in, clients& load) : world_(&in), load_(&load), random_(in.random().fork()) {}

  void run() {
    const bool cold_start = random_.per_mille(200);
    if (cold_start)
      slow_down_disks(*world_);
    await_leader();
    const bool idle = random_.per_mille(300);
    if (!idle)
      load_->begin();
    pass(random_.between(1s, 3s));
    if (random_.per_mille(200)) {
      kill_minority();
      await_leader();
    }
    if (!cold_start)
      slow_down_disks(*world_);
    if (idle) {
      pass(random_.between(0s, 15s));
      load_->begin();
    }
    expect_steady_service();
    if (!killed_ && random_.per_mille(700)) {
      kill_minority();
      await_leader();
      expect_steady_service();
    } else if (!killed_) {
      hang_leader();
    }
  }

private:
  void pass(microseconds span) {
    for (const auto until = world_->now() + span; world_->now() < until;)
      world_->advance();
  }

  /// The leader that holds the lease and has committed an entry of its term.
  [[nodiscard]] std::optional<std::size_t> serving() const {
    const auto slot = world_->leader();
    if (!slot || !world_->check.leases.held(*slot, world_->now()))
      return std::nullopt;
    const auto& leader = *world_->nodes[*slot].brain;
    return leader.log().term_at(leader.commit_index()) == leader.term() ? slot : std::nullopt;
  }

  void await_leader() {
    for (const auto until = world_->now() + election_budget; !serving(); world_->advance())
      if (world_->now() > until)
        throw violation{"slow disks", "no leader was elected"};
    leader_ = *serving();
  }

  void expect_steady_service() {
    const auto term = world_->nodes[leader_].brain->term();
    auto writes = load_->writes_done();
    auto written_at = world_->now();
    for (const auto until = world_->now() + 45s; world_->now() < until; world_->advance()) {
      if (serving() != leader_ || world_->nodes[leader_].brain->term() != term)
        throw violation{"slow disks", "the leader lost its role or its lease"};
      if (world_->nodes[leader_].brain->status().disk_stalled)
        throw violation{"slow disks", "a leader that stays reports a stalled disk"};
      if (std::exchange(writes, load_->writes_done()) != load_->writes_done())
        written_at = world_->now();
      if (world_->now() - written_at > write_budget)
        throw violation{"slow disks", "no write was acknowledged"};
    }
  }

  /// Leaves a bare majority, usually without the leader.
  void kill_minority() {
    const auto voters = world_->drawn().voters;
    const auto first = leader_ + (random_.per_mille(700) ? 0 : 1);
    for (std::size_t count = 0; count < voters / 2; ++count) {
      const auto slot = (first + count) % voters;
      world_->crash(slot, random_.per_mille(500), 0s);
      world_->nodes[slot].barred = true;
    }
    killed_ = true;
    pass(world_->drawn().lim.election_timeout_max);
  }

  /// A disk that hangs is worse than slow ones, so the role moves after all.
  void hang_leader() {
    const auto hung = leader_;
    world_->nodes[hung].stalled_until = world_->now() + 1h;
    pass(world_->drawn().lim.disk_hang_limit + write_budget);
    await_leader();
    if (leader_ == hung)
      throw violation{"slow disks", "a leader whose disk hangs stays"};
    expect_steady_service();
  }

  world* world_;
  clients* load_;
  random_source random_;
  std::size_t leader_ = 0;
  bool killed_ = false;
};

} // namespace

options slow_disk_options(std::uint64_t seed, const timing* preset) {
  options result;
  result.voters = mix64(seed) % 3 == 0 ? 5 : 3;
  result.spares = 0;
  result.lim = with_timing(result.lim, preset != nullptr ? *preset : *find_timing("default"));
  result.client_timeout = write_budget;
  result.read_per_mille = 200;
  return result;
}

void slow_down_disks(world& in) {
  auto& random = in.random();
  const auto draw = [&random] {
    return random.per_mille(500)   ? random.between(quickest_slow_sync, slowest_sync)
           : random.per_mille(500) ? quickest_slow_sync
                                   : slowest_sync;
  };
  const auto shared = draw();
  const auto kind = random.below(3);
  for (auto& one : in.nodes) {
    const auto fixed = kind == 0 ? shared : draw();
    one.extra_sync_low = kind == 2 ? quickest_slow_sync : fixed;
    one.extra_sync_high = kind == 2 ? slowest_sync : fixed;
  }
}

void run_with_slow_disks(world& in, clients& load) {
  slow_run{in, load}.run();
}

} // namespace holdfast::raft::sim
