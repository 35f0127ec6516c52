// Members with certificates of a root of their own, and what they hear from each other.
#pragma once

#include "net/peer/peer_link.hpp"
#include "net/peer/peer_state.hpp"
#include "net_fixture.hpp"
#include "tests/unit/timing.hpp"

#include <openssl/ssl.h>

#include <algorithm>

namespace holdfast::net::test {

using std::chrono::system_clock;

struct failed_dial {
  link_purpose purpose;
  dial_trouble trouble;
  std::string message;
  std::optional<hello_verdict> refusal{};
};

/// Writes down what it hears.
struct recorder final : peer_observer {
  std::vector<peer_link_ptr> up;
  std::vector<std::string> frames;
  std::vector<std::string> down;
  std::vector<failed_dial> failed;
  std::function<void(peer_link&, const peer_frame&)> on_each_frame;
  std::size_t bytes = 0;

  void on_link_up(const peer_link_ptr& link) override { up.push_back(link); }
  void on_frame(peer_link& link, const peer_frame& frame) override {
    bytes += frame.body.size();
    if (frame.body.size() < 100)
      frames.push_back(std::to_string(frame.type) + "/" + std::to_string(frame.flags) + " " +
                       std::string(frame.body));
    if (on_each_frame)
      on_each_frame(link, frame);
  }
  void on_link_down(peer_link&, std::string_view reason) override { down.emplace_back(reason); }
  void on_dial_failed(const std::string&, link_purpose purpose, dial_trouble trouble,
                      const std::string& message) override {
    failed.push_back({purpose, trouble, message});
  }
  void on_hello_refused(const std::string& peer, link_purpose purpose, hello_verdict verdict,
                        const std::string& message) override {
    peer_observer::on_hello_refused(peer, purpose, verdict, message);
    failed.back().refusal = verdict;
  }
};

inline const credential& root_one() {
  static const credential root = make_root("c1", system_clock::now());
  return root;
}
inline const credential& root_two() {
  static const credential root = make_root("c1", system_clock::now());
  return root;
}

inline peer_credentials credentials_of(const std::string& id, const std::string& ip,
                                       const credential& signer = root_one(),
                                       std::vector<certificate> roots = {root_one().cert},
                                       system_clock::time_point when = system_clock::now()) {
  return {make_node_certificate(signer, id, ip, when), std::move(roots), nullptr};
}

inline peer_settings settings_of(const std::string& id, const std::string& ip) {
  peer_settings settings;
  settings.cluster_id = "c1";
  settings.node_id = id;
  settings.own = {ip, 0};
  settings.limits.backoff_first = 10ms;
  settings.limits.backoff_max = 40ms;
  settings.limits.handshake_time = timing::deadline;
  return settings;
}

struct member {
  member(asio::io_context& io, const std::string& id, const std::string& ip)
      : member(io, settings_of(id, ip), credentials_of(id, ip)) {}
  member(asio::io_context& io, const peer_settings& settings, peer_credentials credentials)
      : net(std::make_unique<peer_network>(io.get_executor(), settings, std::move(credentials), seen)) {}
  recorder seen;
  std::unique_ptr<peer_network> net;
};

/// Two members with node ids a (listens on 127.0.0.2) and b (dials from 127.0.0.3).
struct pair_fixture {
  asio::io_context io{1};
  member a{io, "a", "127.0.0.2"};
  member b{io, "b", "127.0.0.3"};
  net_address at = a.net->listen();
  ~pair_fixture() {
    a.net.reset();
    b.net.reset();
    io.restart();
    io.run_for(20ms);
  }
};

/// Dials a with the given node and returns the first failure.
inline failed_dial refused_with(peer_credentials credentials, const std::string& id = "b",
                                const std::string& ip = "127.0.0.3", const std::string& cluster = "c1",
                                const std::string& receiver = "a", std::uint16_t protocol = 1,
                                peer_stats* listener = nullptr) {
  pair_fixture fixture;
  auto settings = settings_of(id, ip);
  settings.cluster_id = cluster;
  settings.protocol = protocol;
  settings.oldest_protocol = protocol;
  member caller(fixture.io, settings, std::move(credentials));
  const auto dialler = caller.net->dial(receiver, fixture.at, link_purpose::raft);
  until(fixture.io, [&] {
    const auto stats = fixture.a.net->stats();
    return !caller.seen.failed.empty() && stats.handshakes_refused + stats.hellos_refused > 0;
  });
  CHECK(caller.seen.up.empty());
  CHECK(fixture.a.seen.up.empty());
  if (listener != nullptr)
    *listener = fixture.a.net->stats();
  return caller.seen.failed.front();
}

inline bool has(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

} // namespace holdfast::net::test
