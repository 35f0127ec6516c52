// For tests of the streams: a consumer in memory, and a node that hands out a log which stands on no disk.
#pragma once

#include "actors/runtime/spawn_function.hpp"
#include "actors/standby/streams/stream_list.hpp"
#include "net/http/stream_socket.hpp"
#include "store/cluster_records.hpp"
#include "store/object_store.hpp"
#include "tests/unit/runtime/loop_fixture.hpp"
#include "tests/unit/timing.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::standby::stream_test {

using boost::asio::awaitable;

/// Both ends of a stream. Event loop only.
class memory_socket final : public net::stream_socket {
public:
  awaitable<std::optional<msg::stream_frame>> receive() override {
    return next_of(said_, clock::now() + timing::deadline);
  }
  awaitable<bool> send(msg::stream_frame frame) override {
    if (!closed_)
      sent_.push_back(std::move(frame));
    news_.set(news_.get() + 1);
    co_return !closed_;
  }
  void close(std::string_view why) override {
    if (!std::exchange(closed_, true))
      trouble_ = why;
    news_.set(news_.get() + 1);
  }
  std::string trouble() const override { return trouble_; }

  // What the consumer does.
  void say(msg::stream_frame frame) {
    said_.push_back(std::move(frame));
    news_.set(news_.get() + 1);
  }
  /// The next frame that is no beat; nothing when the stream has ended, or nothing comes in time.
  awaitable<std::optional<msg::stream_frame>> next(std::chrono::seconds patience = timing::deadline) {
    const auto until = clock::now() + patience;
    for (;;) {
      auto frame = co_await next_of(sent_, until);
      if (!frame || !std::holds_alternative<msg::stream::beat>(*frame))
        co_return frame;
    }
  }

private:
  using clock = std::chrono::steady_clock;

  awaitable<std::optional<msg::stream_frame>> next_of(std::deque<msg::stream_frame>& from,
                                                      clock::time_point until) {
    while (from.empty() && !closed_ && clock::now() < until)
      co_await news_.changed(news_.version(), until);
    if (from.empty())
      co_return std::nullopt;
    auto frame = std::move(from.front());
    from.pop_front();
    co_return frame;
  }

  std::deque<msg::stream_frame> said_;
  std::deque<msg::stream_frame> sent_;
  runtime::watched_value<int> news_;
  std::string trouble_;
  bool closed_ = false;
};

/// A log in memory, as the writer hands it out.
struct paper_log {
  std::uint64_t first = 1;
  std::vector<std::string> payloads; ///< of the entries from `first` on
  std::string base;                  ///< of index first - 1

  [[nodiscard]] std::uint64_t last() const { return first + payloads.size() - 1; }
  [[nodiscard]] msg::log_piece_ptr piece(std::uint64_t from, std::uint64_t most_bytes) const {
    auto out = std::make_shared<msg::log_piece>();
    out->first = from;
    out->gone = from < first;
    std::uint64_t bytes = 0;
    for (auto at = from; !out->gone && at <= last() && bytes < most_bytes; ++at) {
      raft::entry one;
      one.term = {1};
      one.index = {at};
      one.payload = std::make_shared<const std::string>(payloads.at(at - first));
      bytes += one.payload->size();
      out->entries.push_back(std::move(one));
      out->chain = static_cast<std::uint32_t>(at);
    }
    return out;
  }
};

class source {
public:
  explicit source(bool paired) {
    facts.paired = paired;
    facts.role.role = msg::standby_role::active;
    auto state = std::make_shared<msg::ha_state>();
    state->consensus_id = "active";
    state->ha_id = "pair";
    config.executor = loop.io.get_executor();
    config.ask = &loop.host.ask();
    config.ha_state = [state] { return state; };
    auto& system = loop.host.system();
    writer_ = runtime::spawn_function(system, [this](caf::event_based_actor*) { return write_log(); });
    replay_ = runtime::spawn_function(system, [this](caf::event_based_actor*) {
      return caf::behavior{[this](msg::read_atom, msg::consistency) {
        return msg::read_result{store.view(), {}};
      }};
    });
    config.log_writer =
        caf::actor_cast<msg::log_source_actor>(caf::actor_cast<caf::strong_actor_ptr>(writer_));
    config.replay = caf::actor_cast<msg::replay_group_actor>(caf::actor_cast<caf::strong_actor_ptr>(replay_));
    streams.emplace(standby_tools{config, facts, [] {}, life_});
  }
  ~source() {
    on_loop([this] {
      streams->refuse_all(msg::bye_code::stopping, "the test is over");
      for (const auto& socket : sockets_)
        socket->close("the test is over");
    });
    CHECK(runtime::loop_fixture::eventually([this] { return life_.use_count() == 1; }));
    on_loop([this] { streams.reset(); });
    for (const auto& actor : {writer_, replay_})
      caf::anon_send_exit(actor, caf::exit_reason::kill);
  }
  source(const source&) = delete;
  source& operator=(const source&) = delete;

