#include "actors/vip/vip_lease.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::vip {

bool vip_lease::may_hold(mono_ns now) const {
  // A removal that never succeeds must not keep the member from serving if it is elected again.
  const bool overdue = !remove_failure_.empty() && now > released_by_;
  return managed_ && guard_usable() && !ended_ && (!asked_ || overdue) && lease_.active &&
         lease_.until_us != 0 && deadline() > now && now >= lease_.clear_at_us * 1000;
}

/// The numbers follow the clock, so they also rise from one life of the actor to the next.
std::uint64_t vip_lease::next_order(mono_ns now) {
  order_ = std::max(order_ + 1, static_cast<std::uint64_t>(now));
  return order_;
}

void vip_lease::let_go(mono_ns now, actions& out) {
  told_ = word::release;
  released_by_ = now + (by_script_ ? timing_.script_drop : timing_.kernel_drop);
  out.emplace_back(to_guard::release{next_order(now)});
}

/// The guard holds no longer, although nobody told it to release.
void vip_lease::forget_hold() {
  if (told_ == word::hold)
    told_ = word::none;
}

void vip_lease::forget_add_failure() {
  retrying_add_ = false;
  failed_holds_ = 0;
  add_failure_until_ = 0;
}

void vip_lease::decide(mono_ns now, actions& out) {
  if (!may_hold(now)) {
    if (told_ == word::hold)
      let_go(now, out);
    if (std::exchange(retrying_add_, false))
      add_failure_until_ = now + (timing_.failure_memory << std::min(failed_holds_ - 1, timing_.most_doublings));
    return;
  }
  asked_ = false;
  if (ticket_epoch_ != lease_.epoch) {
    // Before the first hold: this daemon may die right after it, and the proof must be there by then.
    ticket_epoch_ = lease_.epoch;
    out.emplace_back(leave_tickets{lease_.epoch});
  }
  if (told_ == word::hold && told_deadline_ == deadline())
    return;
  told_ = word::hold;
  may_be_on_ = true;
  told_deadline_ = deadline();
  out.emplace_back(to_guard::hold{told_deadline_, lease_.epoch, next_order(now)});
}

void vip_lease::surely_off(actions& out) {
  on_ = may_be_on_ = false;
  if (std::exchange(asked_, false))
    out.emplace_back(released{});
}

vip_lease::actions vip_lease::configured(mono_ns now, const msg::vip_setup& setup) {
  actions out;
  managed_ = setup.managed;
  by_script_ = !setup.script.empty();
  config_.emplace();
  if (managed_)
    *config_ = {
        .cidr = setup.cidr, .interface = setup.interface, .script = setup.script, .extra = setup.extra};
  forget_hold(); // the guard takes the old address off by itself when the configuration is another one
  ticket_epoch_ = 0;
  forget_add_failure();
  if (!managed_) {
    link_up_ = true;
    link_lost_ = false;
  }
  if (guard_ == guard::ready)
    out.emplace_back(*config_);
  decide(now, out);
  return out;
}

vip_lease::actions vip_lease::lease(mono_ns now, const msg::lease_state& state) {
  actions out;
  if (managed_ && guard_ == guard::ready && state.campaigning && !lease_.campaigning)
    out.emplace_back(to_guard::probe{});
  lease_ = state;
  decide(now, out);
  return out;
}

vip_lease::actions vip_lease::guard_ready(mono_ns now, const std::string& missing) {
  actions out;
  guard_ = guard::ready;
  missing_ = missing;
  guard_ready_at_ = now;
  told_ = word::none;
  off_at_ = 0;
  ticket_epoch_ = 0;
  remove_failure_.clear();
  if (config_)
    out.emplace_back(*config_);
  surely_off(out);
  decide(now, out);
  return out;
}

vip_lease::actions vip_lease::guard_adopted(mono_ns now, const std::string& missing) {
  guard_ = guard::ready;
  missing_ = missing;
  guard_ready_at_ = now;
  off_at_ = 0;
  (void)next_order(now); // orders may still wait for this worker, also those of an earlier life
  actions out;
  if (config_)
    out.emplace_back(*config_);
  if (asked_)
    let_go(now, out); // asked for while the worker was silent, so it was never told
  decide(now, out);
  return out;
}

