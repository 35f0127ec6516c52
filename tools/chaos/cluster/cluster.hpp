// The daemons under test: started, enrolled, found and stopped. Loop thread only. The functions that change
// the cluster return empty or why it did not work; form() and start() throw std::runtime_error.
#pragma once

#include "tools/chaos/checks/health.hpp"
#include "tools/chaos/client/api.hpp"
#include "tools/chaos/cluster/child_process.hpp"
#include "tools/chaos/cluster/holder_watch.hpp"
#include "tools/chaos/cluster/link_proxy.hpp"
#include "tools/chaos/cluster/member_disk.hpp"
#include "tools/chaos/cluster/network.hpp"
#include "tools/chaos/cluster/noted_links.hpp"
#include "tools/chaos/scenario/scenario.hpp"
#include "tools/chaos/simulation/world.hpp"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

namespace holdfast::chaos {

/// The daemon under test cannot do what the scenario is about, and says so.
struct missing_ability : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct member {
  unsigned number = 0;
  std::string address;
  std::filesystem::path root; ///< the daemon's base root
  std::filesystem::path log;
  std::unique_ptr<member_disk> disk;
  child_process process;
  child_process meddler;              ///< strace at its process
  std::vector<pid_t> stopped_helpers; ///< of its guard, by SIGSTOP
  bool observer = false;
  bool answered = false; ///< since it was started
  bool weak = false; ///< under a fault other than a signal, the freezer or its links, and not yet well again
  bool paused = false;                 ///< stopped or frozen
  bool frozen = false;                 ///< with its guard
  bool leaving = false;                ///< was told to end in order
  bool enrolled = false;               ///< as far as the runner knows
  bool retired = false;                ///< removed: never started again
  std::string id;                      ///< ConsensusID
  bool file_rotted = false;            ///< by the scenario
  std::vector<std::string> torn_files; ///< that a power cut left under the name of another content
  std::string other_address{};         ///< to which a renumbering moves it, or has moved it from
  std::string first_address{};         ///< in its options
  unsigned starts = 0;
  bool corrupted = false;              ///< by the scenario, so that its daemon may refuse to start
  std::vector<std::string> crashes{};  ///< how its daemon ended when nobody had asked for it
  unsigned clock_jumps = 0;
  milliseconds clock_offset{0};
  milliseconds sync_delay{0}; ///< of slow-disk, until mend-disk or the next start
  bool upgraded = false;      ///< it runs the daemon under test, and not cluster_config::previous_daemon
  bool standalone = false;    ///< it starts without the options of a pair or of peers
};

/// Adds the last end of its daemon to member::crashes, unless that was an orderly one or a SIGKILL.
void note_crash(member& one);

/// For an error about a daemon that does not serve: the path of its log, and its last line if the daemon has exited.
[[nodiscard]] std::string log_reference(member& one);

/// The daemon and whatever was stopped of its guard go on.
void wake(member& one);
/// While this file is there, the member's health check fails.
[[nodiscard]] std::string sick_mark(const member& one);

struct cluster_config {
  cluster_spec spec;
  std::string daemon;
  std::string disk_program;     ///< see disk_setup::program
  std::filesystem::path folder; ///< of the run
  std::string clock_shift;      ///< preloaded into members; empty: their clocks stay
  bool own_switch = false;      ///< frames are delayed, reordered or doubled
  bool link_faults = false;     ///< some fault of the network
  bool fronts = false;          ///< see network
  bool health_checks = false;   ///< members are started with one
  std::uint64_t seed = 1;
  bool renumbers = false;
  simulation::world* simulated = nullptr; ///< null in a real run
  std::string cli{};
  std::string previous_daemon{}; ///< empty: none
};

class cluster {
public:
  cluster(asio::any_io_executor executor, cluster_config config);
  ~cluster();
  cluster(const cluster&) = delete;
  cluster& operator=(const cluster&) = delete;

  /// Starts the members and enrols them, or has them follow the first one. Throws missing_ability too.
  asio::awaitable<void> form();
  /// With `without_disk`, this start uses a new directory as the base root.
  void start(member& one, bool without_disk = false);
  [[nodiscard]] const cluster_config& config() const { return config_; }
  [[nodiscard]] bool forms_itself() const { return config_.spec.peers; }
  asio::awaitable<bool> has_joined(member& one);
  /// How many clusters the members' logs report to have founded.
  [[nodiscard]] std::size_t count_foundings() const;
  /// A new member with a disk of its own, started and enrolled.
  asio::awaitable<std::string> add();
  asio::awaitable<std::string> enrol(member& one);
  /// Removes the member from the cluster and, when that is sure, ends it.
  asio::awaitable<std::string> remove(member& one);
  /// Empties the disk of a member that does not run.
  void empty_disk(member& one);
  /// Kills these members in one moment and gives them disks without what was not synced (disk image).
  void cut_power(const std::vector<member*>& whom);

