// What the guard does, without the operating system: events with their time go in, actions come out. The
// guard is the second of the three that enforce the lease (architecture §7). It takes the address away by
// itself when the deadline it was given passes, or when the daemon is gone, whatever the daemon does.
//
// Times are nanoseconds of CLOCK_MONOTONIC, which daemon and guard share.
// Requirements: VIP-02, VIP-05, TRB-03, C-04, C-32.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::vip {

using mono_ns = std::int64_t;
/// One millisecond of it.
inline constexpr mono_ns mono_ms = 1'000'000;

struct guard_timing {
  mono_ns renew = 1'000'000'000; ///< how often valid_lft is set anew while held
  /// valid_lft, the third line of defence. The kernel drops an address up to half a second late: with 2 it is
  /// gone within the 3 s that are promised.
  std::uint32_t kernel_lifetime_s = 2;
  mono_ns refresh = 30'000'000'000; ///< announcement while nothing happens, and question to the network
  /// The first question: by then an earlier holder has let go, whatever became of it.
  mono_ns first_question = 3'000'000'000;
  /// At most one answer to foreign claims, and one word about them, in this time: a loop in the network, or
  /// one host, can send tens of thousands a second.
  mono_ns reclaim_spacing = 1'000'000'000;
  mono_ns restore_spacing = 200'000'000; ///< at most one re-add after a foreign delete in this time
  /// A deadline further off is a mistake of the daemon, for which the guard exists.
  mono_ns longest_hold = 60'000'000'000;
};

/// The wait before the next attempt after that many failures in a row: 1, 2, 4 and then always 8 s.
[[nodiscard]] mono_ns retry_delay(int failures);

enum class guard_act : std::uint8_t {
  add_address,    ///< with the kernel lifetime
  renew_address,  ///< sets that lifetime anew
  remove_address, ///< also when it may not be there; what follows waits until it is surely off
  announce,       ///< both gratuitous forms / unsolicited NA
  ask_network,    ///< whether somebody else has it: a host answers a probe, not an announcement (RFC 5227)
  send_tickets,   ///< the daemon is dead and the address is off: tell every member
  tell_daemon,    ///< `note` says what happened
  finish,         ///< nothing left to guard: end the process
};

enum class guard_note : std::uint8_t {
  none,
  held,        ///< the address is on and announced
  released,    ///< taken off as asked
  lapsed,      ///< taken off because the deadline passed
  restored,    ///< somebody deleted it; it is back
  claim_heard, ///< another MAC claims the address while we hold it
  link_lost,   ///< interface gone, down or without carrier
  link_back,
  failed,           ///< the kernel or the script refused to add it; the daemon must not think that it holds
  stray,            ///< somebody put it on while we do not hold it; it is off again
  announced,        ///< both forms were sent
  adding,           ///< the script is adding it; it is not held until that has succeeded
  remove_failed,    ///< the removal is repeated until remove_recovered
  remove_recovered, ///< no failed removal is left, of any address
};

struct guard_action {
  guard_act what = guard_act::tell_daemon;
  guard_note note = guard_note::none;
};

class guard_rules {
public:
  using actions = std::vector<guard_action>;
  explicit guard_rules(guard_timing timing = {}) : timing_(timing) {}

  /// The daemon holds the lease until `deadline`. The first one takes the address. A deadline in the past,
  /// too far off, or one that goes back, takes nothing and extends nothing.
  actions hold(mono_ns now, mono_ns deadline, std::uint64_t epoch);
  /// Tells how long the last removal took (the operator's script may need its time). The next removal begins
  /// earlier by `span`, but never by more than a third of what the lease has left, so that a late extension
  /// still comes in time. `was_on`: the address was on. Otherwise the removal had perhaps nothing to do, and
  /// only a longer span than the known one counts.
  void removal_took(mono_ns span, bool was_on);
  /// The daemon gives the address up.
  actions release(mono_ns now);
  /// The daemon's end of the socket is closed: it is dead.
  actions daemon_gone(mono_ns now);
  /// Time passes; call at `next_deadline` at the latest.
  actions tick(mono_ns now);
  /// The kernel says that our address was taken off by somebody else.
  actions address_deleted(mono_ns now);
  /// A frame from another MAC claims the address. No action follows when the last claim was answered and told
  /// just now.
  actions claim(mono_ns now);
  /// `usable`: up, with carrier. `changed`: the link has another MAC or interface index than before.
  actions link(mono_ns now, bool usable, bool changed);
  /// The operator's script is about to run, so the address does not count as on until added_by_script().
  void adding_by_script() { stands_ = false; }
  /// add_address worked. What follows it in its list of actions may be done.
  void added();
  /// The operator's script has put the address on, some time after add_address.
  actions added_by_script(mono_ns now);
  /// add_address failed, and with it the rest of its list; `by_script`: it was the operator's script that
  /// did.
  actions add_failed(mono_ns now, bool by_script = false);

  [[nodiscard]] bool holding() const { return holding_; }
  /// The address is held, and on the interface as far as the guard knows. Only then it is announced.
  [[nodiscard]] bool stands() const { return holding_ && stands_; }
  /// The last add of this hold failed.
  [[nodiscard]] bool add_fails() const { return holding_ && add_failures_ > 0; }
  [[nodiscard]] std::uint64_t epoch() const { return epoch_; }
  /// When the removal begins.
  [[nodiscard]] mono_ns deadline() const { return deadline_; }
  /// When tick() must be called next; nothing when only messages can change anything.
  [[nodiscard]] std::optional<mono_ns> next_deadline() const;

private:
  actions drop(guard_note why);
  void start_announcing(mono_ns now);
  void announce_due(mono_ns now, bool may, actions& out);

  guard_timing timing_;
  bool holding_ = false;
  bool stands_ = false;
  bool stood_ = false; ///< at some time of this hold
  bool link_usable_ = true;
  int add_failures_ = 0; ///< in a row, during this hold
  std::uint64_t epoch_ = 0;
  mono_ns deadline_ = 0;
  mono_ns removal_span_ = 0;
  mono_ns renew_at_ = 0;
  mono_ns announce_began_ = 0;
  std::size_t announced_ = 0; ///< of the opening series
  mono_ns refresh_at_ = 0;
  mono_ns ask_at_ = 0;
  mono_ns defend_after_ = 0;
  mono_ns restore_after_ = 0;
  bool restore_pending_ = false;
};

} // namespace holdfast::vip
