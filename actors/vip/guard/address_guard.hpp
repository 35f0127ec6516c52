// Adds, announces and removes one virtual IP, as guard_rules says. The guard's thread only.
#pragma once

#include "actors/vip/guard/guard_page.hpp"
#include "actors/vip/guard/kernel_watch.hpp"
#include "actors/vip/guard/netlink.hpp"
#include "actors/vip/guard/packet_socket.hpp"
#include "actors/vip/guard/script_runner.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace holdfast::vip {

class guard_worker;

class address_guard {
public:
  /// Both outlive this object.
  address_guard(guard_worker& worker, address_page& page);

  /// Schedules the removal of every address that an earlier worker recorded in the page.
  void take_over();
  /// `m.extra` is empty.
  void handle(const to_guard::configure& m);
  void handle(const to_guard::probe& m);
  void hold(const to_guard::hold& m);
  void release() { perform(rules_.release(mono_now())); }
  void tick() { perform(rules_.tick(mono_now())); }
  void on_daemon_exit() { perform(rules_.daemon_gone(mono_now())); }
  void on_netlink(const netlink_event& event);
  void on_frame(int link, std::span<const std::uint8_t> bytes);
  /// Continues scripts and pending removals.
  void poll(bool watch_has_news);

  [[nodiscard]] mono_ns wake_at(mono_ns now) const;
  [[nodiscard]] int script_fd() const { return script_.fd(); }
  [[nodiscard]] int watch_fd() const { return watch_ ? watch_->fd() : -1; }
  /// The IP is configured here, or its removal is pending.
  [[nodiscard]] bool manages(std::string_view cidr) const;
  /// An address may be on the interface.
  [[nodiscard]] bool busy() const { return rules_.holding() || script_.running() || !owed_.empty(); }
  [[nodiscard]] bool removal_fails() const;
  [[nodiscard]] bool done() const { return done_; }
  [[nodiscard]] bool lacks_link() const { return address_ && !link_.usable(); }
  [[nodiscard]] int link_index() const { return link_.index; }
  [[nodiscard]] const std::optional<vip_address>& address() const { return address_; }
  [[nodiscard]] const guard_rules& rules() const { return rules_; }
  [[nodiscard]] std::string detail_of(guard_note note) const;

private:
  void settle();
  void perform(const guard_rules::actions& todo);
  /// Puts the address on. False: it is not on, so the rest of the list must not be done. A script's add
  /// always answers false, because it takes its time; on_script() goes on when it has ended.
  bool add();
  /// `from_scratch`: the script's `remove` runs first.
  void add_by_script(bool from_scratch);
  void remove();
  void owe(const to_guard::configure& what);
  void settled();
  bool take_off(const to_guard::configure& what);
  /// A removal failed: tells the daemon, and sets the next try. `killed`: something killed the script, so
  /// another try may work, also without a daemon.
  void not_off(std::size_t which, bool killed = false);
  void leave_to_successor(std::size_t which);
  void announce();
  void tell(guard_note what, const std::string& detail);
  void look_at_link();
  void look_regularly();
  [[nodiscard]] bool may_stand();
  [[nodiscard]] bool surely_stands();
  /// What the kernel watch saw. It may be old: a reason to look, no more.
  void on_sight();
  void remove_stray();
  void on_script();
  void on_removed(const script_result& result);
  void on_added(const script_result& result);
  /// Whether the `remove` that has just ended can have failed merely because the address was gone.
  [[nodiscard]] bool had_nothing_to_remove(bool failed_before);
  /// Whether the script's work is done before it runs: add: the address is on this host; remove: it is not.
  [[nodiscard]] bool already(const std::string& action, const to_guard::configure& what);
  bool start_script(const std::string& action, const to_guard::configure& what);
  void finish_probe(const std::string& mac);
  void remember();

  guard_worker& worker_;
  address_page& page_;
  netlink* netlink_; ///< the worker's, as is packets_; null if it could not be opened
  packet_socket* packets_;
  std::unique_ptr<kernel_watch> watch_;
  script_runner script_;
  to_guard::configure script_for_; ///< what the running script was started with
  mono_ns script_began_ = 0;
  bool nothing_to_do_ = false; ///< already() when the running script was started
  bool put_on_since_ = false;  ///< the address appeared since the last `remove` began
  bool from_scratch_ = false;  ///< a `remove` preceded the current `add`
  /// The script, once it has exited 0 without the address on this host: its absence explains no failure.
  std::string tolerant_script_;
  /// An address that must be off, and may still be on.
  struct removal {
    to_guard::configure what; ///< how it was put on
    mono_ns due = 0;          ///< when to try
    int repeats = 0;          ///< tries after the daemon's end
    int failures = 0;
    bool script_failed = false; ///< by its exit status or time limit, so it may have done a part of its work
  };
  std::vector<removal> owed_;
  guard_rules::actions once_off_; ///< what follows when nothing is owed any more
  bool add_wanted_ = false;       ///< run the script's add once no removal is on its way
  guard_rules rules_;
  std::optional<vip_address> address_;
  to_guard::configure config_;
  link_info link_;
  std::vector<mac_address> own_macs_; ///< of all links of this server
  std::string failure_;
  mono_ns probe_until_ = 0;
  bool done_ = false;
};

} // namespace holdfast::vip
