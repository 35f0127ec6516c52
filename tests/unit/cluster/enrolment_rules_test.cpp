// Which repeats of an enrolment are harmless (ENR-16, SEL-10), and which are a member asked to be another one
// (ENR-10).
#include "actors/cluster/enrolment/enrolment_rules.hpp"
#include "store/entry_kinds.hpp"
#include "util/json_text.hpp"
#include "util/limits.hpp"

#include <doctest/doctest.h>

using namespace holdfast;
using namespace holdfast::cluster;

namespace {

msg::ha_state member() {
  msg::ha_state out;
  out.consensus_id = "550e8400-e29b-41d4-a716-446655440000";
  out.consensus_enabled = out.enabled = out.valid = true;
  out.consensus_addr = "10.0.0.2:8093";
  out.ha_id = "testers";
  out.virt_addr = "10.0.0.9/24";
  out.virt_interface = "eth0";
  out.roots = {{{"bmV3ZXI="}, "key"}, {{"b2xkZXI="}, "key"}};
  return out;
}

} // namespace

TEST_CASE("ENR-16 SEL-10 the same enrolment once more is a repeat, also with an introduction of before a "
          "rotation") {
  auto posted = member();
  CHECK(repeats_enrolment(posted, member(), false));
  posted.roots = {{{"b2xkZXI="}, ""}};
  CHECK(repeats_enrolment(posted, member(), false));
  posted.consensus_id.clear();
  posted.passive = true;
  posted.token = "of another day";
  CHECK(repeats_enrolment(posted, member(), false));
  posted.consensus_enabled = false; // who founds a cluster posts no roots
  posted.roots.clear();
  CHECK(repeats_enrolment(posted, member(), false));
  posted.ha_id.clear(); // a ticket tells it
  CHECK(repeats_enrolment(posted, member(), true));
}

TEST_CASE("ENR-10 another cluster, address, role or link is none") {
  const auto differs = [](auto change) {
    auto posted = member();
    change(posted);
    return !repeats_enrolment(posted, member(), false);
  };
  CHECK(differs([](auto& s) { s.ha_id = "others"; }));
  CHECK(differs([](auto& s) { s.virt_addr = "10.0.0.8/24"; }));
  CHECK(differs([](auto& s) { s.load_balanced = true; }));
  CHECK(differs([](auto& s) { s.consensus_addr = "10.0.0.3:8093"; }));
  CHECK(differs([](auto& s) { s.observer = true; }));
  CHECK(differs([](auto& s) { s.virt_interface = "eth1"; }));
  CHECK(differs([](auto& s) { s.virt_interface_script = "/bin/true"; }));
  CHECK(differs([](auto& s) { s.consensus_id = "550e8400-e29b-41d4-a716-446655440001"; }));
  CHECK(differs([](auto& s) { s.roots = {{{"c3RyYW5nZXI="}, "key"}}; })); // of the same name
  CHECK(differs([](auto& s) { s.roots.clear(); }));
  auto by_ticket = member();
  by_ticket.observer = true;
  CHECK_FALSE(repeats_enrolment(by_ticket, member(), true));
}

TEST_CASE("SEL-05 a pair that moves to consensus keeps its name and its address") {
  enrolment_ground ground;
  ground.current = member();
  ground.current.consensus_enabled = false;
  ground.current.consensus_addr.clear();
  ground.can_bind = [](const std::string&) { return true; };
  const auto told = [&ground](const msg::ha_state& posted) {
    std::string all;
    for (const auto& reason : refuse_bootstrap(posted, ground))
      all += reason + '\n';
    return all.find("belongs to the pair testers") != std::string::npos;
  };
  auto posted = member();
  CHECK_FALSE(told(posted));
  posted.ha_id = "others";
  CHECK(told(posted));
  posted = member();
  posted.virt_addr = "10.0.0.8/24";
  CHECK(told(posted));
  posted = member();
  posted.load_balanced = true;
  CHECK(told(posted));
  ground.current.enabled = false; // alone until now
  CHECK_FALSE(told(posted));
}

TEST_CASE("SYN-18 a newcomer keeps a log that is a beginning of the cluster's, and no other one") {
  msg::log_digest own;
  own.asked_index = 812;
  own.chain = 7;
  CHECK(begins_alike({812, 7}, own));
  CHECK_FALSE(begins_alike({812, 8}, own));
  own.error = "entry 812 is not in the log any more";
  CHECK_FALSE(begins_alike({812, 7}, own));
  CHECK_FALSE(begins_alike({}, {})); // a node that stands alone has nothing to keep
}

