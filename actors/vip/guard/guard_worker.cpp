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
    monitor_ = std::make_unique<netlink_monitor>();
    packets_ = std::make_unique<packet_socket>();
    if (const int refused = netlink_->try_permission(); refused != 0)
      missing = fmt::format("CAP_NET_ADMIN: {}", std::strerror(refused));
  } catch (const std::system_error& error) {
    missing = error.what();
  }
  return missing;
}

std::unique_ptr<kernel_watch> guard_worker::make_watch() {
  try {
    return std::make_unique<kernel_watch>();
  } catch (const std::system_error& error) {
    missing_ = error.what();
    return nullptr;
  }
}

address_guard& guard_worker::add_guard() {
  auto& guard = guards_.emplace_back(*this, page_.address(guards_.size()));
  if (guards_.size() > page_.used)
    page_.used = guards_.size();
  return guard;
}

int guard_worker::run() {
  missing_ = open_sockets();
  while (guards_.size() < page_.used)
    add_guard().take_over();
  if (const auto m = page_.tickets.read(); m && std::holds_alternative<to_guard::tickets>(*m))
    tickets_ = std::get<to_guard::tickets>(*m);
  show_deadline();
  for (auto& guard : guards_)
    guard.poll(false);
  while (!std::ranges::all_of(guards_, &address_guard::done))
    wait();
  // Without a ticket the members wait for the lease to expire.
  if (!removal_abandoned_ && !tickets_.payload.empty() && released_epoch_ == tickets_.epoch)
    send_release_tickets(tickets_);
  return 0;
}

void guard_worker::wait() {
  std::vector<pollfd> fds{{daemon_open_ ? daemon_.get() : -1, POLLIN, 0},
                          {monitor_ ? monitor_->fd() : -1, POLLIN, 0},
                          {packets_ ? packets_->fd() : -1, POLLIN, 0},
                          {search_ ? search_->fd() : -1, POLLIN, 0}};
  const auto first_watch = fds.size();
  const auto polled = guards_.size();
  for (const auto& guard : guards_)
    fds.push_back({guard.watch_fd(), POLLIN, 0});
  for (const auto& guard : guards_)
    fds.push_back({guard.script_fd(), POLLIN, 0});
  const int sleep_ms = poll_timeout(mono_now());
  ::poll(fds.data(), fds.size(), sleep_ms);
  pauses_.observe(mono_now(), sleep_ms * mono_ms);
  // The deadline first: after a pause of this process nothing that waited in a queue may extend it.
  for (auto& guard : guards_)
    guard.tick();
  show_deadline();
  if (fds[0].revents != 0)
    receive();
  if (fds[1].revents != 0)
    monitor_->drain([this](const netlink_event& event) {
      for (auto& guard : guards_)
        guard.on_netlink(event);
    });
  if (fds[2].revents != 0)
    packets_->drain([this](int link, std::span<const std::uint8_t> bytes) {
      for (auto& guard : guards_)
        guard.on_frame(link, bytes);
    });
  if (search_)
    on_search();
  for (std::size_t i = 0; i < polled; ++i)
    guards_[i].poll(fds[first_watch + i].revents != 0);
  if (removal_failed_ && std::ranges::none_of(guards_, &address_guard::removal_fails)) {
    removal_failed_ = false;
    tell(guard_note::remove_recovered, {});
  }
  pet_keeper(mono_now());
}

int guard_worker::poll_timeout(mono_ns now) const {
  mono_ns next = now + 3600'000 * mono_ms;
  for (const auto& guard : guards_)
    next = std::min(next, guard.wake_at(now));
  if (busy())
    next = std::min(next, pet_at_);
  if (search_)
    next = std::min(next, search_->wake_at());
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
  mono_ns earliest = 0;
  for (const auto& guard : guards_) {
    if (guard.rules().holding() && (earliest == 0 || guard.rules().deadline() < earliest))
      earliest = guard.rules().deadline();
  }
  page_.deadline.store(earliest, std::memory_order_release);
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
      for (auto& guard : guards_)
        guard.on_daemon_exit();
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
  std::vector<to_guard::configure> wanted{{m.cidr, m.interface, m.script}};
  for (const auto& extra : m.extra)
    wanted.push_back({extra.cidr, extra.interface, m.script});
  while (guards_.size() < wanted.size())
    add_guard();
  // An address stays with its guard. Otherwise one guard would remove what another has just added.
  std::vector<to_guard::configure> assigned(guards_.size());
  for (std::size_t i = 0; i < guards_.size(); ++i) {
    const auto found =
        std::ranges::find_if(wanted, [&](const auto& one) { return guards_[i].manages(one.cidr); });
    if (found != wanted.end()) {
      assigned[i] = *found;
      wanted.erase(found);
    }
  }
  for (std::size_t i = 0, next = 0; i < guards_.size(); ++i)
    guards_[i].handle(assigned[i].cidr.empty() && next < wanted.size() ? wanted[next++] : assigned[i]);
  // The address that was dropped may be the only one that could not be added.
  if (guards_.size() > 1 && std::ranges::any_of(guards_, &guard_rules::stands, &address_guard::rules))
    report(guards_.front(), guard_note::held, {});
  // The address whose link is lost may have been added or dropped.
  const auto lost = std::ranges::find_if(guards_, &address_guard::lacks_link);
  if (lost != guards_.end() && !link_lost_)
    report(*lost, guard_note::link_lost, lost->detail_of(guard_note::link_lost));
  else if (link_lost_)
    report(guards_.front(), guard_note::link_back, {});
}

