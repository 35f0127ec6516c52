// When this node tells its guard to hold the address, and when it tells it to let go. Plain facts and their
// times go in, messages to the guard come out. Pure; architecture §7, VIP-01, -03, -04, -10, -15.
//
// Times are nanoseconds of CLOCK_MONOTONIC.
#pragma once

#include "actors/vip/guard/guard_protocol.hpp"
#include "messages/vip.hpp"

#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace holdfast::vip {

struct vip_timing {
  /// The guard's deadline stands this much before the lease's end: room for a guard that is scheduled late.
  mono_ns margin = 50'000'000;
  mono_ns link_hold_down = 300'000'000;    ///< a link that is gone for so long counts as lost (VIP-15)
  mono_ns link_settle = 1'000'000'000;     ///< and as back once it has stood for so long
  /// How long a failed add counts once the member has stopped trying (VIP-10). Only a holder may run it, so a member can
  /// recover only by getting the role again. The time doubles with each hold in a row that ends in a failure.
  mono_ns failure_memory = 10'000'000'000;
  int most_doublings = 5;
  mono_ns guard_settle = 1'000'000'000; ///< a dead guard counts as trouble until the next one lived so long
  mono_ns kernel_drop = 2'500'000'000;  ///< from the last renewal until the kernel has surely dropped it
  /// From the release until the operator's script has ended, or was killed.
  mono_ns script_drop = 11'000'000'000;
};

/// Sign the proof that this holder is gone, and leave it with the guard. The rules have no keys to sign it
/// with.
struct leave_tickets {
  std::uint64_t epoch = 0;
};
/// The address is surely off: the answer to release_asked.
struct released {};
using lease_action = std::variant<to_guard::message, leave_tickets, released>;

class vip_lease {
public:
  using actions = std::vector<lease_action>;
  explicit vip_lease(vip_timing timing = {}) : timing_(timing) {}

  /// There is another address to guard, or none. The guard takes the old one off first.
  actions configured(mono_ns now, const msg::vip_setup& setup);
  actions lease(mono_ns now, const msg::lease_state& state);
  /// A new worker of the guard is ready. The address that an earlier one left is off. `missing`: the right
  /// that the worker was not given; empty: it has all.
  actions guard_ready(mono_ns now, const std::string& missing);
  /// A worker that was told things before goes on: this actor is new, or the worker was silent. Whether it
  /// holds is known once it says so.
  actions guard_adopted(mono_ns now, const std::string& missing);
  /// The worker ended or does not answer, and has renewed nothing since `since`.
  actions guard_lost(mono_ns since, const std::string& why);
  /// A new worker is taking off what the lost one left.
  void guard_made() {
    if (guard_ == guard::gone)
      guard_ = guard::heir_made;
  }
  /// No other worker can be made: this node must not carry the address any more.
  void keeper_gone() { irreplaceable_ = true; }
  [[nodiscard]] bool irreplaceable() const { return irreplaceable_; }
  /// `order`: the last order that the guard had taken when it wrote the note (guard_protocol.hpp).
  actions noted(mono_ns now, guard_note note, const std::string& detail, std::uint64_t order);
  /// Consensus wants the address off. Answered by `released`, at once or when the guard has said so.
  /// `for_good`: nothing takes it again.
  actions release_asked(mono_ns now, bool for_good);
  /// This node has lost its right to the address, and configured() will follow. No lease takes it again until then.
  void withdraw() { managed_ = false; }
  actions tick(mono_ns now);
  /// This node is on another layer 2 than the member that holds the address (holder_search.hpp).
  void set_apart(bool apart) { apart_ = apart; }

