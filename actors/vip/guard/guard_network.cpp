// The part of address_guard that speaks with the kernel and the network: what became of the link and of
// the address, who else claims it, and the announcements and questions that go out.
#include "actors/vip/guard/guard_worker.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <system_error>

namespace holdfast::vip {

void address_guard::look_at_link() {
  if (!netlink_ || !address_)
    return;
  const auto now = config_.script.empty() ? netlink_->find_link_for(config_.interface, *address_)
                                          : netlink_->find_link(config_.interface);
  if (!now)
    return; // no answer is no news: the link counts as before, and the watch asks again
  const bool changed = now->index != link_.index || now->mac != link_.mac;
  const bool other_link = now->index != link_.index && now->index != 0;
  link_ = *now;
  if (other_link)
    worker_.listen_for_claims();
  perform(rules_.link(mono_now(), now->usable(), changed));
}

/// Has the watch look again and again, because events alone do not do: the kernel drops them when many come
/// at once.
void address_guard::look_regularly() {
  if (watch_)
    watch_->look_at(
        address_ ? std::optional{kernel_watch::subject{config_.interface, *address_, !config_.script.empty()}}
                 : std::nullopt);
}

void address_guard::on_sight() {
  const auto seen = watch_->take();
  if (!seen.macs.empty())
    own_macs_ = seen.macs;
  if (!address_)
    return;
  if (seen.renewal_error != 0 && rules_.holding()) {
    failure_ =
        fmt::format("{} on {}: {}", config_.cidr, config_.interface, std::strerror(seen.renewal_error));
    perform(rules_.add_failed(mono_now()));
  }
  // The sight may be old. So it only tells that something differs, and the kernel is asked anew.
  if (seen.link && (seen.link->index != link_.index || seen.link->mac != link_.mac ||
                    seen.link->usable() != link_.usable()))
    look_at_link();
  if (!config_.script.empty())
    return; // only the operator knows where his script puts it
  if (seen.stands == false && rules_.stands() && !may_stand())
    perform(rules_.address_deleted(mono_now()));
  else if (seen.stands == true)
    remove_stray();
}

/// Takes the address off when somebody put it on although this node does not hold it.
void address_guard::remove_stray() {
  if (done_ || rules_.holding() || !config_.script.empty() || !worker_.missing_.empty() || !may_stand())
    return;
  if (owed_.empty())
    once_off_ = {{guard_act::tell_daemon, guard_note::stray}};
  remove();
}

bool address_guard::may_stand() {
  const auto found = netlink_->find_address(*address_);
  return !found || !found->empty();
}

bool address_guard::surely_stands() {
  const auto found = netlink_->find_address(*address_);
  return found && !found->empty();
}

void address_guard::on_netlink(const netlink_event& event) {
  using what = netlink_event::what;
  if (!address_ || !watch_)
    return;
  const bool of_address = event.kind == what::address_deleted || event.kind == what::address_added;
  if (of_address && event.address.index == link_.index)
    // It may be the server's own address, without which the link cannot carry the virtual one.
    watch_->look_soon();
  switch (event.kind) {
  case what::address_deleted:
    if (!config_.script.empty() && !rules_.stands())
      break; // an add is due anyway, and the script's own `remove` must not cause another
    if (event.address.index == link_.index && event.address.address.kind == address_->kind &&
        event.address.address.bytes == address_->bytes && !surely_stands())
      perform(rules_.address_deleted(mono_now()));
    break;
  case what::link_changed:
  case what::link_gone:
    if (event.link.name == config_.interface || event.link.index == link_.index)
      look_at_link();
    watch_->look_soon(); // the server may have a new MAC, which is no foreign claim
    break;
  case what::overrun: // anything may have happened
    put_on_since_ = true;
    watch_->look_soon();
    break;
  case what::address_added:
    put_on_since_ = put_on_since_ || (event.address.address.kind == address_->kind &&
                                      event.address.address.bytes == address_->bytes);
    if (event.address.address.kind == address_->kind && event.address.address.bytes == address_->bytes)
      remove_stray();
    break;
  }
}

void address_guard::on_frame(int link, std::span<const std::uint8_t> bytes) {
  if (!address_ || link != link_.index)
    return;
  const auto who = claimed_by(bytes, *address_);
  if (!who || *who == link_.mac)
    return;
  if (probe_until_ != 0) {
    finish_probe(to_text(*who));
  } else if (rules_.holding() && std::find(own_macs_.begin(), own_macs_.end(), *who) == own_macs_.end()) {
    // A server with a second link in the same network answers its own question there, and is no other host.
    for (const auto& action : rules_.claim(mono_now())) {
      if (action.what == guard_act::tell_daemon)
        tell(action.note, to_text(*who));
      else
        perform({action});
    }
  }
}

void address_guard::announce() {
  if (!packets_ || !address_ || link_.index == 0)
    return;
  bool sent = false;
  for (const auto& bytes : announcements(*address_, link_.mac)) {
    // The schedule repeats it; a link that is down says so by itself.
    sent = packets_->send(link_.index, bytes) == 0 || sent;
  }
  if (sent)
    tell(guard_note::announced, {});
}

void address_guard::handle(const to_guard::probe& m) {
  if (!address_ || !packets_ || link_.index == 0 ||
      packets_->send(link_.index, probe(*address_, link_.mac)) != 0) {
    worker_.send(to_daemon::probe_result{});
    return;
  }
  probe_until_ = mono_now() + std::min<std::uint16_t>(m.wait_ms, 1000) * mono_ms;
}

void address_guard::finish_probe(const std::string& mac) {
  probe_until_ = 0;
  worker_.send(to_daemon::probe_result{mac});
}

} // namespace holdfast::vip
