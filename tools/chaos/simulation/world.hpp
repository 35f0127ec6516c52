// The state that all processes of a simulation share through one mapped file. Only the thread that has the turn changes it, so it
// needs no lock. Times are nanoseconds of the virtual monotonic clock.
#pragma once

#include <pthread.h>
#include <sys/types.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <limits>
#include <string_view>

namespace holdfast::chaos::simulation {

// On the private tmpfs of a simulation. Fixed paths make a run independent of where the programs are installed.
inline constexpr const char* home_path = "/run/holdfast-chaos";
inline constexpr const char* world_path = "/run/holdfast-chaos/world";
inline constexpr const char* preload_setting = "LD_PRELOAD=/run/holdfast-chaos/simulation.so";
inline constexpr const char* writes_path = "/run/holdfast-chaos/writes"; ///< see write_record
/// Followed by a member's number. A process without this variable runs on the host of its parent.
inline constexpr std::string_view host_setting = "HOLDFAST_SIMULATED_HOST=";
/// In every process, the epoll instance that tells the scheduler which waiting threads can continue.
inline constexpr int readiness_fd = 1000;

inline constexpr std::int64_t never = std::numeric_limits<std::int64_t>::max();
inline constexpr std::int64_t microsecond = 1'000;
inline constexpr std::int64_t millisecond = 1'000'000;
inline constexpr std::int64_t second = 1'000'000'000;
inline constexpr std::int64_t start_time = 1000 * second;
/// The wall clock minus the monotonic one: 2040-01-01, so that every real file is older than the simulation.
inline constexpr std::int64_t wall_offset = 2'208'988'800 * second;

/// Host N has the address 127.38.0.N, and 127.38.0.(100-N) after a renumbering. Host 0 runs the scenario and the clients.
inline constexpr std::string_view address_prefix = "127.38.0.";
inline constexpr std::uint32_t network_address = 127U << 24U | 38U << 16U;
inline constexpr unsigned most_hosts = 50;

/// SplitMix64.
struct random_source {
  std::uint64_t state = 0;
  std::uint64_t next() {
    auto bits = state += 0x9e3779b97f4a7c15;
    bits = (bits ^ bits >> 30U) * 0xbf58476d1ce4e5b9;
    bits = (bits ^ bits >> 27U) * 0x94d049bb133111eb;
    return bits ^ bits >> 31U;
  }
  std::int64_t below(std::int64_t limit) {
    return static_cast<std::int64_t>(next() % static_cast<std::uint64_t>(limit));
  }
};

struct host_faults {
  std::int64_t clock_offset = 0; ///< of the wall clock
  std::int64_t sync_delay = 0;
  bool syncs_fail = false;
  std::int64_t stall = 0; ///< one of the next threads to run waits so long first
};

enum class thread_state : std::uint8_t { unused, ready, waiting };

struct thread_slot {
  std::atomic<std::uint32_t> turn = 0; ///< a futex; 1: this thread may run
  thread_state state = thread_state::unused;
  bool is_main = false;
  bool stopped = false; ///< by SIGSTOP
  bool waits_for_io = false;
  unsigned host = 0;
  pid_t process = 0;
  pid_t parent = 0;
  pthread_t handle{};
  const void* key = nullptr; ///< what it waits for, as an address in its process
  std::int64_t deadline = never;
  std::int64_t stalled_until = 0;
  std::uint64_t signals = 0; ///< bit N: signal N is to be raised in its next turn
};

struct world {
  std::int64_t now = start_time;
  random_source schedule;
  random_source entropy;           ///< what the programs get from getrandom()
  std::int64_t preempt_one_in = 0; ///< of the writes to a descriptor
  std::int64_t stall_one_in = 0;   ///< of the turns; for up to two milliseconds
  std::uint64_t schedule_digest = 0;
  std::atomic<std::uint64_t> turns = 0;
  std::atomic<int> holder = 0;    ///< of the turn
  std::atomic<int> spawning = -1; ///< the slot for the process that posix_spawn() is starting
  pid_t exiting_process = 0;      ///< the next holder waits until this thread of it is gone
  pid_t exiting_thread = 0;
  std::uint16_t last_port = 0;
  bool proxied = false; ///< connections between hosts go through the link proxy
  bool records_writes = false;
  int slots_used = 0;
  std::array<host_faults, most_hosts> hosts{};
  std::array<unsigned, most_hosts> loss_percent{}; ///< of the packets that arrive at each host
  std::array<thread_slot, 1024> slots{};
};

/// The file at writes_path is a sequence of these. An overwritten range follows its record.
struct write_record {
  enum class kind : std::uint32_t { write, sync };
  kind what = kind::write;
  unsigned host = 0;
  std::uint64_t inode = 0;  ///< of a sync, 0: all files
  std::uint64_t offset = 0; ///< of a sync: the size of the record file when it began
  std::uint64_t length = 0;
  std::uint64_t former_size = 0;
  std::uint64_t overwritten = 0; ///< bytes that follow
};

} // namespace holdfast::chaos::simulation