  /// True when each running member of a synchronous pair serves, or has everything that the active one has.
  asio::awaitable<bool> all_in_sync();
  /// Changes the role of a member of a synchronous pair.
  asio::awaitable<std::string> change_role(member& one, bool to_active, bool force);

  /// The time limit for something that must happen: `usual`, or the minimum if that is longer.
  [[nodiscard]] milliseconds limit(milliseconds usual) const { return std::max(usual, minimum_limit_); }
  /// When that limit ends if it starts now, on the clock of now_ns().
  [[nodiscard]] std::int64_t deadline(milliseconds usual) const {
    return now_ns() + limit(usual).count() * 1'000'000;
  }
  /// The time limit for one poll. It starts short, because the member may be unreachable. With a minimum limit
  /// it grows with the duration of the step, so that a slow member is heard in the end.
  [[nodiscard]] milliseconds poll_limit(milliseconds usual) const {
    const milliseconds waited{(now_ns() - step_began_) / 1'000'000};
    return std::max(usual, std::min(waited, minimum_limit_) / 4);
  }
  void begin_step(milliseconds minimum_limit) {
    minimum_limit_ = minimum_limit;
    step_began_ = now_ns();
  }

  /// The member that says it is active; null when none does within `time`.
  asio::awaitable<member*> find_active(milliseconds time);
  asio::awaitable<bool> wait_serving(member& one, milliseconds time);
  /// Without `time` it waits for limit(5 s).
  asio::awaitable<api_answer> ask(member& one, std::string method, std::string path, std::string body = {},
                                  std::optional<milliseconds> time = std::nullopt);

  [[nodiscard]] std::vector<std::unique_ptr<member>>& members() { return members_; }
  /// The members that are enrolled and not removed.
  [[nodiscard]] std::vector<member*> enrolled();
  [[nodiscard]] place_of_api place(const member& one) const { return {one.address, api_port_}; }
  [[nodiscard]] bool serves_etcd() const { return config_.spec.etcd; }
  [[nodiscard]] std::uint16_t etcd_port() const { return etcd_port_; }
  [[nodiscard]] std::uint16_t boot_port() const { return boot_port_; }
  /// Where it meets the other members.
  [[nodiscard]] place_of_api members_place(const member& one) const { return {one.address, consensus_port_}; }
  /// Null in a real run.
  [[nodiscard]] simulation::host_faults* simulated_host(const member& one) const {
    return config_.simulated != nullptr ? &config_.simulated->hosts.at(one.number) : nullptr;
  }
  /// Null on loopback.
  [[nodiscard]] network* net() { return network_.get(); }
  /// Null where no fault of the network is possible.
  [[nodiscard]] noted_links* links() { return links_.get(); }
  /// Null without a virtual address.
  [[nodiscard]] const holder_watch* watch() const { return watch_.get(); }
  [[nodiscard]] cluster_health health();
  [[nodiscard]] bool is_severed(const member& one) const { return links_ && links_->severed(one.number); }
  [[nodiscard]] api& client() { return api_; }
  [[nodiscard]] place_of_api virtual_place() const { return {virtual_address(), api_port_}; }
  [[nodiscard]] std::string virtual_address() const;

private:
  member& make_member(bool observer);
  void make_proxy();
  [[nodiscard]] std::string dial_map() const;
  asio::awaitable<void> found(member& one);
  asio::awaitable<void> form_pair();
  [[nodiscard]] std::vector<std::string> pair_options(const member& one) const;
  asio::awaitable<void> form_from_peers();
  [[nodiscard]] std::vector<std::string> peer_options(const member& one) const;
  asio::awaitable<std::string> id_of(member& one);
  [[nodiscard]] std::string consensus_address(const member& one) const;

  asio::any_io_executor executor_;
  cluster_config config_;
  api api_;
  milliseconds minimum_limit_{0};
  std::int64_t step_began_ = 0;
  std::unique_ptr<holder_watch> watch_;
  std::unique_ptr<network> network_;
  std::unique_ptr<link_proxy> proxy_; ///< on loopback, when links are harmed
  std::unique_ptr<noted_links> links_;
  std::string prefix_; ///< of loopback addresses
  std::uint16_t api_port_ = 8092;
  std::uint16_t consensus_port_ = 8093;
  std::uint16_t etcd_port_ = 2379;
  std::uint16_t boot_port_ = 8090;
  std::vector<std::unique_ptr<member>> members_;
};

} // namespace holdfast::chaos
