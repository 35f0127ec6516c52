// The vip actor and its link to a guard whose part this test plays.
#include "actors/vip/guard/script_runner.hpp"
#include "actors/vip/vip_actor.hpp"
#include "net/pass_descriptor.hpp"
#include "tests/unit/test_world.hpp"
#include "util/unique_fd.hpp"

#include <boost/asio/io_context.hpp>
#include <doctest/doctest.h>

#include <array>
#include <cstring>
#include <string>
#include <sys/socket.h>
#include <vector>

using namespace holdfast;
using namespace holdfast::vip;
using namespace std::chrono_literals;

namespace {

std::array<net::unique_fd, 2> channel() {
  std::array<int, 2> ends{};
  REQUIRE(::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends.data()) == 0);
  return {net::unique_fd{ends[0]}, net::unique_fd{ends[1]}};
}

class played_guard {
public:
  played_guard() {
    auto [daemon, keeper] = channel();
    keeper_ = std::move(keeper);
    link = std::make_shared<guard_link>(loop.get_executor(), guard_handle{std::move(daemon), 1});
    link->start();
    loop.poll();
  }
  ~played_guard() {
    link->close();
    loop.poll();
  }

  void make_worker() {
    auto [daemon, worker] = channel();
    worker_ = std::move(worker);
    std::array<char, 1 + sizeof(pid_t)> text{'W', ++pid_};
    REQUIRE(net::send_descriptor(keeper_.get(), std::as_bytes(std::span(text)), daemon.get(), MSG_NOSIGNAL) >
            0);
  }
  void say(const to_daemon::message& m) {
    const auto packet = encode(m);
    REQUIRE(::send(worker_.get(), packet.data(), packet.size(), MSG_NOSIGNAL) > 0);
    loop.poll();
  }
  void end_worker() { worker_ = net::unique_fd{}; }
  /// The messages of one kind that the worker got since the last call. It drops all others.
  template <class Kind>
  std::vector<Kind> got() {
    std::array<char, max_guard_packet> packet{};
    std::vector<Kind> out;
    ssize_t size = 0;
    while ((size = ::recv(worker_.get(), packet.data(), packet.size(), 0)) > 0) {
      const auto said = decode_to_guard(std::span{packet}.first(static_cast<std::size_t>(size)));
      REQUIRE(said);
      if (const auto* wanted = std::get_if<Kind>(&*said))
        out.push_back(*wanted);
    }
    return out;
  }
  /// The nonce of the question that was asked last.
  std::uint64_t question() {
    const auto asked = got<to_guard::judge_script>();
    return asked.empty() ? 0 : asked.back().nonce;
  }

  boost::asio::io_context loop;
  std::shared_ptr<guard_link> link;

private:
  net::unique_fd keeper_;
  net::unique_fd worker_;
  char pid_ = 1;
};

msg::lease_state lease_for(std::chrono::microseconds span, bool active = true) {
  msg::lease_state out;
  out.active = active;
  out.epoch = 7;
  out.until_us = mono_now() / 1000 + span.count();
  return out;
}

} // namespace

TEST_CASE("whoever asks about a script gets the answer to his own question") {
  played_guard guard;
  guard.make_worker();
  guard.loop.poll();
  runtime::test_world world;
  runtime::actor_directory directory;
  vip_config config{guard.loop.get_executor(), guard.link, {}, {}, {}, [] {}};
  const auto vip = world.system().spawn<vip_impl>(directory.open("vip", "node"), config);
  guard.say(to_daemon::ready{});
  world.settle();
  const auto ask = [&](const std::string& path) {
    auto place = world.begin<std::string>(vip, msg::script_atom::value, path);
    world.settle();
    return place;
  };

  const auto endless = ask("/" + std::string(5000, 'x'));
  REQUIRE(*endless);
  CHECK((*endless)->find("longer than 4096 bytes") != std::string::npos);

  const auto first = ask("/first");
  const auto of_first = guard.question();
  CHECK_FALSE(*first);
  world.advance(800ms); // it does not answer: whoever waits is told
  REQUIRE(*first);
  CHECK((*first)->find("is not running") != std::string::npos);

  const auto second = ask("/second");
  const auto of_second = guard.question();
  guard.say(to_daemon::answer{of_first, "is bad"});
  world.settle();
  CHECK_FALSE(*second);
  guard.say(to_daemon::answer{of_second, ""});
  world.settle();
  REQUIRE(*second);
  CHECK((*second)->empty());

  // Nobody is known to have an address that no guard can ask about.
  auto owner =
      world.begin<std::string>(vip, msg::owner_atom::value, std::string("10.0.0.9/24"), std::string("eth0"));
  world.settle();
  CHECK_FALSE(*owner);
  world.advance(800ms);
  REQUIRE(*owner);
  CHECK((*owner)->empty());
  caf::anon_send_exit(vip, caf::exit_reason::kill);
  world.settle();
}

TEST_CASE("VIP-03 a hold that was meant for a dead worker does not reach its heir") {
  played_guard guard;
  guard.make_worker();
  guard.loop.poll();
  runtime::test_world world;
  runtime::actor_directory directory;
  vip_config config{guard.loop.get_executor(), guard.link, {}, {}, {}, [] {}};
  const auto vip = world.system().spawn<vip_impl>(directory.open("vip", "node"), config);
  world.settle();
  guard.say(to_daemon::ready{});
  msg::vip_setup setup;
  setup.managed = true;
  setup.cidr = "192.0.2.9/24";
  setup.interface = "eth0";
  caf::anon_send(vip, msg::setup_atom::value, std::make_shared<const msg::vip_setup>(setup));
  caf::anon_send(vip, msg::lease_atom::value, lease_for(50s));
  world.settle();
  REQUIRE(guard.got<to_guard::hold>().size() == 1);

  // An extension waits in the actor's mailbox while the link finds the worker replaced.
  caf::anon_send(vip, msg::lease_atom::value, lease_for(55s));
  guard.end_worker();
  guard.loop.poll();
  guard.make_worker();
  guard.loop.poll();
  world.settle();
  CHECK(guard.got<to_guard::hold>().empty());

  // So the heir's `ready` is still true when it is read, and may answer the release of a hand-over.
  caf::anon_send(vip, msg::lease_atom::value, lease_for(55s, false));
  const auto off = world.begin<bool>(vip, msg::release_atom::value, false);
  world.settle();
  CHECK_FALSE(*off);
  guard.say(to_daemon::ready{});
  world.settle();
  CHECK(*off == true);

  caf::anon_send(vip, msg::lease_atom::value, lease_for(55s));
  world.settle();
  CHECK(guard.got<to_guard::hold>().size() == 1);
  caf::anon_send_exit(vip, caf::exit_reason::kill);
  world.settle();
}