void guard_worker::handle(const to_guard::probe& m) {
  guards_.front().handle(m);
}

void guard_worker::handle(const to_guard::hold& m) {
  order_ = m.order;
  if (m.deadline > mono_now() + guard_timing{}.longest_hold)
    tell(guard_note::failed, "the daemon's lease exceeds the maximum length and was rejected");
  // A hold that comes before this worker said `ready` was meant for an earlier one.
  if (ready_said_) {
    for (auto& guard : guards_)
      guard.hold(m);
    show_deadline();
  }
}

void guard_worker::handle(const to_guard::release& m) {
  order_ = m.order;
  for (auto& guard : guards_)
    guard.release();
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

void guard_worker::handle(const to_guard::find_owner& m) {
  const auto address = parse_cidr(m.cidr);
  const auto link = netlink_ && address && valid_interface_name(m.interface)
                        ? netlink_->find_link(m.interface)
                        : std::nullopt;
  if (!link || link->index == 0)
    return send(to_daemon::answer{m.nonce, {}}); // a missing link is reported by other means
  if (search_) // one search at a time: the earlier question goes without an answer
    send(to_daemon::answer{search_for_, {}});
  search_for_ = m.nonce;
  try {
    search_.emplace(mono_now(), *address, *link, netlink_->list_macs());
  } catch (const std::system_error&) {
    search_.reset();
    send(to_daemon::answer{m.nonce, {}});
  }
}

void guard_worker::on_search() {
  if (search_->poll(mono_now())) {
    const auto owner = search_->owner();
    search_.reset();
    send(to_daemon::answer{search_for_, owner ? to_text(*owner) : std::string{}});
  }
}

void guard_worker::listen_for_claims() {
  std::vector<packet_socket::subject> subjects;
  for (const auto& guard : guards_) {
    if (guard.address() && guard.link_index() != 0)
      subjects.push_back({guard.link_index(), *guard.address()});
  }
  if (packets_)
    (void)packets_->hear(subjects);
}

void guard_worker::report_ready() {
  // The daemon takes it as proof that all addresses are off.
  if (!busy() && !std::exchange(ready_said_, true))
    send(to_daemon::ready{missing_});
}

void guard_worker::report(const address_guard& from, guard_note what, const std::string& detail) {
  using enum guard_note;
  const auto other_is_on = [&from](const address_guard& one) { return &one != &from && one.busy(); };
  const auto is_missing = [](const address_guard& one) { return one.address() && !one.rules().stands(); };
  if ((what == released || what == lapsed) && std::ranges::any_of(guards_, other_is_on))
    return;
  if ((what == held || what == restored) && std::ranges::any_of(guards_, is_missing))
    return;
  if (what == link_back && std::ranges::any_of(guards_, &address_guard::lacks_link))
    return;
  if (what == link_lost || what == link_back)
    link_lost_ = what == link_lost;
  removal_failed_ = removal_failed_ || what == remove_failed;
  const bool paused = what == lapsed && pauses_.explains(from.rules().deadline());
  tell(what, paused ? std::string(lapsed_in_pause) : detail);
}

void guard_worker::tell(guard_note what, const std::string& detail) {
  std::uint64_t epoch = 0;
  for (const auto& guard : guards_)
    epoch = std::max(epoch, guard.rules().epoch());
  send(to_daemon::note{what, epoch, detail.substr(0, 250), order_});
}

void guard_worker::send(const to_daemon::message& m) {
  if (daemon_open_) {
    const auto packet = encode(m);
    // A daemon that does not read must not hold the guard up.
    (void)::send(daemon_.get(), packet.data(), packet.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  }
}

} // namespace holdfast::vip
