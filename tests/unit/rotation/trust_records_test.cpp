// Whom a new root is spread to. Requirements: D-16, SYN-17.
#include "actors/rotation/trust_records.hpp"
#include "store/object_store.hpp"
#include "store/standby_records.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace holdfast::rotation;

TEST_CASE(
    "D-16 a standby is waited for like a member that tells nothing, and one that became a member once") {
  replay::object_store store;
  msg::transaction tx;
  for (const auto* node : {"a", "b"})
    tx.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::standby_keys) + node,
                            msg::to_json(msg::standby_record{})});
  store.apply(1, std::move(tx));
  trust_picture picture;
  picture.members.push_back({"a", {3, 3}, true});
  add_standbys(*store.view(), picture);
  REQUIRE(picture.members.size() == 2);
  CHECK(picture.members.back().consensus_id == "b");
  CHECK(picture.members.back().rank == msg::trust_rank{});
  CHECK_FALSE(picture.members.back().present);
}

TEST_CASE("SYN-17 a log has standbys as long as one that follows it is no member") {
  const std::string node = "11111111-1111-4111-8111-111111111111";
  replay::object_store store;
  CHECK_FALSE(msg::read_cluster_facts(*store.view()).has_standbys);
  msg::transaction follows;
  follows.mutations.push_back({std::string(msg::cluster_prefix), std::string(msg::standby_keys) + node,
                               msg::to_json(msg::standby_record{})});
  store.apply(1, std::move(follows));
  CHECK(msg::read_cluster_facts(*store.view()).has_standbys);
  msg::member_record member;
  member.consensus_id = member.raft_id = node;
  msg::transaction joins;
  joins.mutations.push_back({std::string(msg::cluster_prefix), msg::member_key(node), to_json(member)});
  store.apply(2, std::move(joins));
  CHECK_FALSE(msg::read_cluster_facts(*store.view()).has_standbys);
}

TEST_CASE("the version of the cluster's records changes with them, and with nothing else") {
  replay::object_store store;
  std::uint64_t index = 0;
  const auto changes_version = [&](std::string_view prefix, std::optional<msg::shared_text> value) {
    const auto before = msg::cluster_version_of(*store.view());
    msg::transaction tx;
    tx.mutations.push_back({std::string(prefix), "any", std::move(value)});
    store.apply(++index, std::move(tx));
    return msg::cluster_version_of(*store.view()) != before;
  };
  CHECK_FALSE(changes_version("profiles", "{}"));
  CHECK(changes_version(msg::cluster_prefix, "{}"));
  CHECK(changes_version(msg::cluster_prefix, std::nullopt));
  CHECK(changes_version(msg::cluster_secrets_prefix, "{}"));
  const auto before = msg::cluster_version_of(*store.view());
  store.load(store.state()); // a restore uses revisions again
  CHECK(msg::cluster_version_of(*store.view()) != before);
}
