#include "actors/vip/guard/guard_worker.hpp"

#include "actors/vip/guard/script_file.hpp"
#include "actors/vip/guard/ticket_sender.hpp"
#include "util/unique_fd.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <system_error>
#include <utility>

namespace holdfast::vip {

namespace {

constexpr mono_ns pet_interval = 40 * mono_ms;

} // namespace

guard_worker::guard_worker(net::unique_fd daemon, net::unique_fd pet, guard_page& page)
    : daemon_(std::move(daemon)), pet_(std::move(pet)), page_(page) {}

std::string guard_worker::open_sockets() {
  std::string missing;
  try {
    netlink_ = std::make_unique<netlink>();
    watch_ = std::make_unique<kernel_watch>();
    monitor_ = std::make_unique<netlink_monitor>();
    packets_ = std::make_unique<packet_socket>();
    if (const int refused = netlink_->try_permission(); refused != 0)
      missing = fmt::format("CAP_NET_ADMIN: {}", std::strerror(refused));
  } catch (const std::system_error& error) {
    missing = error.what();
  }
  return missing;
}

int guard_worker::run() {
  missing_ = open_sockets();
  take_over();
  show_deadline();
  settle();
  while (!done_)
    wait();
  return 0;
}

void guard_worker::take_over() {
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
  if (const auto m = page_.tickets.read(); m && std::holds_alternative<to_guard::tickets>(*m))
    tickets_ = std::get<to_guard::tickets>(*m);
}

void guard_worker::wait() {
  std::array<pollfd, 6> fds{{{daemon_open_ ? daemon_.get() : -1, POLLIN, 0},
                             {monitor_ ? monitor_->fd() : -1, POLLIN, 0},
                             {packets_ ? packets_->fd() : -1, POLLIN, 0},
                             {script_.fd(), POLLIN, 0},
                             {watch_ ? watch_->fd() : -1, POLLIN, 0},
                             {search_ ? search_->fd() : -1, POLLIN, 0}}};
  ::poll(fds.data(), fds.size(), poll_timeout(mono_now()));
  // The deadline first: after a pause of this process nothing that waited in a queue may extend it.
  perform(rules_.tick(mono_now()));
  show_deadline();
  if (fds[0].revents != 0)
    receive();
  if (fds[1].revents != 0)
    monitor_->drain([this](const netlink_event& event) { on_netlink(event); });
  if (fds[2].revents != 0)
    packets_->drain([this](std::span<const std::uint8_t> bytes) { on_frame(bytes); });
  if (fds[4].revents != 0)
    on_sight();
  if (search_)
    on_search();
  if (script_.running())
    on_script();
  settle();
  if (probe_until_ != 0 && probe_until_ <= mono_now())
    finish_probe("");
  pet_keeper(mono_now());
}

int guard_worker::poll_timeout(mono_ns now) const {
  mono_ns next = now + 3600'000 * mono_ms;
  if (const auto due = rules_.next_deadline())
    next = std::min(next, *due);
  if (busy())
    next = std::min(next, pet_at_);
  for (const auto& owed : owed_) {
    if (!script_.running())
      next = std::min(next, owed.due);
  }
  if (probe_until_ != 0)
    next = std::min(next, probe_until_);
  if (search_)
    next = std::min(next, search_->wake_at());
  if (script_.running())
    next = std::min(next, script_.wake_at(now));
  return static_cast<int>(std::clamp<mono_ns>((next - now + mono_ms - 1) / mono_ms, 0, 3600'000));
}

void guard_worker::pet_keeper(mono_ns now) {
  if (!busy() && pet_at_ != 0) {
    pet_at_ = 0;
    (void)!::write(pet_.get(), "i", 1);
  } else if (busy() && pet_at_ <= now) {
    pet_at_ = now + pet_interval;
    (void)!::write(pet_.get(), "h", 1);
  }
}

/// The keeper kills a worker that overstays this deadline. So a new one is shown only after the rules acted
/// on it.
void guard_worker::show_deadline() {
  page_.deadline.store(rules_.holding() ? rules_.deadline() : 0, std::memory_order_release);
}

void guard_worker::receive() {
  std::array<char, max_guard_packet> packet;
  for (;;) {
    const auto got = ::recv(daemon_.get(), packet.data(), packet.size(), MSG_DONTWAIT);
    if (got < 0 && errno == EINTR)
      continue;
    if (got < 0 && errno == EAGAIN)
      return;
    if (got <= 0) {
      daemon_open_ = false;
      perform(rules_.daemon_gone(mono_now()));
      show_deadline();
      return;
    }
    if (const auto m = decode_to_guard(std::span{packet}.first(static_cast<std::size_t>(got))))
      std::visit([this](const auto& body) { handle(body); }, *m);
    else
      tell(guard_note::failed, "a message of the daemon was malformed and was refused");
  }
}

void guard_worker::handle(const to_guard::configure& m) {
  if (address_ && m == config_) { // a new life of the daemon's actor: nothing changes for the address
    if (!owed_.empty()) {         // the removal is still under way: the daemon hears of its end
      once_off_ = {{guard_act::tell_daemon, guard_note::released}};
    } else if (rules_.stands() || !rules_.holding()) { // otherwise an add is under way, which tells it
      tell(rules_.holding() ? guard_note::held : guard_note::released, {});
    }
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

void guard_worker::handle(const to_guard::hold& m) {
  order_ = m.order;
  if (m.deadline > mono_now() + guard_timing{}.longest_hold)
    tell(guard_note::failed, "the daemon's lease exceeds the maximum length and was rejected");
  // A hold that comes before this worker said `ready` was meant for an earlier one.
  if (address_ && ready_said_) {
    perform(rules_.hold(mono_now(), m.deadline, m.epoch));
    show_deadline();
  }
}

void guard_worker::handle(const to_guard::release& m) {
  order_ = m.order;
  perform(rules_.release(mono_now()));
  show_deadline();
}

void guard_worker::handle(const to_guard::ping& m) {
  send(to_daemon::pong{m.nonce});
}

void guard_worker::handle(const to_guard::tickets& m) {
  tickets_ = m;
  page_.tickets.write(encode(to_guard::message{m}));
}

void guard_worker::handle(const to_guard::judge_script& m) {
  send(to_daemon::answer{m.nonce, script_defect(m.path).substr(0, max_script_text)});
}

void guard_worker::perform(const guard_rules::actions& todo) {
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
      // No ticket for this epoch was left with us: the members wait the lease out.
      if (!tickets_.payload.empty() && tickets_.epoch == rules_.epoch())
        send_release_tickets(tickets_);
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

bool guard_worker::add() {
  // The keeper must watch before the address is on: this worker may be stopped right after it put the address
  // on.
  show_deadline();
  pet_keeper(mono_now());
  // An owed removal of this address is void now, unless its script is running already.
  const auto over = std::erase_if(owed_, [this](const removal& owed) {
    return owed.what == config_ && !(script_.running() && script_for_ == config_);
  });
  if (over != 0)
    remember(); // only on a change: a worker killed while it writes leaves its heir without the address
  if (!config_.script.empty()) {
    // One script runs at a time: settle() starts the add when no removal is left.
    add_wanted_ = !(script_.running() && script_.action() == "add" && !script_.cancelled());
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

std::string guard_worker::detail_of(guard_note note) const {
  if (note == guard_note::link_lost && !link_.placed)
    return fmt::format("the interface {} has no address of its own in the network of {}, so it cannot reply "
                       "to clients; restore that address",
                       config_.interface, config_.cidr);
  if (note == guard_note::link_lost)
    return fmt::format("the interface {} is missing, down or without a carrier", config_.interface);
  return note == guard_note::failed ? failure_ : std::string{};
}

void guard_worker::tell(guard_note what, const std::string& detail) {
  send(to_daemon::note{what, rules_.epoch(), detail.substr(0, 250), order_});
}

void guard_worker::send(const to_daemon::message& m) {
  if (daemon_open_) {
    const auto packet = encode(m);
    // A daemon that does not read must not hold the guard up.
    (void)::send(daemon_.get(), packet.data(), packet.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  }
}

} // namespace holdfast::vip
