// The sink between a log's writer and a replay that the test plays. Requirements: SYN-05, SYN-19.
#include "actors/runtime/spawn_function.hpp"
#include "actors/standby/sink/sink_impl.hpp"
#include "store/cluster_records.hpp"
#include "store/object_store.hpp"
#include "tests/unit/test_world.hpp"

#include <boost/asio/io_context.hpp>
#include <doctest/doctest.h>

#include <vector>

namespace holdfast::standby {

namespace {

raft::entry logged(std::uint64_t index) {
  return {
      {1}, {index}, static_cast<std::uint8_t>(msg::entry_kind::command), std::make_shared<std::string>("x")};
}

/// The two others of the group. The writer does at once what it is asked.
struct played_group {
  explicit played_group(const std::string& history = "") {
    msg::transaction fence;
    fence.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::fence_key), history});
    if (!history.empty())
      store.apply(1, std::move(fence));
    sink_config config;
    config.executor = loop.get_executor();
    config.room = caf::actor_cast<decltype(config.room)>(
        runtime::spawn_function(world.system(), [this]() -> caf::behavior {
          return {[this](msg::sink_atom, const msg::sink_news_ptr& news) {
            forked = forked || news->forked.has_value();
          }};
        }));
    sink = world.system().spawn<sink_impl>(directory->open("consensus", ""), std::move(config));
    const auto writer =
        runtime::spawn_function(world.system(), [this](caf::event_based_actor* self) -> caf::behavior {
          return {
              [this, self](msg::persist_atom, const msg::persist_ptr& request) {
                written.insert(written.end(), request->entries.begin(), request->entries.end());
                self->send(sink, msg::persisted_atom::value, request->sequence);
              },
              [this, self](msg::readlog_atom, const raft::log_read& wanted) {
                auto read = std::make_shared<raft::ev::log_entries>();
                for (auto index = wanted.first.value; index <= wanted.last.value; ++index)
                  read->entries.push_back(logged(index));
                self->send(sink, msg::entries_atom::value, msg::entries_ptr(std::move(read)));
              },
              [](msg::digests_atom, std::uint64_t index) {
                msg::log_digest out;
                out.asked_index = index;
                out.last_term = 1;
                out.chain = static_cast<std::uint32_t>(index);
                return out;
              },
              [this](msg::commit_atom, std::uint64_t index, std::uint64_t) { committed = index; },
              [this](msg::save_atom) {
                saved = committed;
                return true;
              },
          };
        });
    const auto replay =
        runtime::spawn_function(world.system(), [this](caf::event_based_actor* self) -> caf::behavior {
          return {
              [this, self](msg::apply_atom, const msg::apply_ptr& batch) {
                for (const auto& entry : batch->entries)
                  applied.push_back(entry.index.value);
                self->send(sink, msg::applied_atom::value, applied.back(), msg::activation{});
              },
              [this](msg::outcome_atom, const msg::outcomes_ptr& outcomes) {
                refused = outcomes->front().status;
              },
              [](msg::role_atom, const msg::role_info&) {},
              [this](msg::read_atom, msg::consistency) {
                return msg::read_result{store.view(), {}};
              },
          };
        });
    caf::anon_send(sink, msg::attach_atom::value, runtime::test_wiring(sink, replay, writer));
    auto found = std::make_shared<msg::recovered_log>();
    found->applied = {2};
    for (std::uint64_t index = 1; index <= 4; ++index)
      found->log.push_back(logged(index));
    caf::anon_send(sink, msg::recovered_atom::value, msg::recovered_ptr(std::move(found)));
    world.settle();
  }
  ~played_group() {
    caf::anon_send_exit(sink, caf::exit_reason::user_shutdown);
    world.settle();
  }

  void hear(msg::stream_frame frame) {
    caf::anon_send(sink, heard_atom::value,
                   heard_frame(std::make_shared<const msg::stream_frame>(std::move(frame))));
    world.settle();
  }

  holdfast::replay::object_store store;
  boost::asio::io_context loop;
  runtime::test_world world;
  runtime::directory_ptr directory = std::make_shared<runtime::actor_directory>();
  sink_self sink;
  std::vector<raft::entry> written;
  std::vector<std::uint64_t> applied;
  std::optional<raft::outcome_status> refused;
  bool forked = false;
  std::uint64_t committed = 0;
  std::uint64_t saved = 0;
};

} // namespace

TEST_CASE("SYN-05 what the log holds takes effect first, then what comes, exactly as it came") {
  played_group group;
  CHECK(group.applied == std::vector<std::uint64_t>{3, 4});
  msg::stream::welcome welcome;
  welcome.last = 5;
  group.hear(welcome);
  const auto payload = std::make_shared<const std::string>("as it came");
  group.hear(msg::stream::entries{{}, 5, {{7, 16, payload}}, 5});
  REQUIRE(group.written.size() == 1);
  CHECK(group.written[0].term.value == 7);
  CHECK(group.written[0].payload == payload);
  CHECK(group.applied == std::vector<std::uint64_t>{3, 4, 5});
}

TEST_CASE("a standby saves its commit index as soon as it is in sync") {
  played_group group;
  msg::stream::welcome welcome;
  welcome.last = 5;
  group.hear(welcome);
  group.hear(msg::stream::entries{{}, 5, {{7, 16, std::make_shared<const std::string>("a user")}}, 5});
  CHECK(group.saved == 0);
  msg::stream::live live;
  live.index = 5;
  group.hear(live);
  CHECK(group.saved == 5);
}

TEST_CASE("an epoch that was replayed after the orders were made is no fork") {
  const auto first = msg::next_fence({}, {{1, "a"}, 1}, 0, false);
  const auto second = msg::next_fence(first, {{2, "b"}, 3}, 0, false);
  for (const bool has_second : {true, false}) {
    played_group group(msg::to_json(has_second ? second : first));
    auto orders = std::make_shared<msg::sink_orders>();
    orders->history = first;
    caf::anon_send(group.sink, msg::orders_atom::value, msg::sink_orders_ptr(orders));
    msg::stream::welcome welcome;
    welcome.now = second.now.which;
    welcome.history = msg::to_json(second);
    welcome.last = 4;
    group.hear(welcome);
    CHECK(group.forked == !has_second);
  }
}

TEST_CASE("SYN-19 a node that follows takes no write, and says that it surely took none") {
  played_group group;
  caf::anon_send(group.sink, msg::propose_atom::value, std::uint64_t{1}, std::uint8_t{16},
                 std::make_shared<const std::string>("x"));
  group.world.settle();
  REQUIRE(group.refused);
  CHECK(*group.refused == raft::outcome_status::surely_not);
  CHECK(group.written.empty());
}

} // namespace holdfast::standby
