// The part of address_guard that makes sure that an address is off: removals are owed until they worked,
// by the kernel at once, by the operator's script when it has ended well. What follows from the address being
// off (a word to the daemon, tickets to the members, the readiness of an heir) waits for that.
#include "actors/vip/guard/guard_worker.hpp"

#include "actors/vip/guard/link_snapshot.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <utility>

namespace holdfast::vip {

namespace {

/// Short, because the daemon is gone then: nobody has a right to the address any more.
constexpr mono_ns killed_spacing = 50 * mono_ms;
/// A service manager kills a script once or twice; what dies more often dies of itself.
constexpr int most_repeats = 20;

} // namespace

void address_guard::remove() {
  add_wanted_ = false;
  if (watch_)
    watch_->stop_renewing(); // a renewal under way would put the address back
  if (script_.running() && script_.action() == "add") {
    // The add may have worked before it was stopped, so its removal is owed.
    script_.stop(mono_now());
    page_.script_until.store(script_.deadline(), std::memory_order_release);
    owe(script_for_);
  }
  if (address_)
    owe(config_);
  settle();
}

void address_guard::owe(const to_guard::configure& what) {
  const auto known =
      std::find_if(owed_.begin(), owed_.end(), [&](const removal& owed) { return owed.what == what; });
  if (known == owed_.end()) {
    owed_.push_back({what, 0});
    remember();
  } else {
    known->due = 0;
  }
}

/// Writes down for the next worker what it has to take off. The earlier addresses come first, and their slots
/// are emptied last: a worker that is killed in between leaves one address too many, never one too few.
void address_guard::remember() {
  auto slot = page_.earlier.begin();
  for (const auto& owed : owed_) {
    if (owed.what != config_ && slot != page_.earlier.end())
      (slot++)->write(encode(to_guard::message{owed.what}));
  }
  page_.configure.write(encode(to_guard::message{config_}));
  for (; slot != page_.earlier.end(); ++slot)
    slot->write({});
}

void address_guard::settle() {
  while (!script_.running() && !done_) {
    const auto now = mono_now();
    const auto next =
        std::find_if(owed_.begin(), owed_.end(), [now](const removal& owed) { return owed.due <= now; });
    if (next == owed_.end())
      break;
    // Somebody put the address on since the last try: that is the next daemon on this host.
    if (next->repeats > 0 && put_on_since_) {
      leave_to_successor(static_cast<std::size_t>(next - owed_.begin()));
    } else if (!next->what.script.empty()) {
      if (start_script("remove", next->what))
        return;
      // The script cannot be started. It still owes the removal, but the address must not stay on the network
      // meanwhile. People hear why the script failed, not what the kernel said.
      const auto why = failure_;
      (void)take_off(next->what);
      failure_ = why;
      not_off(static_cast<std::size_t>(next - owed_.begin()));
    } else if (take_off(next->what)) {
      owed_.erase(next);
      remember();
    } else {
      not_off(static_cast<std::size_t>(next - owed_.begin()));
    }
  }
  if (owed_.empty() && !script_.running())
    settled();
  if (add_wanted_ && !script_.running() && !done_) {
    add_wanted_ = false;
    once_off_.clear();
    if (!start_script("add", config_))
      perform(rules_.add_failed(mono_now(), true));
  }
}

void address_guard::settled() {
  worker_.report_ready();
  if (!once_off_.empty()) {
    worker_.show_deadline();
    perform(std::exchange(once_off_, {}));
  }
}

bool address_guard::take_off(const to_guard::configure& what) {
  const auto address = parse_cidr(what.cidr);
  if (!netlink_ || !address)
    return true;
  auto standing = netlink_->find_address(*address);
  if (!standing) { // the kernel gave no list: the address is removed where this worker would have put it
    const auto link = netlink_->find_link(what.interface);
    standing = {{link && link->index != 0 ? link->index : link_.index, *address}};
    standing->front().address.prefix = address->host_prefix();
  }
  bool off = true;
  for (const auto& found : *standing) {
    // With a host's prefix the address is alone in its network. With a wider one, which somebody put on by
    // hand, the kernel removes its neighbours too (link_snapshot.hpp).
    const bool ours = found.address.prefix == address->host_prefix();
    const auto beside =
        ours ? std::nullopt : std::optional<link_snapshot>(std::in_place, *netlink_, found.index, *address);
    if (const int error = netlink_->remove_address(found.index, *address, found.address.prefix); error != 0) {
      failure_ = fmt::format("{} cannot be removed: {}", what.cidr, std::strerror(error));
      off = false;
    }
    if (beside)
      (void)beside->put_back(*netlink_);
  }
  // Without the right to take an address off, this worker had none to put it on.
  return off || !worker_.missing_.empty();
}

bool address_guard::removal_fails() const {
  return std::ranges::any_of(owed_, [](const removal& owed) { return owed.failures > 0; });
}

void address_guard::not_off(std::size_t which, bool killed) {
  tell(guard_note::remove_failed, failure_);
  auto& owed = owed_[which];
  ++owed.failures;
  if (worker_.daemon_open_) {
    owed.due = mono_now() + retry_delay(owed.failures);
  } else if (killed && owed.repeats < most_repeats) {
    ++owed.repeats;
    owed.due = mono_now() + killed_spacing;
  } else {
    leave_to_successor(which);
  }
}

/// Gives a removal up. The next daemon on this host looks after the address, and another try could take it
/// away from that daemon. The members get no ticket, so they wait until the lease has run out.
void address_guard::leave_to_successor(std::size_t which) {
  owed_.erase(owed_.begin() + static_cast<std::ptrdiff_t>(which));
  once_off_ = {{guard_act::finish, guard_note::none}};
  worker_.removal_abandoned_ = true;
}

bool address_guard::already(const std::string& action, const to_guard::configure& what) {
  const auto address = parse_cidr(what.cidr);
  const auto found = netlink_ && address ? netlink_->find_address(*address) : std::nullopt;
  if (action == "remove")
    return found && found->empty();
  return found && std::any_of(found->begin(), found->end(),
                              [this](const address_info& at) { return at.index == link_.index; });
}

bool address_guard::start_script(const std::string& action, const to_guard::configure& what) {
  nothing_to_do_ = already(action, what);
  if (!script_.start(mono_now(), what.script, action, what.interface, what.cidr, failure_))
    return false;
  script_for_ = what;
  script_began_ = mono_now();
  put_on_since_ = put_on_since_ && action != "remove";
  page_.script_until.store(script_.deadline(), std::memory_order_release);
  page_.script_group.store(script_.group(), std::memory_order_release);
  return true;
}

void address_guard::on_script() {
  const auto result = script_.poll(mono_now());
  if (!result)
    return;
  page_.script_group.store(0, std::memory_order_release);
  // The keeper gives the worker time from here on: what follows the script takes its time as well.
  page_.script_until.store(mono_now(), std::memory_order_release);
  failure_ = fmt::format("{} {}: {}", script_for_.script, result->action, result->text);
  if (result->end == script_end::done && (result->action == "add" || nothing_to_do_) && already("remove", script_for_))
    tolerant_script_ = script_for_.script;
  if (result->action == "remove")
    on_removed(*result);
  else if (result->action == "add" && rules_.holding() && result->end != script_end::cancelled)
    on_added(*result);
}

/// A plain `ip addr del` fails if the address is gone, as at every start. After an earlier failure that explains nothing:
/// the script may have deleted the address and then failed to withdraw its route. No retry brings a missing interface back.
bool address_guard::had_nothing_to_remove(bool failed_before) {
  if (!nothing_to_do_ || !already("remove", script_for_))
    return false;
  const auto link = netlink_->find_link(script_for_.interface);
  return (link && link->index == 0) || (!failed_before && tolerant_script_ != script_for_.script);
}

void address_guard::on_removed(const script_result& result) {
  const auto owed = std::find_if(owed_.begin(), owed_.end(),
                                 [this](const removal& one) { return one.what == script_for_; });
  if (owed == owed_.end())
    return;
  const bool failed = result.end == script_end::failed;
  if (result.end == script_end::done || (failed && had_nothing_to_remove(owed->script_failed))) {
    rules_.removal_took(mono_now() - script_began_, !nothing_to_do_);
    owed_.erase(owed);
    remember();
  } else {
    owed->script_failed = owed->script_failed || failed || result.end == script_end::timed_out;
    // When the address was put on anew, a successor on this host has it and looks after it: no further try.
    not_off(static_cast<std::size_t>(owed - owed_.begin()),
            result.end == script_end::killed && !put_on_since_);
  }
}

void address_guard::on_added(const script_result& result) {
  // A plain `ip addr add` fails if the address is there, as when a link returns. A run without it decides.
  if (result.end == script_end::failed && nothing_to_do_ && !from_scratch_)
    return add_by_script(true);
  if (result.end != script_end::done)
    return perform(rules_.add_failed(mono_now(), true));
  // An earlier removal that failed is void: the address is to be on now.
  if (std::erase_if(owed_, [this](const removal& owed) { return owed.what == script_for_; }) != 0)
    remember();
  perform(rules_.added_by_script(mono_now()));
}

} // namespace holdfast::vip
