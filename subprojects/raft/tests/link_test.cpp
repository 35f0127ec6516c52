// A leader feeds a follower over a simulated link with a rate, a round trip and an unlimited queue.
// Requirements: PRE-05, C-09.
#include "cluster.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <random>

using namespace holdfast::raft;
using namespace holdfast::raft::test;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t largest_window = 8U << 20U;

/// The leader is a real core. One follower responds at once, and the other is behind the link.
class simulated_link {
public:
  double mbit;
  duration round_trip;
  duration lateness{0};     ///< a third of the responses are late by up to this
  duration disk{0};         ///< until entries and chunks are acknowledged
  unsigned lose_number = 0; ///< that chunk or append is lost
  std::uint64_t sent = 0;   ///< bytes of chunks and entries
  std::uint64_t most_in_flight = 0;
  std::vector<duration> queues; ///< in which each heartbeat waited

  simulated_link(double rate, duration distance) : mbit{rate}, round_trip{distance} {
    nodes_.lim.max_window_bytes = {largest_window};
    nodes_.lim.max_inflight_bytes = {2U << 20U};
    nodes_.lim.snapshot_chunk_bytes = nodes_.lim.max_append_bytes = {256U << 10U};
    nodes_.lim.log_memory_bytes = {1U << 30U};
    nodes_.found(3);
    nodes_.kill(3);
    leader_ = nodes_.at(nodes_.await_leader()).raft.get();
    nodes_.run(1s);
    now_ = nodes_.now();
  }

  /// Returns the share of the link's rate that the transfer reached.
  double transfer(bool snapshot, std::uint64_t size) {
    const auto payload = std::make_shared<const std::string>(4000, 'x');
    for (std::uint64_t i = 0; i < (snapshot ? 1 : size / payload->size()); ++i) {
      step(ev::propose{i + 1, first_application_kind, payload});
      run(10us);
    }
    const index_t last = leader_->last_index();
    if (snapshot)
      step(ev::snapshot_available{{9}, last, {size}, last.next()});
    linked_ = true;
    step(ev::link_up{id_of(3)});
    const instant began = now_;
    while (match_ < last && now_ - began < 300s)
      run(10ms);
    REQUIRE(match_ == last);
    return static_cast<double>(size) * 8 / mbit / static_cast<double>((now_ - began).count());
  }
  void after(duration delay, std::function<void()> what) { due_.emplace(now_ + delay, std::move(what)); }

private:
  void run(duration time) {
    const instant end = now_ + time;
    after(time, [this] { step(ev::tick{}); });
    while (!due_.empty() && due_.begin()->first <= end) {
      const auto next = due_.extract(due_.begin());
      now_ = next.key();
      next.mapped()();
    }
  }
  void step(event_body what) {
    const output out = leader_->step({now_, std::move(what)});
    if (!out.persist.empty())
      after(1us, [this, sequence = out.persist.sequence] { step(ev::persisted{sequence}); });
    for (const message& m : out.send_now) {
      std::uint64_t bytes = 0;
      if (const auto* append = std::get_if<append_request>(&m.body))
        for (const entry& e : append->entries)
          bytes += payload_size(e);
      if (m.to != id_of(3))
        receive(m);
      else if (linked_)
        carry(bytes, [this, m] { receive(m); });
    }
    for (const snapshot_chunk& chunk : out.send_chunks)
      carry(chunk.length.value, [this, chunk] {
        stored_ += chunk.offset.value == stored_ ? chunk.length.value : 0;
        report_snapshot();
      });
  }
  void carry(std::uint64_t bytes, std::function<void()> arrive) {
    free_at_ = std::max(free_at_, now_);
    if (bytes == 0)
      queues.push_back(free_at_ - now_);
    else if (++pieces_ == lose_number)
      return;
    sent += bytes;
    most_in_flight = std::max(most_in_flight, in_flight_ += bytes);
    free_at_ = free_at_ + duration{static_cast<std::int64_t>(static_cast<double>(bytes) * 8 / mbit)};
    after(free_at_ - now_ + round_trip, [this, bytes] { in_flight_ -= bytes; });
    after(free_at_ - now_ + round_trip / 2, std::move(arrive));
  }
  void receive(const message& m) {
    if (const auto* beat = std::get_if<heartbeat>(&m.body)) {
      respond(m.to, heartbeat_response{beat->round, false, 0, {}});
    } else if (const auto* append = std::get_if<append_request>(&m.body)) {
      const index_t end{append->prev_index.value + append->entries.size()};
      if (m.to == id_of(3) && append->prev_index > match_)
        return respond(m.to, append_response{true, false, false, append->prev_index, match_, m.term});
      if (m.to == id_of(3))
        match_ = std::max(match_, end);
      respond(m.to, append_response{false, false, false, end, {}, {}});
    } else if (std::holds_alternative<snapshot_offer>(m.body)) {
      report_snapshot();
    }
  }
  void report_snapshot() {
    const snapshot_meta& meta = leader_->snapshot();
    if (stored_ == meta.size.value)
      match_ = meta.index;
    respond(id_of(3), snapshot_status{meta.id, meta.index, {stored_}, stored_ == meta.size.value, false});
  }
  void respond(node_id from, const message_body& body) {
    instant at = now_ + 1us;
    if (from == id_of(3)) {
      at = at + round_trip / 2 + (dice_() % 3 == 0 ? lateness * static_cast<int>(dice_() % 100) / 100 : 0us);
      if (!std::holds_alternative<heartbeat_response>(body))
        at = acknowledged_ = std::max(acknowledged_, at + disk);
    }
    const message m{leader_->cluster(), from, leader_->self(), protocol_version, leader_->term(), body};
    after(at - now_, [this, m] { step(ev::receive{m}); });
  }