  /// Why this node cannot carry the address; empty: it can.
  [[nodiscard]] std::string trouble(mono_ns now) const;
  /// Why the role should move to another member. Empty: it may stay, also where trouble() names something.
  [[nodiscard]] std::string reason_to_leave(mono_ns now) const;
  /// When the address is off at the latest, while it is being taken off or no guard answers. Only the kernel
  /// keeps this time: an address that a script put on stays until a guard removes it. 0: the guard will say
  /// when it is off.
  [[nodiscard]] mono_ns off_at() const {
    return off_at_ == 0 && told_ == word::release ? released_by_ : off_at_;
  }
  /// The guard has added the address, and has not confirmed its removal.
  [[nodiscard]] bool taken() const { return on_ && managed_ && guard_ == guard::ready; }
  /// Not after a script has failed to remove it: that may have undone any part of the add.
  [[nodiscard]] bool holding() const {
    return taken() && (!by_script_ || remove_failure_.empty() || told_ == word::hold);
  }
  [[nodiscard]] bool told_to_hold() const { return told_ == word::hold; }
  /// "add" or "remove" until the guard has confirmed that change; otherwise empty.
  [[nodiscard]] std::string_view pending_change() const {
    return told_ == word::hold ? (on_ ? "" : "add") : told_ == word::release ? "remove" : "";
  }
  [[nodiscard]] bool guard_usable() const { return guard_ == guard::ready && missing_.empty(); }
  [[nodiscard]] const std::string& missing() const { return missing_; }
  [[nodiscard]] bool link_up() const { return link_up_; }
  /// Whether another member may hand the address over to this one: no trouble, and a link that has settled.
  [[nodiscard]] bool fit(mono_ns now) const { return trouble(now).empty() && link_up_ && !link_lost_; }
  /// No add has succeeded since one failed, however long ago.
  [[nodiscard]] bool last_add_failed() const { return failed_holds_ > 0; }
  [[nodiscard]] const msg::lease_state& last_lease() const { return lease_; }

private:
  void decide(mono_ns now, actions& out);
  void let_go(mono_ns now, actions& out);
  void surely_off(actions& out);
  void forget_hold();
  void forget_add_failure();
  [[nodiscard]] std::uint64_t next_order(mono_ns now);
  [[nodiscard]] bool may_hold(mono_ns now) const;
  [[nodiscard]] mono_ns deadline() const { return lease_.until_us * 1000 - timing_.margin; }

  enum class guard : std::uint8_t {
    gone,      ///< none has come yet, or it was lost
    heir_made, ///< the next one takes off what the lost one left
    ready,
  };
  enum class word : std::uint8_t { none, hold, release };

  vip_timing timing_;
  /// Nothing before configured(): until then the guard keeps what an earlier life of the actor told it.
  std::optional<to_guard::configure> config_;
  bool managed_ = false;   ///< there is an address to guard
  bool by_script_ = false; ///< the operator's script puts it on; the kernel never drops it
  guard guard_ = guard::gone;
  bool irreplaceable_ = false;
  std::string missing_;
  msg::lease_state lease_;
  // Where the address stands follows from two words: the last one to this guard and the last one from it.
  word told_ = word::none; ///< a release counts until the guard has confirmed it
  bool on_ = true;         ///< the guard said so, or has said nothing yet
  /// From a hold until the address is surely off: the guard has confirmed the last order, or its heir is ready,
  /// or the kernel has dropped it. An earlier life of the actor may have given a hold.
  bool may_be_on_ = true;
  std::uint64_t order_ = 0; ///< a note that names an earlier order has crossed one
  mono_ns told_deadline_ = 0;
  mono_ns released_by_ = 0;
  std::uint64_t ticket_epoch_ = 0;
  bool asked_ = false; ///< somebody waits for the address to be off; nothing is taken meanwhile
  bool ended_ = false; ///< it was released for good
  bool apart_ = false;
  bool link_up_ = true;
  std::string link_why_;
  mono_ns link_since_ = 0;
  bool link_lost_ = false; ///< past the hold-down, and not yet settled again
  std::string add_failure_;
  bool retrying_add_ = false; ///< an add of the current hold has failed, and none has succeeded since
  int failed_holds_ = 0;      ///< in a row
  mono_ns add_failure_until_ = 0;
  std::string remove_failure_; ///< empty: no removal is failing
  mono_ns guard_lost_at_ = 0;
  mono_ns off_at_ = 0;
  mono_ns guard_ready_at_ = 0;
  std::string guard_why_;
};

} // namespace holdfast::vip
