#include "actors/transfer/links/send_window.hpp"

#include <doctest/doctest.h>

using namespace std::chrono_literals;
using holdfast::transfer::send_window;

namespace {

struct sending_result {
  double used = 0; ///< share of the link's rate
  send_window::duration longest_queue{};
};

/// Two receivers behind one link with a single queue, for ten seconds.
sending_result send_over(double mbit, send_window::duration round_trip) {
  const send_window::instant start(1h);
  std::array<send_window, 2> windows;
  std::deque<std::tuple<send_window::instant, std::size_t, send_window::instant>> echoes;
  sending_result out;
  auto free_at = start;
  for (auto now = start; now < start + 10s; now += 100us) {
    for (; !echoes.empty() && std::get<0>(echoes.front()) <= now; echoes.pop_front())
      windows.at(std::get<1>(echoes.front())).confirm(std::get<2>(echoes.front()), now);
    for (std::size_t to = 0; to < windows.size(); ++to) {
      const auto bytes = static_cast<double>(windows.at(to).grant(256U << 10U, false, now));
      if (bytes == 0)
        continue;
      free_at = std::max(free_at, now);
      echoes.emplace_back(free_at + round_trip, to, now);
      free_at += std::chrono::nanoseconds(static_cast<std::int64_t>(bytes * 8000 / mbit));
      out.used += bytes * 8 / (mbit * 1e7);
      out.longest_queue = std::max(out.longest_queue, free_at - now);
    }
  }
  return out;
}

} // namespace

TEST_CASE("send windows fill a link, and keep its queue shorter than a lease") {
  for (const double mbit : {1.0, 10.0, 1000.0}) {
    for (const auto round_trip : {1ms, 20ms, 80ms}) {
      CAPTURE(mbit);
      CAPTURE(round_trip.count());
      const auto result = send_over(mbit, round_trip);
      CHECK(result.used > 0.8);
      CHECK(result.longest_queue / 1ms < 250);
    }
  }
}

TEST_CASE("a lost probe holds the window only for a moment") {
  send_window window;
  const send_window::instant start(1h);
  while (window.grant(send_window::least, true, start) > 0) {
  }
  CHECK(window.grant(1000, false, start + 500ms) == 0);
  CHECK(window.grant(1000, false, start + 2s) == 1000);
}

TEST_CASE("only late echoes count as lateness, and not the time without use") {
  send_window window;
  auto now = send_window::instant(1h);
  const auto exchange = [&](send_window::duration round_trip) {
    const auto sent = now;
    REQUIRE(window.grant(100, false, sent) == 100);
    REQUIRE(window.confirm(sent, now += round_trip));
  };
  CHECK(window.late_for() == 0s);
  exchange(1ms);
  now += 1h;
  exchange(200ms);
  exchange(200ms);
  CHECK(window.late_for() == 400ms);
  exchange(1ms);
  CHECK(window.late_for() == 0s);
}

TEST_CASE("only a long link keeps its window over a pause") {
  const auto granted_after = [](send_window::duration round_trip, send_window::duration pause) {
    send_window window;
    auto now = send_window::instant(1h);
    for (int round = 0; round < 8; ++round, now += round_trip) {
      while (window.grant(1U << 20U, false, now) > 0) {
      }
      window.confirm(now, now + round_trip);
    }
    return window.grant(1U << 20U, true, now + pause);
  };
  CHECK(granted_after(80ms, 5s) > send_window::least);
  CHECK(granted_after(80ms, 11s) < send_window::least);
  CHECK(granted_after(1ms, 5s) < send_window::least);
}
