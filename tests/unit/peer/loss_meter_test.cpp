#include "actors/peer/loss_meter.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace std::chrono_literals;

namespace {

struct metered_link {
  void run(int seconds, std::uint32_t sent, std::int32_t lost) {
    for (int second = 0; second < seconds; ++second)
      meter.add({200, sent, static_cast<std::uint32_t>(lost), sent - static_cast<std::uint32_t>(lost)},
                now += 1s);
  }

  peer::loss_meter meter;
  std::chrono::steady_clock::time_point now{1h};
};

} // namespace

TEST_CASE_FIXTURE(metered_link, "lasting loss makes a link lossy until it has left the window") {
  run(20, 20, 5);
  CHECK(meter.percent() == 25);
  CHECK(meter.is_lossy());
  run(11, 20, 0);
  CHECK(meter.percent() == 0);
  CHECK_FALSE(meter.is_lossy());
}

TEST_CASE_FIXTURE(metered_link, "neither an interruption nor needless retransmissions make a link lossy") {
  run(10, 20, 0);
  run(6, 20, 20);
  CHECK_FALSE(meter.is_lossy());
  run(20, 20, 0);
  for (int round = 0; round < 5; ++round) {
    run(1, 20, 4);
    run(1, 20, -4);
  }
  CHECK_FALSE(meter.is_lossy());
}

TEST_CASE_FIXTURE(metered_link, "a quiet link is judged over a longer time") {
  for (int round = 0; round < 6; ++round) {
    run(1, 2, 1);
    run(4, 2, 0);
  }
  CHECK(meter.is_lossy());
}

TEST_CASE_FIXTURE(metered_link, "the loss of a burst that fills the link's queue does not count") {
  for (int second = 0; second < 10; ++second)
    meter.add({300'000, 50, 10, 40, 70'000, 299'000}, now += 1s);
  CHECK_FALSE(meter.is_lossy());
  for (int second = 0; second < 10; ++second)
    meter.add({1000, 50, 10, 40, 70'000, 0}, now += 1s);
  CHECK(meter.is_lossy());
}