vip_lease::actions vip_lease::guard_lost(mono_ns since, const std::string& why) {
  // The next worker takes the address off and says that it is ready only then. If none comes, the kernel
  // drops the address.
  // An add may still wait in the kernel, and takes effect although its process is dead. A release that was told after
  // the hold has not taken it back. A silent worker that wakes goes on until its deadline.
  if (may_be_on_ && off_at_ == 0)
    off_at_ = std::max(since + timing_.kernel_drop, told_deadline_);
  guard_ = guard::gone;
  guard_lost_at_ = since;
  guard_why_ = why;
  told_ = word::none;
  return {};
}

vip_lease::actions vip_lease::noted(mono_ns now, guard_note note, const std::string& detail,
                                    std::uint64_t order) {
  actions out;
  // A note that crossed an order settles nothing: that order may have put the address on since.
  const bool crossed = order < order_;
  switch (note) {
  case guard_note::held:
  case guard_note::restored:
    on_ = may_be_on_ = true;
    forget_add_failure();
    break;
  case guard_note::adding:
    on_ = false;
    break;
  case guard_note::released:
    on_ = false;
    if (!crossed && told_ != word::hold) {
      told_ = word::none;
      surely_off(out);
    }
    break;
  case guard_note::lapsed:
    on_ = false;
    if (!crossed)
      forget_hold(); // a lease that is extended after all takes it again
    break;
  case guard_note::link_lost:
    link_up_ = false;
    link_why_ = detail.empty() ? "the interface of the virtual IP is down" : detail;
    link_since_ = now;
    break;
  case guard_note::link_back:
    if (!by_script_ || !retrying_add_)
      forget_add_failure(); // such as "No such device"
    link_up_ = true;
    link_since_ = now;
    break;
  case guard_note::failed:
    on_ = false;
    add_failure_ = detail;
    // A note that crossed the release belongs to the hold that has just ended.
    if (!std::exchange(retrying_add_, true) && (told_ == word::hold || now >= add_failure_until_))
      ++failed_holds_;
    break;
  case guard_note::remove_failed:
    remove_failure_ = detail;
    break;
  case guard_note::remove_recovered:
    remove_failure_.clear();
    break;
  default:
    break;
  }
  decide(now, out);
  return out;
}

vip_lease::actions vip_lease::release_asked(mono_ns now, bool for_good) {
  actions out;
  ended_ = ended_ || for_good;
  asked_ = true;
  if (!may_be_on_)
    surely_off(out);
  else if (guard_ == guard::ready && told_ != word::release)
    let_go(now, out); // the answer comes when this guard or the next one has taken it off
  decide(now, out);
  return out;
}

vip_lease::actions vip_lease::tick(mono_ns now) {
  actions out;
  if (!link_up_ && now - link_since_ >= timing_.link_hold_down)
    link_lost_ = true;
  if (link_up_ && link_lost_ && now - link_since_ >= timing_.link_settle)
    link_lost_ = false;
  if (off_at_ != 0 && off_at_ <= now && !by_script_) { // by now the kernel has dropped it
    off_at_ = 0;
    surely_off(out);
  }
  decide(now, out);
  return out;
}

std::string vip_lease::reason_to_leave(mono_ns now) const {
  // An address that a script put on stands until a guard takes it off. If the role moved now, two members
  // would hold it for good.
  const bool stuck = by_script_ && off_at_ != 0 && guard_ == guard::gone;
  return stuck ? std::string{} : trouble(now);
}

std::string vip_lease::trouble(mono_ns now) const {
  if (!managed_)
    return {};
  if (irreplaceable_)
    return "the virtual IP guard could not be replaced: this daemon must be restarted";
  if (guard_ != guard::ready)
    return guard_why_.empty() ? "the virtual IP guard is starting" : guard_why_;
  if (!missing_.empty())
    return "the virtual IP guard lacks " + missing_;
  if (guard_lost_at_ != 0 && now - guard_ready_at_ < timing_.guard_settle)
    return guard_why_;
  // A link that came back is no reason to leave, although fit() still waits for it to settle. So nothing
  // moves when all links return together.
  if (link_lost_ && !link_up_)
    return link_why_;
  if (!remove_failure_.empty())
    return remove_failure_;
  if (retrying_add_ || now < add_failure_until_)
    return add_failure_;
  if (apart_)
    return "the holder of the virtual IP does not respond on this node's interface: they are not on the same "
           "layer 2 network. Connect them, or use a load balancer";
  return {};
}

} // namespace holdfast::vip
