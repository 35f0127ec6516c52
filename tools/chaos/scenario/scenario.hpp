// What a scenario file says (the language is specified in docs/reference/scenarios.md). Values only.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

namespace holdfast::chaos {

using milliseconds = std::chrono::milliseconds;

enum class place_kind : std::uint8_t {
  loopback,   ///< processes on 127.x.y.z; no root; no network faults
  namespaces, ///< a network namespace a member behind one bridge; root
};

enum class disk_kind : std::uint8_t {
  plain, ///< a folder
  small, ///< a tmpfs of `disk_mib`, so that it can be filled (root)
  image, ///< ext4 on a loop device, so that its power can be cut (root)
};

struct cluster_spec {
  unsigned members = 3;
  unsigned observers = 0; ///< the last ones of the members
  bool standby = false;   ///< synchronous replication: the first member is active, the others follow it
  place_kind place = place_kind::loopback;
  bool virtual_ip = false; ///< otherwise load-balanced
  disk_kind disk = disk_kind::plain;
  unsigned disk_mib = 0;
  unsigned log_limit_kib = 0; ///< when the log is cut behind a snapshot; 0: as the daemon does
  milliseconds heartbeat{100};
  milliseconds election{500};
  milliseconds lease{400};
  std::string unsafe;       ///< fault of the `holdfastd-unsafe` build; empty: the real daemon
  bool several_ips = false; ///< also network::extra_ips
  bool etcd = false;        ///< the members serve the etcd protocol
  bool boot = false;        ///< the members serve the boot port
  bool peers = false;       ///< the members form their cluster from identical settings
  std::vector<unsigned> member_disk_mib{}; ///< of the first members; the others have `disk_mib`, which is the largest
  std::vector<std::string> options{};      ///< for every daemon
};

/// Operations on registers; the shares are relative weights.
struct workload_spec {
  unsigned clients = 0;
  unsigned keys = 5;
  unsigned rate = 0; ///< operations a second over all clients; 0: as fast as answers come
  unsigned put = 0;
  unsigned conditional = 0;
  unsigned get = 0;
  unsigned list = 0;
  unsigned remove = 0;
  bool kv = false; ///< the registers are keys instead of profiles
};

/// Clients that upload, read back and delete files; the shares are relative weights.
struct files_spec {
  unsigned clients = 0;
  unsigned rate = 0;  ///< operations a second over all clients; 0: as fast as answers come
  unsigned small = 0; ///< uploads of up to 64 KiB, which travel in the log
  unsigned large = 0; ///< uploads of up to `largest_kib`
  unsigned get = 0;
  unsigned remove = 0;
  unsigned largest_kib = 1024;
};

/// Clients of the etcd protocol.
struct etcd_spec {
  unsigned clients = 0; ///< of keys and transactions
  unsigned keys = 4;
  unsigned rate = 100; ///< requests a second over all of `clients`
  unsigned leases = 3; ///< clients that each hold one lease at a time
  unsigned watchers = 3;
  unsigned ballast_kib = 0; ///< written to the log each second, so that members that were away need a snapshot
};

/// Clients that add unique things, to a set or to the ends of lists.
struct adders_spec {
  unsigned clients = 0;
  unsigned rate = 0;
  unsigned size_kib = 0; ///< of padding in each object of a set, so that the stored data grows
};

enum class admin_command : std::uint8_t {
  join,
  leave,
  remove,
  replace,
  transfer,
  drain,
  priority,
  rotate,
  renumber,
  promote,
  yield,
  kill_actor,
};

/// Clients that administer the cluster at the same time as each other and as the faults.
struct admin_spec {
  unsigned clients = 0;
  milliseconds longest_pause{500}; ///< between two commands of a client
  std::vector<admin_command> commands;
};

/// Administrators who do only what the product's reports tell them.
struct trusting_admin_spec {
  std::vector<bool> wipes;  ///< one is drawn for each permission; false: a stop. Empty: there is no such administrator
  milliseconds permission_pause{0};
  std::optional<milliseconds> remedy_pause;