  cluster nodes_{1};
  core* leader_ = nullptr;
  std::multimap<instant, std::function<void()>> due_;
  std::minstd_rand dice_{1};
  instant now_, free_at_, acknowledged_;
  bool linked_ = false;
  index_t match_;
  std::uint64_t stored_ = 0, in_flight_ = 0;
  unsigned pieces_ = 0;
};

void for_snapshot_and_log(const std::function<void(bool, duration)>& check) {
  for (const bool snapshot : {true, false})
    for (const int round_trip_ms : {1, 20, 80, 200}) {
      CAPTURE(snapshot);
      CAPTURE(round_trip_ms);
      check(snapshot, 1ms * round_trip_ms);
    }
}

} // namespace

TEST_CASE("catch-up fills a long link") {
  for_snapshot_and_log([](bool snapshot, duration round_trip) {
    CHECK(simulated_link(100, round_trip).transfer(snapshot, 120'000'000) > 0.75);
  });
}

TEST_CASE("neither a late event loop nor a slow disk counts as a network queue") {
  for_snapshot_and_log([](bool snapshot, duration round_trip) {
    simulated_link busy{100, round_trip};
    busy.lateness = 60ms;
    CHECK(busy.transfer(snapshot, 120'000'000) > 0.6);
    simulated_link slow{100, round_trip};
    slow.disk = 100ms;
    CHECK(slow.transfer(snapshot, 120'000'000) > 0.6);
  });
}

TEST_CASE("PRE-05 on a narrow link, catch-up sends each byte once and heartbeats wait briefly") {
  for_snapshot_and_log([](bool snapshot, duration round_trip) {
    for (const unsigned mbit : {1U, 4U, 10U}) {
      CAPTURE(mbit);
      simulated_link narrow{static_cast<double>(mbit), round_trip};
      const std::uint64_t size = std::uint64_t{2'000'000} * mbit;
      CHECK(narrow.transfer(snapshot, size) > 0.8);
      CHECK(narrow.sent < size + 20'000);
      std::ranges::sort(narrow.queues);
      CHECK(narrow.queues[narrow.queues.size() / 2] / 1ms < (mbit == 1 ? 160 : 70));
      CHECK(narrow.queues.back() / 1ms < 400);
    }
  });
}

TEST_CASE("the bytes in flight are bounded") {
  for (const bool snapshot : {true, false}) {
    simulated_link wide{10'000, 200ms};
    wide.transfer(snapshot, 100'000'000);
    CHECK(wide.most_in_flight > largest_window / 2);
    CHECK(wide.most_in_flight <= largest_window + (256U << 10U));
  }
}

TEST_CASE("catch-up recovers from a lost message, a stalled disk and a longer route") {
  for_snapshot_and_log([](bool snapshot, duration round_trip) {
    simulated_link changing{20, round_trip};
    changing.lose_number = 30;
    changing.after(5s, [&changing] { changing.disk = 2500ms; });
    changing.after(6s, [&changing] { changing.disk = 0s; });
    changing.after(12s, [&changing] { changing.round_trip += 100ms; });
    CHECK(changing.transfer(snapshot, 80'000'000) > 0.6);
    CHECK(changing.sent < 90'000'000);
  });
}
