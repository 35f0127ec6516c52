// What the tests of the guard's real processes share. They run in a network namespace of their own with the
// interface v0, which main() in guard_process_test.cpp makes.
#pragma once

#include "actors/vip/guard/guard_keeper.hpp"
#include "actors/vip/guard/guard_protocol.hpp"
#include "actors/vip/guard/netlink.hpp"
#include "actors/vip/guard/script_runner.hpp"
#include "tests/unit/timing.hpp"
#include "util/unique_fd.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <linux/rtnetlink.h>
#include <map>
#include <optional>
#include <poll.h>
#include <stdexcept>
#include <string>
#include <sys/socket.h>
#include <sys/wait.h>
#include <vector>

namespace holdfast::vip::test {

inline constexpr mono_ns ms = 1'000'000;
inline const char* const vip_text = "10.99.0.9/24";

inline void shell(const std::string& command) {
  if (std::system(command.c_str()) != 0)
    throw std::runtime_error{"failed: " + command};
}

/// A lease that does not lapse during a test. The guard accepts at most 60 s.
inline constexpr mono_ns long_lease = 59'000 * ms;

/// `target` is what an idle machine should need at most. A longer wait is reported as a figure.
template <class Condition>
mono_ns until(Condition holds, mono_ns target, const char* what) {
  const mono_ns began = mono_now();
  while (!holds()) {
    REQUIRE_MESSAGE(std::chrono::nanoseconds{mono_now() - began} < timing::deadline, std::string{what});
    ::poll(nullptr, 0, 1);
  }
  const mono_ns took = mono_now() - began;
  if (took > target)
    timing::figure(std::string{"guard: wait for "} + what, std::chrono::nanoseconds{took},
                   std::chrono::nanoseconds{target});
  return took;
}

inline bool standing() {
  netlink kernel;
  const auto found = kernel.find_address(*parse_cidr(vip_text));
  REQUIRE(found);
  return !found->empty();
}

/// The other half of until: for that long it must not come to hold.
template <class Condition>
void never(Condition holds, mono_ns limit, const char* what) {
  for (const mono_ns began = mono_now(); mono_now() - began < limit;) {
    REQUIRE_MESSAGE(!holds(), std::string{what});
    ::poll(nullptr, 0, 5);
  }
}

/// Tells a removal by a process from the end of the address's lifetime, which would hide a guard that does
/// nothing. The kernel's notification carries the requester's port, and 0 for an expiry.
class requested_removal {
public:
  requested_removal() : socket_(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE)) {
    sockaddr_nl at{};
    at.nl_family = AF_NETLINK;
    at.nl_groups = RTMGRP_IPV4_IFADDR;
    REQUIRE(::bind(socket_.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0);
  }
  mono_ns wait(mono_ns target, const char* what) {
    return until([this] { return seen() && !standing(); }, target, what);
  }

private:
  bool seen() {
    nlmsghdr head{};
    while (::recv(socket_.get(), &head, sizeof head, MSG_DONTWAIT) > 0)
      seen_ = seen_ || (head.nlmsg_type == RTM_DELADDR && head.nlmsg_pid != 0);
    return seen_;
  }

  net::unique_fd socket_;
  bool seen_ = false;
};

inline void say(const guard_handle::worker& to, const to_guard::message& m) {
  const auto packet = encode(m);
  (void)::send(to.channel.get(), packet.data(), packet.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
}

/// What a worker is told and says: this test is its daemon.
struct guard_voice {
  guard_handle::worker worker;
  std::vector<guard_note> notes;             ///< of the present worker
  std::vector<std::uint64_t> released_after; ///< the order that each `released` named
  bool ready = false;
  std::uint64_t answered = 0;                   ///< the last ping
  std::map<std::uint64_t, std::string> answers; ///< to questions, by nonce

  void tell(const to_guard::message& m) { say(worker, m); }
  void listen() {
    std::array<char, max_guard_packet> packet{};
    ssize_t got = 0;
    while ((got = ::recv(worker.channel.get(), packet.data(), packet.size(), MSG_DONTWAIT)) > 0) {
      const auto said = decode_to_daemon(std::span{packet}.first(static_cast<std::size_t>(got)));
      if (!said)
        continue;
      if (const auto* note = std::get_if<to_daemon::note>(&*said)) {
        notes.push_back(note->what);
        if (note->what == guard_note::released)
          released_after.push_back(note->order);
      }
      if (const auto* pong = std::get_if<to_daemon::pong>(&*said))
        answered = pong->nonce;
      if (const auto* answer = std::get_if<to_daemon::answer>(&*said))
        answers[answer->nonce] = answer->text;
      ready = ready || std::holds_alternative<to_daemon::ready>(*said);
    }
  }
  bool heard(guard_note what) {
    listen();
    return std::find(notes.begin(), notes.end(), what) != notes.end();
  }
  bool is_ready() {
    listen();
    return ready;
  }
};

/// A guard with its keeper.
struct guarded : guard_voice {
  std::optional<guard_handle> guard{start_guard()};
  pid_t keeper = guard->keeper();

  guarded() { next_worker(); }
  ~guarded() {
    die();
    until([&] { return ended(); }, 15'000 * ms, "the keeper to end");
  }
  void next_worker() {
    bool gone = false;
    notes.clear();
    ready = false;
    std::optional<guard_handle::worker> made;
    until([&] { return (made = guard->next_worker(gone)).has_value(); }, 3000 * ms, "a worker");
    worker = std::move(*made);
  }
  /// As the kernel shows a killed daemon to its guard.
  void die() {
    guard.reset();
    worker.channel = net::unique_fd{};
  }
  bool ended() {
    if (keeper > 0 && ::waitpid(keeper, nullptr, WNOHANG) == keeper)
      keeper = -1;
    return keeper < 0;
  }
};

} // namespace holdfast::vip::test