  [[nodiscard]] bool any() const { return !wipes.empty() || remedy_pause; }
};

enum class target_kind : std::uint8_t { member, active, passive, observer, any, all, down, minority };
struct target {
  target_kind kind = target_kind::all;
  unsigned number = 0; ///< of a member, from 1
  bool operator==(const target&) const = default;
};

enum class action_kind : std::uint8_t {
  kill,
  term,
  pause,
  resume,
  start,
  restart,
  freeze,
  thaw,
  starve,
  feed,
  cut,
  block,
  isolate,
  unplug,
  partition,
  lose,
  reset,
  cap,
  delay,
  jitter,
  reorder,
  duplicate,
  mtu,
  heal,
  fill,
  empty,
  slow_disk,
  fail_disk,
  mend_disk,
  power_cut,
  rot,
  fill_files,
  lose_files,
  add,
  remove,
  replace,
  wipe,
  forget,
  transfer,
  actor,
  clock,
  rotate,
  forge,
  vip_delete,
  vip_claim,
  kill_guard,
  pause_guard,
  kill_keeper,
  pause_keeper,
  promote,
  yield,
  hold_queue,
  block_api,
  unplug_api,
  fail_check,
  mend_check,
  stall,
  start_empty,
  upgrade,
  downgrade,
  finish_upgrade,
};

struct action {
  action_kind what = action_kind::heal;
  target who{};
  target other{};       ///< the far side of a cut
  milliseconds time{0}; ///< of a slow disk, of a clock's jump
  unsigned amount = 0;  ///< percent, kbit/s, bytes
  std::string word{};   ///< shape of a partition, verb of an actor, log, snapshot or file, "now" or "forced"
  std::string name{};   ///< of an actor
  bool drawn = false;   ///< by a swarm: may meet a cluster to which it cannot be done
  unsigned line = 0;
};

enum class condition_kind : std::uint8_t {
  active,
  new_active,
  serving,
  writes,
  address,
  snapshot,
  files,
  no_parts,
  in_sync,
  down,
  settled
};

struct swarm_spec {
  milliseconds length{0};
  milliseconds shortest{0};
  milliseconds longest{0};
  std::vector<std::string> faults;
};

enum class step_kind : std::uint8_t { at, wait, until, act, repeat, swarm, liveness, run, client };
struct step {
  step_kind kind = step_kind::wait;
  milliseconds time{0}; ///< at, wait; the deadline of until and liveness
  condition_kind condition = condition_kind::active;
  action act;
  unsigned times = 0; ///< repeat
  std::vector<step> body;
  swarm_spec swarm; ///< liveness uses only its faults
  unsigned line = 0;
  std::vector<std::string> command{}; ///< run, client
};

enum class expectation_kind : std::uint8_t {
  failover_below, ///< no loss of the active leaves writes without an acknowledgement for longer than `time`
  address_gap_below, ///< the virtual address is on nobody for less than `time` while a majority is well
  acknowledged,      ///< at least `number` acknowledged writes
  no_failed,         ///< every running member serves every request, whichever one is active
  moved,       ///< a member gave the role away for the cause `word`; `number`: who leads last, 0: anybody
  never_moved, ///< one member leads from the first request to the last
  violation,   ///< a must-fail scenario: the checker called `word` finds one
  true_reports, ///< a false, missing or contradictory finding fails the run
};
struct expectation {
  expectation_kind kind = expectation_kind::acknowledged;
  milliseconds time{0};
  unsigned number = 0;
  std::string word;
  unsigned line = 0;
};

struct scenario {
  std::string file;
  std::string story;
  cluster_spec cluster;
  workload_spec workload;
  adders_spec set;
  adders_spec append;
  files_spec files;
  milliseconds patience{2000}; ///< of a client for one request
  std::vector<step> steps;
  std::vector<expectation> expectations;
  admin_spec admin{};
  etcd_spec etcd{};
  trusting_admin_spec trusting{};
  unsigned lock_clients = 0; ///< of the native lock, and as many of the etcd lock
};

/// "file:line:column: expected X, found Y".
class scenario_error : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

} // namespace holdfast::chaos
