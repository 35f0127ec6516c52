#include "../runtime/loop_fixture.hpp"
#include "actors/peer/links_actor.hpp"
#include "actors/runtime/spawn_function.hpp"
#include "tests/unit/timing.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <doctest/doctest.h>
#include <raft/codec.hpp>

#include <atomic>
#include <functional>
#include <future>
#include <mutex>

using namespace holdfast;
using namespace std::chrono_literals;

namespace {

constexpr const char* cluster_text = "aaaaaaaa-2222-4333-8444-555555555555";
constexpr const char* first_id = "11111111-2222-4333-8444-555555555555";
constexpr const char* second_id = "22222222-2222-4333-8444-555555555555";

/// Takes the place of consensus: monitors the faces it is told of and writes everything down.
struct paper_notes {
  std::mutex guard;
  msg::peer_actor face;
  std::uint8_t version = 0;       ///< of raft messages, that may be sent to it
  std::vector<std::string> ended; ///< reasons of the faces that ended
  std::vector<std::string> frames;

  template <class F>
  auto with(F look) {
    const std::lock_guard lock(guard);
    return look(*this);
  }
};

caf::behavior paper_consensus(caf::event_based_actor* self, std::shared_ptr<paper_notes> notes) {
  self->set_down_handler([self, notes](const caf::down_msg& down) {
    notes->with([&](auto& n) {
      n.ended.push_back(self->system().render(down.reason));
      return 0;
    });
  });
  return {
      [self, notes](msg::peer_atom, raft::node_id, const msg::peer_actor& face, std::uint8_t version) {
        if (face)
          self->monitor(caf::actor_cast<caf::actor>(face));
        notes->with([&](auto& n) {
          n.face = face;
          n.version = version;
          return 0;
        });
      },
      [](msg::link_atom, raft::node_id, msg::link_state) {},
      [notes](msg::frame_atom, const msg::frame_ptr& frame) {
        notes->with([&](auto& n) {
          n.frames.push_back(*frame);
          return 0;
        });
      },
  };
}

net::net_address free_address(const std::string& ip) {
  boost::asio::io_context io;
  boost::asio::ip::tcp::acceptor probe(io, {boost::asio::ip::make_address(ip), 0});
  return {ip, probe.local_endpoint().port()};
}

const net::credential& root() {
  static const auto made = net::make_root(cluster_text, std::chrono::system_clock::now());
  return made;
}

struct member {
  member(runtime::loop_fixture& on, const char* name, const std::string& ip)
      : loop(on), id(name), own(free_address(ip)) {
    consensus = loop.host.system().spawn(paper_consensus, notes);
    links = loop.host.system().spawn<peer::links_impl>(
        directory->open("links", "node"),
        peer::links_config{
            loop.io.get_executor(),
            directory,
            caf::actor_cast<msg::consensus_actor>(caf::actor_cast<caf::strong_actor_ptr>(consensus)),
            {},
            {}});
  }
  ~member() {
    stop();
    caf::anon_send_exit(links, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(consensus, caf::exit_reason::user_shutdown);
    notes->with([](auto& n) {
      n.face = nullptr;
      return 0;
    });
  }

  void start() {
    auto settings = std::make_shared<net::peer_settings>();
    settings->cluster_id = cluster_text;
    settings->node_id = id;
    settings->own = own;
    settings->protocol = protocol;
    settings->limits.backoff_first = 10ms;
    settings->limits.backoff_max = 40ms;
    auto setup = std::make_shared<msg::links_setup>();
    setup->settings = settings;
    setup->credentials = std::make_shared<const net::peer_credentials>(net::peer_credentials{
        net::make_node_certificate(root(), id, own.ip, std::chrono::system_clock::now()), {root().cert}});
    CHECK(set_up(setup).empty());
  }
  void stop() {
    INFO(directory->find("links")->row().last_error);
    CHECK(set_up(nullptr) == "");
  }
  std::string set_up(const msg::links_setup_ptr& setup) {
    const auto answer =
        loop.run(loop.host.ask().ask(links, holdfast::timing::deadline, msg::setup_atom::value, setup));
    return answer ? *answer.value : answer.error;
  }
  void knows(const std::vector<const member*>& members, const std::vector<const member*>& gone = {}) {
    auto info = std::make_shared<msg::members_info>();
    for (const auto* one : members)
      info->members.push_back({*raft::parse_node_id(one->id), one->own.text(), true, false});
    for (const auto* one : gone)
      info->gone.push_back(*raft::parse_node_id(one->id));
    info->self = *raft::parse_node_id(id);
    caf::anon_send(links, msg::members_atom::value, msg::members_ptr(info));
  }
  std::vector<msg::link_row> rows() {
    const auto answer =
        loop.run(loop.host.ask().ask(links, holdfast::timing::deadline, msg::status_atom::value));
    return answer ? *answer.value : std::vector<msg::link_row>{};
  }
  bool has_face() {
    return notes->with([](auto& n) { return n.face != nullptr; });
  }

  runtime::loop_fixture& loop;
  std::string id;
  net::net_address own;
  std::uint16_t protocol = net::newest_protocol;
  std::shared_ptr<runtime::actor_directory> directory = std::make_shared<runtime::actor_directory>();
  std::shared_ptr<paper_notes> notes = std::make_shared<paper_notes>();
  caf::actor consensus;
  peer::links_self links;
};

} // namespace

TEST_CASE(
    "whoever monitors the face of a member hears that it is gone, and gets another one when it is back") {
  runtime::loop_fixture loop;
  member a(loop, first_id, "127.0.5.1");
  member b(loop, second_id, "127.0.5.2");
  for (auto* one : {&a, &b}) {
    one->knows({&a, &b});
    one->start();
  }
  REQUIRE(loop.eventually([&] { return a.has_face() && b.has_face(); }));
  b.stop(); // as when its process ends: all its sockets close
  REQUIRE(loop.eventually([&] { return a.notes->with([](auto& n) { return !n.ended.empty(); }); }));
  CHECK(a.notes->with([](auto& n) { return n.ended.front(); }).find("the link was lost") !=
        std::string::npos);
  CHECK(loop.eventually([&] { return !a.has_face(); }));
  b.start();
  CHECK(loop.eventually([&] { return a.has_face() && b.has_face(); }));
}

TEST_CASE("an actor that is watched from another member dies 100 times, also while the link is down: each "
          "end is told once") {
  runtime::loop_fixture loop;
  member a(loop, first_id, "127.0.5.21");
  member b(loop, second_id, "127.0.5.22");
  for (auto* one : {&a, &b}) {
    one->knows({&a, &b});
    one->start();
  }
  const auto ends = std::make_shared<paper_notes>();
  const auto count = [&] { return ends->with([](auto& n) { return n.ended.size(); }); };
  const auto watcher = runtime::spawn_function(
      loop.host.system(), [ends, links = a.links](caf::event_based_actor* self) -> caf::behavior {
        const auto watch = [self, links](msg::actor_life life) {
          caf::anon_send(links, msg::watch_atom::value, msg::watch_order{"links", second_id, "mortal", life},
                         caf::actor_cast<caf::actor>(self));
        };
        watch({0, 1});
        return {[ends, watch](msg::remote_down_atom, const msg::remote_down& down) {
          if (down.how == msg::down_how::ended)
            ends->with([&](auto& n) { return n.ended.emplace_back(std::to_string(down.life.number)); });
          watch(down.next);
        }};
      });
  const auto card = b.directory->open("mortal", "node");
  for (std::uint64_t life = 1; life <= 100; ++life) {
    if (life % 30 == 10)
      b.stop();
    if (life % 30 == 20) {
      b.start();
      REQUIRE(loop.eventually([&] { return count() == life - 1; }));
    }
    caf::anon_send_exit(loop.host.system().spawn<peer::peer_impl>(card, nullptr), caf::exit_reason::kill);
    REQUIRE(loop.eventually([&] { return card->lives().ended == life; }));
  }
  b.start();
  REQUIRE(loop.eventually([&] { return count() == 100; }));
  for (std::size_t at = 0; at < 100; ++at)
    CHECK(ends->with([at](auto& n) { return n.ended[at]; }) == std::to_string(at + 1));
  CHECK(loop.eventually(
      [&] { return card->row().watched_by == std::vector{std::string("links@") + first_id}; }));
  caf::anon_send_exit(watcher, caf::exit_reason::user_shutdown);
}

TEST_CASE("a caller that the configuration here does not name is answered on its own link") {
  runtime::loop_fixture loop;
  member leader(loop, first_id, "127.0.5.3");
  member old(loop, second_id, "127.0.5.4"); // its log was lost: it knows of nobody
  leader.knows({&leader, &old});
  old.knows({});
  old.start();
  leader.start();
  REQUIRE(loop.eventually([&] { return old.has_face(); }));
  const raft::message answer{*raft::parse_cluster_id(cluster_text),
                             *raft::parse_node_id(second_id),
                             *raft::parse_node_id(first_id),
                             raft::protocol_version,
                             {1},
                             raft::heartbeat_response{}};
  const auto face = old.notes->with([](auto& n) { return n.face; });
  caf::anon_send(caf::actor_cast<msg::peer_actor>(face), msg::frame_atom::value,
                 std::make_shared<const std::string>(raft::encode(answer)));
  CHECK(loop.eventually([&] { return leader.notes->with([](auto& n) { return !n.frames.empty(); }); }));
  // What each holds is told to the other.
  caf::anon_send(leader.links, msg::handled_atom::value, std::uint64_t{77});
  CHECK(loop.eventually([&] {
    const auto rows = old.rows();
    return rows.size() == 1 && rows[0].up && rows[0].handled == 77;
  }));
}

TEST_CASE("a member that was removed is turned away and is told apart from one that is unreachable") {
  runtime::loop_fixture loop;
  member rest(loop, first_id, "127.0.5.5");
  member removed(loop, second_id, "127.0.5.6");
  rest.knows({&rest}, {&removed});
  removed.knows({&rest, &removed});
  removed.start();
  rest.start();
  CHECK(loop.eventually([&] {
    const auto rows = removed.rows();
    return rows.size() == 1 && rows[0].refused && !rows[0].up;
  }));
  CHECK_FALSE(rest.has_face());
}

namespace {

/// A member of another version, as far as its frames go.
struct foreign_member final : net::peer_observer {
  foreign_member(runtime::loop_fixture& loop, std::uint16_t protocol) {
    net::peer_settings settings;
    settings.cluster_id = cluster_text;
    settings.node_id = second_id;
    settings.own = free_address("127.0.5.8");
    settings.protocol = protocol;
    const auto now = std::chrono::system_clock::now();
    network.emplace(loop.io.get_executor(), settings,
                    net::peer_credentials{net::make_node_certificate(root(), second_id, settings.own.ip, now),
                                          {root().cert}},
                    *this);
  }
  void on_link_up(const net::peer_link_ptr& up) override {
    link = up;
    link->send(200, 0, "of a later program");
    const raft::message known{*raft::parse_cluster_id(cluster_text),
                              *raft::parse_node_id(second_id),
                              *raft::parse_node_id(first_id),
                              raft::protocol_version,
                              {1},
                              raft::heartbeat_response{}};
    link->send(peer::frame_raft, 0, raft::encode(known));
  }
  void on_frame(net::peer_link&, const net::peer_frame&) override {}
  void on_link_down(net::peer_link&, std::string_view) override { ended = true; }
  void on_dial_failed(const std::string&, net::link_purpose, net::dial_trouble, const std::string&) override {
  }