  void on_loop(const std::function<void()>& work) {
    loop.run([](std::function<void()> what) -> awaitable<bool> {
      what();
      co_return true;
    }(work));
  }
  /// A node with that key is registered as a standby.
  void enlist(const std::string& node, const std::string& key) {
    msg::transaction tx;
    tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::standby_keys) + node,
                            msg::to_json(msg::standby_record{node, "", key, msg::stream_purpose::standby})});
    on_loop([&] { store.apply(++applied, std::move(tx)); });
  }
  /// Somebody connects and says hello.
  std::shared_ptr<memory_socket> connect(const msg::stream::hello& hello, const std::string& key = {}) {
    auto socket = std::make_shared<memory_socket>();
    on_loop([&] {
      sockets_.push_back(socket);
      socket->say(hello);
      auto offer = std::make_shared<msg::stream_offer>();
      offer->socket = socket;
      offer->principal = "somebody";
      offer->public_key = key;
      offer->ended = [this] { ++ended; };
      streams->take(std::move(offer));
    });
    return socket;
  }
  /// Entries reach the disk here. `offered`: the log's writer tells them along with its sync.
  void write(const std::vector<std::string>& payloads, bool offered = false) {
    on_loop([&] {
      const auto first = log.last() + 1;
      log.payloads.insert(log.payloads.end(), payloads.begin(), payloads.end());
      applied = std::max(applied + 1, log.last());
      store.apply(applied, msg::transaction{});
      facts.synced = facts.committed = log.last();
      if (offered)
        streams->offer(*log.piece(first, ~std::uint64_t{0}));
      streams->wake();
    });
  }
  void say(const std::shared_ptr<memory_socket>& to, msg::stream_frame frame) {
    on_loop([&] { to->say(std::move(frame)); });
  }
  /// The next frame, which must be of this kind.
  template <class Frame>
  Frame expect(const std::shared_ptr<memory_socket>& from) {
    auto frame = loop.run(from->next());
    REQUIRE(frame.has_value());
    INFO("kind of frame: " << frame->index());
    REQUIRE(std::holds_alternative<Frame>(*frame));
    return std::get<Frame>(std::move(*frame));
  }

  runtime::loop_fixture loop;
  standby_config config;
  standby_facts facts;
  paper_log log;
  replay::object_store store;
  std::uint64_t applied = 0;
  int ended = 0;
  int reads = 0; ///< of entries, from the log's writer
  std::optional<stream_list> streams;

private:
  caf::behavior write_log() {
    return {
        [this](msg::digests_atom, std::uint64_t index) {
          msg::log_digest out;
          out.first_index = log.first;
          out.last_index = out.synced_index = log.last();
          out.chain = static_cast<std::uint32_t>(index);
          out.error = index + 1 < log.first ? "it is gone" : "";
          return out;
        },
        [this](msg::stream_atom, std::uint64_t from, std::uint64_t most_bytes) {
          ++reads;
          return log.piece(from, most_bytes);
        },
        [this](msg::basefile_atom, std::uint64_t, std::uint64_t offset, std::uint64_t most_bytes) {
          auto out = std::make_shared<msg::base_piece>();
          out->generation = 3;
          out->index = log.first - 1;
          out->term = 1;
          out->file_bytes = log.base.size();
          out->offset = offset;
          out->bytes = log.base.substr(std::min<std::uint64_t>(offset, log.base.size()), most_bytes);
          return msg::base_piece_ptr(out);
        },
    };
  }

  std::shared_ptr<int> life_ = std::make_shared<int>(0);
  std::vector<std::shared_ptr<memory_socket>> sockets_;
  caf::actor writer_;
  caf::actor replay_;
};

} // namespace holdfast::standby::stream_test
