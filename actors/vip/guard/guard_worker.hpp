// The guard's working half, a process of its own. It owns the netlink and the packet socket, follows
// guard_rules, and ends by itself once the daemon is dead and the address is off. One thread does everything,
// but for the questions to the kernel that may have to wait (kernel_watch).
#pragma once

#include "actors/vip/guard/guard_page.hpp"
#include "actors/vip/guard/guard_protocol.hpp"
#include "actors/vip/guard/kernel_watch.hpp"
#include "actors/vip/guard/netlink.hpp"
#include "actors/vip/guard/owner_search.hpp"
#include "actors/vip/guard/packet_socket.hpp"
#include "actors/vip/guard/script_runner.hpp"
#include "util/unique_fd.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace holdfast::vip {

class guard_worker {
public:
  /// `daemon`: its end of the seqpacket pair. `pet`: a pipe to the keeper, written while the address is held.
  guard_worker(net::unique_fd daemon, net::unique_fd pet, guard_page& page);
  /// Runs until there is nothing left to guard. Returns the exit code of the process.
  int run();

private:
  /// Says what this process was not given.
  std::string open_sockets();
  /// Notes every address that an earlier worker may have left on the interface: each is owed its removal.
  void take_over();
  void receive();
  void handle(const to_guard::configure& m);
  void handle(const to_guard::hold& m);
  void handle(const to_guard::release& m);
  void handle(const to_guard::probe& m);
  void handle(const to_guard::ping& m);
  void handle(const to_guard::tickets& m);
  void handle(const to_guard::judge_script& m);
  void handle(const to_guard::find_owner& m);
  void perform(const guard_rules::actions& todo);
  /// Puts the address on. False: it is not on, so the rest of the list must not be done. A script's add
  /// always answers false, because it takes its time; on_script() goes on when it has ended.
  bool add();
  void remove();
  void owe(const to_guard::configure& what);
  void settle();
  void settled();
  bool take_off(const to_guard::configure& what);
  /// A removal failed: tells the daemon, and sets the next try. `killed`: something killed the script, so
  /// another try may work, also without a daemon.
  void not_off(std::size_t which, bool killed = false);
  void leave_to_successor(std::size_t which);
  void announce();
  void tell(guard_note what, const std::string& detail);
  [[nodiscard]] std::string detail_of(guard_note note) const;
  void send(const to_daemon::message& m);
  void look_at_link();
  void look_regularly();
  [[nodiscard]] bool may_stand();
  [[nodiscard]] bool surely_stands();
  void on_netlink(const netlink_event& event);
  void on_frame(std::span<const std::uint8_t> bytes);
  /// What the kernel watch saw. It may be old: a reason to look, no more.
  void on_sight();
  void remove_stray();
  void on_search();
  void on_script();
  void on_removed(const script_result& result);
  void on_added(const script_result& result);
  /// Whether the script's work is done before it runs: add: the address is on this host; remove: it is not.
  [[nodiscard]] bool already(const std::string& action, const to_guard::configure& what);
  bool start_script(const std::string& action, const to_guard::configure& what);
  void finish_probe(const std::string& mac);
  void pet_keeper(mono_ns now);
  void show_deadline();
  [[nodiscard]] int poll_timeout(mono_ns now) const;
  void wait();
  void remember();
  [[nodiscard]] bool busy() const { return rules_.holding() || script_.running() || !owed_.empty(); }

  net::unique_fd daemon_;
  net::unique_fd pet_;
  guard_page& page_;
  std::unique_ptr<netlink> netlink_;
  std::unique_ptr<netlink_monitor> monitor_;
  std::unique_ptr<packet_socket> packets_;
  std::unique_ptr<kernel_watch> watch_;
  std::optional<owner_search> search_;
  std::uint64_t search_for_ = 0; ///< nonce
  script_runner script_;
  to_guard::configure script_for_; ///< what the running script was started with
  mono_ns script_began_ = 0;
  bool nothing_to_do_ = false; ///< already() when the running script was started
  bool put_on_since_ = false;  ///< the address appeared since the last `remove` began
  /// An address that must be off, and may still be on.
  struct removal {
    to_guard::configure what; ///< how it was put on
    mono_ns due = 0;          ///< when to try
    int repeats = 0;          ///< tries after the daemon's end
  };
  std::vector<removal> owed_;
  guard_rules::actions once_off_; ///< what follows when nothing is owed any more
  bool add_wanted_ = false;       ///< run the script's add once no removal is on its way
  guard_rules rules_;
  std::uint64_t order_ = 0; ///< the last hold or release that was taken
  std::optional<vip_address> address_;
  to_guard::configure config_;
  to_guard::tickets tickets_;
  link_info link_;
  std::vector<mac_address> own_macs_; ///< of all links of this server
  std::string failure_;
  std::string missing_;
  bool ready_said_ = false;
  mono_ns probe_until_ = 0;
  mono_ns pet_at_ = 0;
  bool daemon_open_ = true;
  bool done_ = false;
};

} // namespace holdfast::vip