  std::atomic<bool> ended = false;
  net::peer_link_ptr link;
  std::optional<net::peer_network> network;
};

} // namespace

TEST_CASE("frames of an unknown type are skipped between members that agreed on protocol 2") {
  runtime::loop_fixture loop;
  member a(loop, first_id, "127.0.5.7");
  a.knows({&a});
  a.start();
  const auto got_the_next = [&] { return a.notes->with([](auto& n) { return !n.frames.empty(); }); };
  const auto on_loop = [&](const std::function<void()>& what) {
    boost::asio::post(loop.io, std::packaged_task<void()>(what)).get();
  };
  const auto meet = [&](std::uint16_t protocol, const std::function<bool(const foreign_member&)>& until) {
    std::unique_ptr<foreign_member> other;
    std::unique_ptr<net::peer_dialler> dialler;
    on_loop([&] {
      other = std::make_unique<foreign_member>(loop, protocol);
      dialler = other->network->dial(first_id, a.own, net::link_purpose::raft);
    });
    CHECK(loop.eventually([&] { return until(*other); }));
    on_loop([&] {
      dialler.reset();
      other.reset();
    });
  };
  meet(1, [](const foreign_member& other) { return other.ended.load(); });
  CHECK_FALSE(got_the_next());
  meet(2, [&](const foreign_member&) { return got_the_next(); });
}

TEST_CASE("consensus is told which raft messages a member reads") {
  runtime::loop_fixture loop;
  member a(loop, first_id, "127.0.5.9");
  member b(loop, second_id, "127.0.5.10");
  SUBCASE("a member of protocol 1") {
    b.protocol = 1;
  }
  SUBCASE("a member of protocol 2") {}
  for (auto* one : {&a, &b}) {
    one->knows({&a, &b});
    one->start();
  }
  const auto wanted = b.protocol == 1 ? raft::protocol_version : raft::version_with_lease;
  for (auto* one : {&a, &b})
    CHECK(loop.eventually([&] { return one->notes->with([&](auto& n) { return n.version == wanted; }); }));
}

namespace {

/// A member that writes down which raft messages come on which of its two connections. Loop thread only.
struct slow_member final : net::peer_observer {
  void on_link_up(const net::peer_link_ptr& link) override {
    if (link->purpose() == net::link_purpose::raft)
      (link->dialled() ? own : called) = link;
  }
  void on_frame(net::peer_link& link, const net::peer_frame& frame) override {
    called_in_use = called_in_use || !link.dialled();
    if (frame.type != peer::frame_raft)
      return;
    const auto message = std::get<raft::message>(raft::decode_message(frame.body, {}));
    (link.dialled() ? on_own : on_called) += std::to_string(message.term.value);
  }
  void on_link_down(net::peer_link&, std::string_view) override {}
  void on_dial_failed(const std::string&, net::link_purpose, net::dial_trouble, const std::string&) override {
  }

