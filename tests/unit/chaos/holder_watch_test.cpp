// The process that looks for the virtual address, on real network namespaces. Needs root.
#define DOCTEST_CONFIG_IMPLEMENT
#include "tests/unit/timing.hpp"
#include "tools/chaos/cluster/holder_watch.hpp"
#include "util/unique_fd.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <fcntl.h>
#include <iostream>
#include <sched.h>
#include <thread>

using namespace holdfast::chaos;
using namespace std::chrono_literals;

namespace {

void shell(const std::string& command) {
  REQUIRE(std::system(command.c_str()) == 0);
}

/// The network namespace that this thread enters with it.
holdfast::net::unique_fd enter_another() {
  REQUIRE(::unshare(CLONE_NEWNET) == 0);
  shell("ip link add c0 type veth peer name c1 && ip link set c0 up && ip addr add 10.99.1.1/24 dev c0");
  return holdfast::net::unique_fd(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
}

void until(const holder_watch& watch, const std::vector<unsigned>& wanted) {
  const auto end = std::chrono::steady_clock::now() + holdfast::timing::deadline;
  while (watch.samples().empty() || watch.samples().back().holders != wanted) {
    if (std::chrono::steady_clock::now() > end)
      FAIL("the address is not seen on " << wanted.size() << " hosts");
    std::this_thread::sleep_for(1ms);
  }
}

} // namespace

TEST_CASE("it sees who has the address, and goes on looking while this thread is held up") {
  const holder_watch watch("10.99.1.200");
  const auto first = enter_another();
  const auto second = enter_another();
  watch.add(1, first.get());
  watch.add(2, second.get());
  shell("ip addr add 10.99.1.200/32 dev c0");
  until(watch, {2});
  REQUIRE(::setns(first.get(), CLONE_NEWNET) == 0);
  shell("ip addr add 10.99.1.200/32 dev c0");
  until(watch, {1, 2});

  const auto wanted = watch.samples().size() + 50;
  const auto end = std::chrono::steady_clock::now() + holdfast::timing::deadline;
  while (watch.samples().size() < wanted) {
    REQUIRE(std::chrono::steady_clock::now() < end);
    std::this_thread::sleep_for(500ms); // any fault that is waited for
  }
  shell("ip addr del 10.99.1.200/32 dev c0");
  until(watch, {2});
  const auto samples = watch.samples();
  holdfast::timing::figure("longest gap between samples of the address",
                           std::chrono::nanoseconds{longest_unwatched(samples)}, 100ms);
}

int main(int argc, char** argv) {
  if (::geteuid() != 0 || ::unshare(CLONE_NEWNET) != 0) {
    std::cerr << "needs root for network namespaces of its own\n";
    return 77;
  }
  doctest::Context context{argc, argv};
  return context.run();
}
