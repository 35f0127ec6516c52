// A snapshot on its way beside the entries of another leader. Entries that stand in the log, or are on their
// way to the disk, may have been acknowledged: a snapshot takes their place only where it holds more.
#include "cluster.hpp"

#include <raft/core.hpp>

#include <doctest/doctest.h>

using namespace holdfast::raft;
using namespace holdfast::raft::test;
using namespace std::chrono_literals;

namespace {

constexpr cluster_id here{7, 7};
constexpr snapshot_id transfer{9};

snapshot_meta up_to_ten(std::uint64_t term) {
  return {transfer, {10}, {term}, {100}, make_config({id_of(1), id_of(2), id_of(3)})};
}

/// Node 2 of three; its log ends with its snapshot at index 5.
class follower {
public:
  explicit follower(boot from = at_five()) : raft_{std::move(from)} {}

  [[nodiscard]] const core& raft() const { return raft_; }

  output step(event_body what, duration later = 100us) {
    now_ = now_ + later;
    return raft_.step({now_, std::move(what)});
  }
  output hear(node_number from, std::uint64_t term, message_body body) {
    return step(ev::receive{{here, id_of(from), id_of(2), protocol_version, {term}, std::move(body)}});
  }
  /// Entries behind `previous` up to `last`, all of the leader's term.
  output append(node_number from, std::uint64_t term, std::uint64_t previous, std::uint64_t last) {
    append_request request;
    request.prev_index = {previous};
    request.prev_term = {1};
    request.leader_last = {last};
    for (auto i = previous + 1; i <= last; ++i)
      request.entries.push_back(
          {{term}, {i}, first_application_kind, std::make_shared<const std::string>("x")});
    return hear(from, term, request);
  }

  static boot at_five() {
    boot b;
    b.self = id_of(2);
    b.cluster = here;
    b.seed = 1;
    b.state.term = {1};
    b.snapshot.index = {5};
    b.snapshot.term = {1};
    b.snapshot.members = make_config({id_of(1), id_of(2), id_of(3)});
    b.log_base = {5};
    b.log_base_term = {1};
    b.applied = {5};
    return b;
  }

private:
  core raft_;
  instant now_{0};
};

} // namespace

TEST_CASE("entries that overtook a snapshot are not given up for it") {
  follower f;
  REQUIRE(f.hear(1, 2, snapshot_offer{up_to_ten(2)}).receive_snapshot);
  f.step(ev::snapshot_stored{transfer, {0}});
  SUBCASE("they are of the next leader, whose entry 10 is another one") {
    const auto out = f.append(3, 3, 5, 12);
    f.step(ev::persisted{out.persist.sequence});
    REQUIRE_FALSE(f.hear(3, 3, snapshot_offer{up_to_ten(3)}).install_snapshot);
  }
  SUBCASE("they are the same that it holds") {
    const auto out = f.append(1, 2, 5, 12);
    f.step(ev::persisted{out.persist.sequence});
  }
  CHECK_FALSE(f.step(ev::snapshot_stored{transfer, {100}}).install_snapshot);
  CHECK(f.raft().last_index() == index_t{12});
}

TEST_CASE("nothing is taken or acknowledged while a snapshot replaces the log") {
  follower f;
  f.hear(1, 2, snapshot_offer{up_to_ten(2)});
  REQUIRE(f.step(ev::snapshot_stored{transfer, {100}}).install_snapshot);
  const auto out = f.append(3, 3, 5, 8);
  CHECK(out.persist.entries.empty());
  for (const auto* list : {&out.send_now, &out.send_after_persist})
    for (const auto& m : *list)
      CHECK_FALSE(std::holds_alternative<append_response>(m.body));
  f.step(ev::snapshot_installed{transfer, true});
  CHECK(f.raft().last_index() == index_t{10});
}

TEST_CASE("a write that ends after a snapshot took the log's place makes nothing durable") {
  follower f;
  const auto pending = f.append(1, 2, 5, 12); // not written yet
  f.hear(3, 3, snapshot_offer{up_to_ten(3)}); // another entry 10: these were never committed
  REQUIRE(f.step(ev::snapshot_stored{transfer, {100}}).install_snapshot);
  f.step(ev::snapshot_installed{transfer, true});
  f.step(ev::persisted{pending.persist.sequence});
  CHECK(f.raft().durable_index() == index_t{10});
  CHECK(f.raft().broken_invariant().empty());
}

TEST_CASE("a candidate does not give up its log for a snapshot") {
  follower f;
  const auto term = f.hear(1, 2, snapshot_offer{up_to_ten(2)});
  f.step(ev::persisted{term.persist.sequence});
  for (int i = 0; i < 60 && f.raft().current_role() == role::follower; ++i)
    f.step(ev::tick{}, 25ms);
  REQUIRE(f.raft().current_role() == role::pre_candidate);
  CHECK_FALSE(f.step(ev::snapshot_stored{transfer, {100}}).install_snapshot);
}

TEST_CASE("entries that were read for a peer are not sent when the one before them was cut off meanwhile") {
  boot on_disk = follower::at_five();
  for (std::uint64_t i = 6; i <= 10; ++i)
    on_disk.log.push_back({{1}, {i}, first_application_kind, nullptr});
  on_disk.applied = on_disk.commit = {10};
  follower f{on_disk};
  while (f.raft().current_role() != role::pre_candidate)
    f.step(ev::tick{}, 25ms);
  vote_response vote;
  vote.pre = vote.granted = true;
  vote.asked_term = {2};
  f.step(ev::persisted{f.hear(1, 1, vote).persist.sequence});
  vote.pre = false;
  f.step(ev::persisted{f.hear(1, 2, vote).persist.sequence});
  REQUIRE(f.raft().is_leader());
  append_response answer;
  answer.rejected = true;
  answer.match = {10};
  answer.hint_index = {6};
  answer.hint_term = {1};
  f.hear(3, 2, answer);
  answer.rejected = false;
  answer.match = {6};
  REQUIRE(f.hear(3, 2, answer).read_log.size() == 1);

  // The log is cut behind entry 7. It still knows the term of that entry, but not of entry 6.
  f.step(ev::snapshot_available{transfer, {10}, {100}, {8}});
  const entry seventh{{1}, {7}, first_application_kind, std::make_shared<const std::string>("x")};
  const auto out = f.step(ev::log_entries{id_of(3), {7}, {seventh}});
  REQUIRE(out.send_now.size() == 1);
  CHECK(std::holds_alternative<snapshot_offer>(out.send_now.front().body));
}
