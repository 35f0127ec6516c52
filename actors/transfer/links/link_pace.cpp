#include "actors/transfer/links/link_pace.hpp"

#include "actors/runtime/clock.hpp"

#include <boost/asio/ip/address.hpp>

#include <algorithm>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;
using steady = runtime::clock;

namespace {

constexpr auto calm_interval = std::chrono::seconds(1);
constexpr auto way_in_use = std::chrono::seconds(2);
constexpr auto probe_lost = std::chrono::seconds(2);

std::uint64_t stamp_of(steady::time_point at) {
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(at.time_since_epoch()).count());
}

} // namespace

std::size_t link_pace::took(const std::string& member, std::uint64_t bytes) {
  // Members on one host have no network between them: late answers tell of a busy processor, and would slow copies
  // down for nothing.
  boost::system::error_code no_address;
  const auto own = boost::asio::ip::make_address(facts_.setup->own_ip, no_address);
  if (!no_address && own.is_loopback())
    return network_window::no_limit;
  auto& way = ways_[member];
  way.moved += bytes;
  way.used = steady::now();
  if (!std::exchange(watching_, true)) {
    auto work = [this]() -> awaitable<void> { co_await watch(); };
    begin("measure a link", std::move(work));
  }
  return way.window.room();
}

void link_pace::probe(const std::string& member, way_state& to, instant now) {
  if (to.asked && now - *to.asked < probe_lost) {
    to.window.measured(now - *to.asked); // it takes that long at least
    return;
  }
  to.asked = now;
  links_.send(frames::probe{stamp_of(now)}, member);
}

void link_pace::take(const std::string& member, const frames::echo& answer) {
  const auto at = ways_.find(member);
  if (at == ways_.end() || !at->second.asked || stamp_of(*at->second.asked) != answer.stamp_us)
    return;
  at->second.window.measured(steady::now() - *at->second.asked);
  at->second.asked.reset();
}

void link_pace::look() {
  const auto now = steady::now();
  if (watching_ || now - looked_ < calm_interval)
    return;
  looked_ = now;
  for (const auto& member : facts_.setup->members) {
    if (member.raft_id == facts_.setup->self || !member.linked)
      continue;
    auto& way = ways_[member.raft_id];
    way.window.look(0);
    probe(member.raft_id, way, now);
  }
}

/// Runs while anything is copied.
awaitable<void> link_pace::watch() {
  runtime::timer timer(config_.executor);
  for (bool used = true; used && !facts_.closed;) {
    timer.expires_after(network_window::interval);
    co_await timer.async_wait(boost::asio::use_awaitable);
    const auto now = steady::now();
    used = false;
    for (auto& [member, way] : ways_) {
      if (now - way.used > way_in_use)
        continue;
      used = true;
      way.window.look(std::exchange(way.moved, 0));
      probe(member, way, now);
    }
  }
  watching_ = false;
}

} // namespace holdfast::transfer
