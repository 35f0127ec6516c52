// The guard's working half, a process of its own. It owns the netlink and the packet socket, runs one
// address_guard per virtual IP, and exits once the daemon is dead and all of them are off. One thread does everything,
// but for the questions to the kernel that may have to wait (kernel_watch).
#pragma once

#include "actors/vip/guard/address_guard.hpp"
#include "actors/vip/guard/owner_search.hpp"
#include "actors/vip/guard/pause_detector.hpp"
#include "util/unique_fd.hpp"

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>

namespace holdfast::vip {

class guard_worker {
public:
  /// `daemon`: its end of the seqpacket pair. `pet`: a pipe to the keeper, written while the address is held.
  guard_worker(net::unique_fd daemon, net::unique_fd pet, guard_page& page);
  /// Runs until there is nothing left to guard. Returns the exit code of the process.
  int run();

private:
  friend class address_guard;

  /// Says what this process was not given.
  std::string open_sockets();
  /// Null, with missing_ set, if the kernel refuses.
  std::unique_ptr<kernel_watch> make_watch();
  address_guard& add_guard();
  void receive();
  void handle(const to_guard::configure& m);
  void handle(const to_guard::hold& m);
  void handle(const to_guard::release& m);
  void handle(const to_guard::probe& m);
  void handle(const to_guard::ping& m);
  void handle(const to_guard::tickets& m);
  void handle(const to_guard::judge_script& m);
  void handle(const to_guard::find_owner& m);
  /// Combines the notes of all addresses: held means that all are on, and released that all are off.
  void report(const address_guard& from, guard_note what, const std::string& detail);
  void report_ready();
  void tell(guard_note what, const std::string& detail);
  void send(const to_daemon::message& m);
  void listen_for_claims();
  void on_search();
  void pet_keeper(mono_ns now);
  void show_deadline();
  [[nodiscard]] int poll_timeout(mono_ns now) const;
  void wait();
  [[nodiscard]] bool busy() const { return std::ranges::any_of(guards_, &address_guard::busy); }

  net::unique_fd daemon_;
  net::unique_fd pet_;
  guard_page& page_;
  std::unique_ptr<netlink> netlink_;
  std::unique_ptr<netlink_monitor> monitor_;
  /// One for all addresses: closing a packet socket waits for RCU, which delays the successor of a killed worker.
  std::unique_ptr<packet_socket> packets_;
  std::deque<address_guard> guards_; ///< in the order of guard_page::address(); never shrinks
  std::optional<owner_search> search_;
  std::uint64_t search_for_ = 0; ///< nonce
  std::uint64_t order_ = 0;      ///< the last hold or release that was taken
  to_guard::tickets tickets_;
  std::optional<std::uint64_t> released_epoch_; ///< of the lease that was held when the daemon exited
  std::string missing_;
  mono_ns pet_at_ = 0;
  pause_detector pauses_;
  bool ready_said_ = false;
  bool link_lost_ = false;      ///< as last reported
  bool removal_failed_ = false; ///< as last reported
  bool removal_abandoned_ = false;
  bool daemon_open_ = true;
};

} // namespace holdfast::vip