TEST_CASE("what members send is read down to the bound of its depth and no further") {
  const auto nest = [](std::size_t levels) {
    return "{\"a\":" + std::string(levels - 1, '[') + std::string(levels - 1, ']') + "}";
  };
  rapidjson::Document doc;
  CHECK(msg::parse_object(nest(msg::limit("member-call-depth")), doc));
  CHECK_FALSE(msg::parse_object(nest(msg::limit("member-call-depth") + 1), doc));
  CHECK_FALSE(msg::parse_object(nest(400'000), doc));
  CHECK(msg::parse_object(
      R"({"a":"[[[[[[[[[[[[[[[[[[[[\\\"[","b":[[],[],[],[],[],[],[],[],[],[],[],[],[],[],[],[],[]]})", doc));
  msg::member_record record;
  CHECK_FALSE(msg::parse_record(nest(400'000), record));
}

TEST_CASE("CFG-03 two servers with one --static-ip are told apart before the second is taken in") {
  msg::cluster_facts cluster;
  auto& first = cluster.members["550e8400-e29b-41d4-a716-446655440000"];
  first.consensus_addr = "10.0.0.1:8093";
  first.api_url = "https://10.0.0.1:8092";
  candidate who;
  who.record.consensus_id = "550e8400-e29b-41d4-a716-446655440001";
  who.record.consensus_addr = "10.0.0.2:8093";
  who.record.api_url = "https://10.0.0.2:8092";
  CHECK(refuse_candidate(who, cluster, {}, 7).empty());
  who.record.api_url = first.api_url;
  const auto reasons = refuse_candidate(who, cluster, {}, 7);
  REQUIRE(reasons.size() == 1);
  for (const char* text : {"https://10.0.0.1:8092", "550e8400-e29b-41d4-a716-446655440000", "--static-ip"})
    CHECK(reasons[0].find(text) != std::string::npos);
}

TEST_CASE("a reinstalled server is told to remove the member that it replaces") {
  const std::string old_id = "550e8400-e29b-41d4-a716-446655440000";
  msg::cluster_facts cluster;
  cluster.members[old_id].name = "server-1";
  cluster.members[old_id].consensus_addr = "10.0.0.1:8093";
  candidate who;
  who.record.consensus_id = "550e8400-e29b-41d4-a716-446655440001";
  who.record.consensus_addr = "10.0.0.1:8093";
  const auto reasons = refuse_candidate(who, cluster, {}, 7);
  REQUIRE(reasons.size() == 1);
  CHECK(reasons[0].find("member server-1") != std::string::npos);
  CHECK(reasons[0].find("holdfast ha remove " + old_id) != std::string::npos);
}

TEST_CASE("CFG-04, CFG-05 a server with an id that is taken, or of another cluster, is not taken in") {
  msg::cluster_facts cluster;
  auto& first = cluster.members["550e8400-e29b-41d4-a716-446655440000"];
  first.consensus_addr = "10.0.0.1:8093";
  first.drp_id = "server-1";
  cluster.global.emplace().ha_id = "testers";
  candidate who;
  who.ha_id = "testers";
  who.record.consensus_id = "550e8400-e29b-41d4-a716-446655440001";
  who.record.consensus_addr = "10.0.0.2:8093";
  who.record.drp_id = "server-2";
  CHECK(refuse_candidate(who, cluster, {}, 7).empty());
  for (const char* taken : {"server-1", "testers"}) {
    who.record.drp_id = taken;
    const auto reasons = refuse_candidate(who, cluster, {}, 7);
    REQUIRE(reasons.size() == 1);
    CHECK(reasons[0].find(std::string("The node's id ") + taken) == 0);
  }
  who.record.drp_id = "server-2";
  who.ha_id = "others";
  const auto reasons = refuse_candidate(who, cluster, {}, 7);
  REQUIRE(reasons.size() == 1);
  CHECK(reasons[0].find("HaID others is not the cluster's, which is testers") == 0);
}

TEST_CASE("a member may write its own record alone") {
  const std::string own = "550e8400-e29b-41d4-a716-446655440000";
  const std::string other = "550e8400-e29b-41d4-a716-446655440001";
  msg::member_record told;
  told.consensus_id = told.raft_id = own;
  CHECK(may_write_record(told, nullptr, own, 2));
  CHECK(may_write_record(told, &told, own, 2));
  CHECK_FALSE(may_write_record(told, &told, other, 2));
  auto stored = told;
  stored.consensus_id = stored.raft_id = other;
  told.consensus_id = other; // the record of another, under the sender's raft id
  CHECK_FALSE(may_write_record(told, &stored, own, 2));
  CHECK_FALSE(may_write_record(told, nullptr, own, 2));
  told.consensus_id = own; // enrolled a second time: the raft id follows from both
  told.incarnation = 2;
  told.raft_id = raft_id_of(own, 2);
  CHECK(may_write_record(told, nullptr, told.raft_id, 2));
  told.incarnation = 3;
  CHECK_FALSE(may_write_record(told, nullptr, told.raft_id, 2));
}

TEST_CASE("TLS-11 a member changes its key by an enrolment alone, once the cluster's format knows keys") {
  msg::member_record stored;
  stored.consensus_id = stored.raft_id = "550e8400-e29b-41d4-a716-446655440000";
  stored.public_key = "its own";
  auto told = stored;
  CHECK(may_write_record(told, &stored, told.raft_id, 2));
  for (const char* other : {"another", ""}) { // none: of a member that went back to release 0.1.0
    told.public_key = other;
    CHECK(may_write_record(told, &stored, told.raft_id, 1));
    CHECK_FALSE(may_write_record(told, &stored, told.raft_id, 2));
  }
}

TEST_CASE("VER-03 a node whose version cannot read the cluster's format is not taken in, and told what to "
          "install") {
  msg::cluster_facts cluster;
  cluster.global.emplace().format = msg::newest_format;
  candidate who;
  who.record.version = "0.1.0"; // whose record names no format
  msg::member_record own;
  own.version = "0.9.0";
  const auto reasons = refuse_candidate(who, cluster, own, 7);
  REQUIRE(reasons.size() == 1);
  CHECK(reasons[0].starts_with("Version 0.1.0 reads format 1"));
  CHECK(reasons[0].find("install version 0.9.0") != std::string::npos);
  who.record.format = msg::newest_format;
  CHECK(refuse_candidate(who, cluster, own, 7).empty());
}

TEST_CASE("VER-05 an upgrade is finished when each member, also without a vote, runs the new version and is "
          "linked") {
  msg::members_info members;
  msg::cluster_facts cluster;
  for (const std::string end : {"0", "1", "2"}) {
    const auto id = "550e8400-e29b-41d4-a716-44665544000" + end;
    msg::member_info info;
    info.id = *raft::parse_node_id(id);
    info.address = "10.0.0." + end + ":8093";
    info.votes = end != "2";
    members.members.push_back(info);
    auto& record = cluster.members[id];
    record.consensus_id = record.raft_id = id;
    record.version = "0.9.0";
    record.format = msg::newest_format;
  }
  members.self = members.members[0].id;
  const auto learner = to_string(members.members[2].id);
  std::string down = to_string(members.self); // this node needs no link with itself
  const auto linked = [&down](const std::string& raft_id) { return raft_id != down; };
  CHECK(refuse_gate(members, cluster, linked).empty());
  const auto only_reason = [&] {
    const auto reasons = refuse_gate(members, cluster, linked);
    REQUIRE(reasons.size() == 1);
    CHECK(reasons[0].find("10.0.0.2:8093") != std::string::npos);
    return reasons[0];
  };
  down = learner;
  CHECK(only_reason().find("cannot be reached") != std::string::npos);
  down.clear();
  cluster.members[learner].format = 1;
  cluster.members[learner].version = "0.1.0";
  CHECK(only_reason().find("runs version 0.1.0") != std::string::npos);
  cluster.members.erase(learner);
  CHECK(only_reason().find("has not reported its version") != std::string::npos);
}

TEST_CASE("SEL-09 VirtAddr is never the address by which the server itself is reached") {
  enrolment_ground ground;
  ground.can_bind = [](const std::string&) { return true; };
  ground.host.links.push_back({"eth0", 2, "02:00:00:00:00:01", true, false, true, {"10.0.0.2/24"}});
  auto posted = member();
  posted.consensus_id.clear();
  posted.consensus_addr = "10.1.0.2:8093"; // members talk over another network
  posted.consensus_enabled = false;
  const auto refusal = [&] {
    std::string all;
    for (const auto& reason : refuse_bootstrap(posted, ground))
      all += reason + "\n";
    return all;
  };
  CHECK(refusal() == "");
  posted.virt_addr = "10.0.0.2/24";
  CHECK(refusal().find("only address of its network on VirtInterface eth0") != std::string::npos);
  ground.host.links.front().addresses = {"10.0.0.2/24", "10.0.0.3/24"}; // left by an earlier tool: may move
  CHECK(refusal() == "");
  ground.current.api_url = "https://10.0.0.2:8092";
  CHECK(refusal().find("address of this server itself") != std::string::npos);
}

TEST_CASE("REM-07 the id of a membership carries a number that only rises, and ends like the ConsensusID") {
  const std::string own = "d01d155c-5adc-404a-b9c8-a94ce4566993";
  CHECK(raft_id_of(own, 1) == own);
  CHECK(raft_id_of(own, first_numbered + 1) == "0000000f-4241-804a-b9c8-a94ce4566993");
  msg::members_info members;
  CHECK(next_incarnation(members) == first_numbered + 1);
  members.gone.push_back(*raft::parse_node_id(raft_id_of(own, first_numbered + 7)));
  CHECK(next_incarnation(members) == first_numbered + 8);
}