  net::peer_link_ptr own;
  net::peer_link_ptr called;
  bool called_in_use = false;
  std::string on_own; ///< the terms, which number the messages here
  std::string on_called;
};

} // namespace

TEST_CASE("CON-03 a heartbeat does not wait behind a large entry, and entries keep their order") {
  runtime::loop_fixture loop;
  member a(loop, first_id, "127.0.5.11");
  const member b(loop, second_id, "127.0.5.12"); // never started: it lends id and address
  slow_member slow;
  std::optional<net::peer_network> network;
  std::unique_ptr<net::peer_dialler> dialler;
  const auto on_loop = [&](const std::function<bool()>& what) {
    return boost::asio::post(loop.io, std::packaged_task<bool()>(what)).get();
  };
  const auto until = [&](const std::function<bool()>& holds) {
    return loop.eventually([&] { return on_loop(holds); });
  };
  a.knows({&a, &b});
  a.start();
  on_loop([&] {
    net::peer_settings settings;
    settings.cluster_id = cluster_text;
    settings.node_id = second_id;
    settings.own = b.own;
    settings.protocol = 1; // the oldest members understand it
    const auto now = std::chrono::system_clock::now();
    network.emplace(
        loop.io.get_executor(), settings,
        net::peer_credentials{net::make_node_certificate(root(), second_id, b.own.ip, now), {root().cert}},
        slow);
    network->listen();
    dialler = network->dial(first_id, a.own, net::link_purpose::raft);
    return true;
  });
  const auto send = [&](std::uint64_t number, raft::message_body body) {
    const raft::message message{{}, {}, {}, raft::protocol_version, {number}, std::move(body)};
    const auto face = a.notes->with([](auto& n) { return n.face; });
    caf::anon_send(caf::actor_cast<msg::peer_actor>(face), msg::frame_atom::value,
                   std::make_shared<const std::string>(raft::encode(message)));
  };
  const bool linked = until([&] { return slow.own && slow.called_in_use && a.has_face(); });
  CHECK(linked);
  if (linked) {
    send(1, raft::heartbeat{});
    CHECK(until([&] { return slow.on_called == "1"; }));
    on_loop([&] {
      slow.called->pause();
      return true;
    });
    raft::append_request large;
    large.entries.push_back({{1}, {1}, 16, std::make_shared<const std::string>(7936 * 1024, 'x')});
    send(2, large);
    send(3, raft::append_request{});
    send(4, raft::heartbeat{});
    CHECK(until([&] { return slow.on_own == "4" && slow.on_called == "1"; }));
    on_loop([&] {
      slow.called->resume();
      return true;
    });
    CHECK(until([&] { return slow.on_called == "1234" && slow.on_own == "4"; }));
  }
  on_loop([&] {
    dialler.reset();
    network.reset();
    slow = {};
    return true;
  });
}
