#include "actors/vip/guard/address_guard.hpp"

#include "actors/vip/guard/guard_worker.hpp"
#include "util/ip_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <limits>

namespace holdfast::vip {

address_guard::address_guard(guard_worker& worker, address_page& page)
    : worker_(worker), page_(page), netlink_(worker.netlink_.get()), packets_(worker.packets_.get()),
      watch_(worker.make_watch()) {}

void address_guard::hold(const to_guard::hold& m) {
  if (address_)
    perform(rules_.hold(mono_now(), m.deadline, m.epoch));
}

bool address_guard::manages(std::string_view cidr) const {
  const auto same = [ip = net::without_prefix(cidr)](const to_guard::configure& what) {
    return net::same_ip(net::without_prefix(what.cidr), ip);
  };
  return same(config_) || std::ranges::any_of(owed_, same, &removal::what);
}

void address_guard::poll(bool watch_has_news) {
  if (watch_has_news)
    on_sight();
  if (script_.running())
    on_script();
  settle();
  if (probe_until_ != 0 && probe_until_ <= mono_now())
    finish_probe("");
}

mono_ns address_guard::wake_at(mono_ns now) const {
  auto next = rules_.next_deadline().value_or(std::numeric_limits<mono_ns>::max());
  if (probe_until_ != 0)
    next = std::min(next, probe_until_);
  if (script_.running())
    return std::min(next, script_.wake_at(now));
  for (const auto& owed : owed_)
    next = std::min(next, owed.due);
  return next;
}

void address_guard::take_over() {
  // The address must not outlive the worker that put it there (VIP-04), and that worker's script must not put
  // it there after all.
  if (const pid_t group = page_.script_group.load(std::memory_order_acquire); group > 0)
    script_.stop_group(mono_now(), group);
  std::vector<to_guard::configure> left; // read before anything is written
  for (const auto& slot : page_.earlier) {
    if (const auto m = slot.read(); m && std::holds_alternative<to_guard::configure>(*m))
      left.push_back(std::get<to_guard::configure>(*m));
  }
  if (const auto m = page_.configure.read(); m && std::holds_alternative<to_guard::configure>(*m)) {
    config_ = std::get<to_guard::configure>(*m);
    if (valid_interface_name(config_.interface))
      address_ = parse_cidr(config_.cidr);
  }
  for (const auto& earlier : left)
    owe(earlier);
  if (address_) {
    owe(config_);
    look_at_link();
    look_regularly();
  }
}

void address_guard::handle(const to_guard::configure& m) {
  if (address_ && m == config_) { // a new life of the daemon's actor: nothing changes for the address
    if (!owed_.empty()) {         // the removal is still under way: the daemon hears of its end
      once_off_ = {{guard_act::tell_daemon, guard_note::released}};
    } else if (!rules_.holding()) {
      tell(guard_note::released, {});
    }
    if (rules_.holding())
      tell(rules_.stands() ? guard_note::held : guard_note::adding, {});
    if (removal_fails())
      tell(guard_note::remove_failed, failure_);
    if (!link_.usable())
      tell(guard_note::link_lost, detail_of(guard_note::link_lost));
    return;
  }
  if (address_)
    perform(rules_.release(mono_now()));
  config_ = m;
  address_ = m.cidr.empty() ? std::nullopt : parse_cidr(m.cidr);
  if (!m.cidr.empty() && (!address_ || !valid_interface_name(m.interface))) {
    address_.reset();
    tell(guard_note::failed, fmt::format("cannot guard '{}' on '{}'", m.cidr, m.interface));
  }
  remember();
  look_regularly();
  if (address_) {
    remove();
    link_ = {};
    look_at_link();
  }
}

void address_guard::perform(const guard_rules::actions& todo) {
  for (auto action = todo.begin(); action != todo.end(); ++action) {
    switch (action->what) {
    case guard_act::add_address:
      if (!add())
        return;
      break;
    case guard_act::renew_address:
      // What a script puts on has no lifetime.
      if (config_.script.empty() && watch_)
        watch_->renew(link_.index, *address_, guard_timing{}.kernel_lifetime_s);
      break;
    case guard_act::remove_address:
      // The rest may be done once the address is surely off, which can take a script's time: settled() does
      // it.
      once_off_.assign(std::next(action), todo.end());
      remove();
      return;
    case guard_act::announce:
      announce();
      break;
    case guard_act::ask_network:
      if (packets_ && address_ && link_.index != 0)
        (void)packets_->send(link_.index, vip::probe(*address_, link_.mac));
      break;
    case guard_act::send_tickets:
      worker_.released_epoch_ = rules_.epoch();
      break;
    case guard_act::tell_daemon:
      tell(action->note, detail_of(action->note));
      break;
    case guard_act::finish:
      done_ = true;
      break;
    }
  }
}

bool address_guard::add() {
  // The keeper must watch before the address is on: this worker may be stopped right after it put the address
  // on.
  worker_.show_deadline();
  worker_.pet_keeper(mono_now());
  // An owed removal of this address is void now, unless its script is running already.
  const auto over = std::erase_if(owed_, [this](const removal& owed) {
    return owed.what == config_ && !(script_.running() && script_for_ == config_);
  });
  if (over != 0)
    remember(); // only on a change: a worker killed while it writes leaves its heir without the address
  if (!config_.script.empty()) {
    if (!script_.running() || script_.action() != "add" || script_.cancelled())
      add_by_script(rules_.add_fails() && already("add", config_));
    settle();
    return false;
  }
  once_off_.clear();
  const int error = link_.index == 0 || !netlink_
                        ? ENODEV
                        : netlink_->add_address(link_.index, *address_, guard_timing{}.kernel_lifetime_s);
  if (error != 0) {
    failure_ = fmt::format("{} on {}: {}", config_.cidr, config_.interface, std::strerror(error));
    perform(rules_.add_failed(mono_now()));
    return false;
  }
  rules_.added();
  return true;
}

/// One script runs at a time: settle() starts the add when no removal is due.
void address_guard::add_by_script(bool from_scratch) {
  rules_.adding_by_script();
  tell(guard_note::adding, {});
  add_wanted_ = true;
  from_scratch_ = from_scratch;
  if (from_scratch)
    owe(config_);
}

std::string address_guard::detail_of(guard_note note) const {
  if (note == guard_note::link_lost && !link_.placed)
    return fmt::format("the interface {} has no address of its own in the network of {}, so it cannot reply "
                       "to clients; restore that address",
                       config_.interface, config_.cidr);
  if (note == guard_note::link_lost)
    return fmt::format("the interface {} is missing, down or without a carrier", config_.interface);
  return note == guard_note::failed ? failure_ : std::string{};
}

void address_guard::tell(guard_note what, const std::string& detail) {
  worker_.report(*this, what, detail);
}

} // namespace holdfast::vip
