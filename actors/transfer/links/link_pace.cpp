#include "actors/transfer/links/link_pace.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/transfer/links/pull_plan.hpp"

#include <boost/asio/ip/address.hpp>

#include <algorithm>
#include <utility>

namespace holdfast::transfer {

using boost::asio::awaitable;
using steady = runtime::clock;

namespace {

constexpr auto calm_interval = std::chrono::seconds(1);
constexpr auto way_in_use = std::chrono::seconds(2);
constexpr auto busy_probe_interval = std::chrono::milliseconds(50);
constexpr auto long_link = std::chrono::milliseconds(10);
constexpr auto link_drains_within = std::chrono::milliseconds(500);
constexpr auto measure_again_after = std::chrono::seconds(30);
constexpr std::size_t most_copies_at_once = 16; ///< as many connections as the client keeps

std::uint64_t stamp_of(steady::time_point at) {
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(at.time_since_epoch()).count());
}

raft::instant window_time(steady::time_point at) {
  return {static_cast<std::int64_t>(stamp_of(at))};
}

} // namespace

std::size_t link_pace::took(const std::string& member, std::uint64_t bytes,
                            std::chrono::microseconds round_trip) {
  // Members on one host have no network between them: late answers tell of a busy processor, and would slow copies
  // down for nothing.
  boost::system::error_code no_address;
  const auto own = boost::asio::ip::make_address(facts_.setup->own_ip, no_address);
  if (!no_address && own.is_loopback())
    return 0;
  auto& way = ways_[member];
  way.used = steady::now();
  way.window.delivered(bytes, round_trip, window_time(way.used));
  if (!std::exchange(watching_, true)) {
    auto work = [this]() -> awaitable<void> { co_await watch(); };
    begin("measure a link", std::move(work));
  }
  // All members copy an upload over the sender's one link, where the smallest window of each takes 130 ms at 1 Mbit/s.
  return way.window.bytes() - raft::bulk_window::least / 2;
}

std::size_t link_pace::copies_at_once() const {
  std::size_t out = pull_plan::at_once;
  for (const auto& [member, way] : ways_)
    if (way.window.round_trip() >= long_link)
      out = std::clamp<std::size_t>(way.window.bytes() / (2 * bounds.first), out, most_copies_at_once);
  return out;
}

awaitable<std::uint64_t> link_pace::may_send(std::string member, std::uint64_t wanted) {
  for (;;) {
    const auto& members = facts_.setup->members;
    const auto receiver = std::ranges::find(members, member, &msg::file_member::raft_id);
    if (facts_.closed || receiver == members.end() || !receiver->linked)
      co_return wanted; // no echo would come
    auto& window = ways_[member].sending;
    const instant now = std::chrono::floor<std::chrono::microseconds>(steady::now());
    const bool idle = now - sent_ >= link_drains_within;
    if (!idle && window.late_for() > measure_again_after) {
      paused_until_ = sent_ + link_drains_within;
      for (auto& [name, one] : ways_)
        one.sending = {};
    }
    if (const auto bytes = now < paused_until_ ? 0 : window.grant(wanted, idle, now); bytes > 0) {
      sent_ = now;
      links_.send(frames::probe{stamp_of(now)}, member);
      co_return bytes;
    }
    co_await confirmations_.changed(confirmations_.version(), now + send_window::tolerated_queue);
  }
}

void link_pace::take(const std::string& member, const frames::echo& answer) {
  const auto now = steady::now();
  if (answer.stamp_us > stamp_of(now))
    return;
  auto& way = ways_[member];
  if (way.sending.confirm(instant(std::chrono::microseconds(answer.stamp_us)), now))
    return confirmations_.set(true);
  way.window.probed(std::chrono::microseconds(stamp_of(now) - answer.stamp_us), now - way.used > way_in_use,
                    window_time(now));
  facts_.round_trips[member] = way.window.round_trip();
}

void link_pace::look() {
  const auto now = steady::now();
  if (watching_ || now - looked_ < calm_interval)
    return;
  looked_ = now;
  for (const auto& member : facts_.setup->members) {
    if (!member.linked)
      ways_.erase(member.raft_id); // it may return by another route
    if (member.raft_id == facts_.setup->self || !member.linked)
      continue;
    links_.send(frames::probe{stamp_of(now)}, member.raft_id);
  }
}

/// Runs while anything is copied.
awaitable<void> link_pace::watch() {
  runtime::timer timer(config_.executor);
  for (bool used = true; used && !facts_.closed;) {
    timer.expires_after(busy_probe_interval);
    co_await timer.async_wait(boost::asio::use_awaitable);
    const auto now = steady::now();
    used = false;
    for (auto& [member, way] : ways_) {
      if (now - way.used > way_in_use)
        continue;
      used = true;
      links_.send(frames::probe{stamp_of(now)}, member);
    }
  }
  watching_ = false;
}

} // namespace holdfast::transfer
