// The decisions of hosts that form a cluster from identical settings.
#include "actors/cluster/formation/formation_rules.hpp"
#include "actors/cluster/formation/peer_rules.hpp"
#include "nodefiles/address_choice.hpp"

#include <doctest/doctest.h>

#include <array>

namespace holdfast::cluster::formation_test {

using action = formation_step::action;

host_facts host_at(std::vector<std::string> eth0, std::vector<std::string> eth1 = {}) {
  return {{{"lo", 1, "", true, true, false, {"127.0.0.1/8"}},
           {"eth0", 2, "", true, false, true, std::move(eth0)},
           {"eth1", 3, "", true, false, true, std::move(eth1)}},
          "one"};
}

msg::peer_status status_of(std::size_t host, std::string_view stage) {
  msg::peer_status out{.stage = std::string(stage), .peer = "h" + std::to_string(host) + ":8092"};
  if (stage == peer_stage::member) {
    out.cluster_id = "c";
    out.active_url = "https://active:8092";
  }
  return out;
}

/// An empty stage is a host that does not respond.
formation_step step_of(const std::vector<msg::peer_status>& hosts, std::size_t own) {
  std::vector<polled_peer> others;
  for (std::size_t i = 0; i < hosts.size(); ++i) {
    const auto name = status_of(i, "").peer;
    if (i != own && hosts[i].stage.empty())
      others.push_back({name, msg::failure("no response")});
    else if (i != own)
      others.push_back({name, hosts[i]});
  }
  return plan_formation(hosts[own], others);
}

TEST_CASE("in every state of three hosts, one founds exactly if all respond, are in no cluster, and one has "
          "data at most") {
  constexpr std::array<std::string_view, 9> stages{
      peer_stage::empty,   peer_stage::has_data, peer_stage::member,   peer_stage::joining,
      peer_stage::removed, peer_stage::paired,   peer_stage::starting, "",
      "of a later release"};
  for (std::size_t combination = 0; combination < stages.size() * stages.size() * stages.size();
       ++combination) {
    CAPTURE(combination);
    std::vector<msg::peer_status> hosts;
    for (std::size_t i = 0, rest = combination; i < 3; ++i, rest /= stages.size())
      hosts.push_back(status_of(i, stages.at(rest % stages.size())));
    const auto count = [&hosts](std::string_view stage) {
      return std::ranges::count(hosts, stage, &msg::peer_status::stage);
    };
    int founders = 0;
    for (std::size_t own = 0; own < hosts.size(); ++own) {
      const bool has_data = hosts[own].stage == peer_stage::has_data;
      if (!has_data && hosts[own].stage != peer_stage::empty)
        continue;
      const auto step = step_of(hosts, own);
      founders += step.what == action::found ? 1 : 0;
      CHECK((step.what == action::join) == (!has_data && count(peer_stage::member) > 0));
      CHECK((step.what != action::found || has_data || count(peer_stage::has_data) == 0));
    }
    const bool possible =
        count(peer_stage::empty) + count(peer_stage::has_data) == 3 && count(peer_stage::has_data) <= 1;
    CHECK(founders == (possible ? 1 : 0));
  }
}

TEST_CASE("nobody founds while a peer is founding, has other settings or takes itself for another") {
  const std::vector fresh{status_of(0, peer_stage::empty), status_of(1, peer_stage::empty)};
  CHECK(step_of(fresh, 0).what == action::found);
  for (const auto change : {+[](msg::peer_status& one) { one.founding = true; },
                            +[](msg::peer_status& one) { one.settings = "other"; },
                            +[](msg::peer_status& one) { one.peer = "h0:8092"; }}) {
    auto hosts = fresh;
    change(hosts[1]);
    CHECK(step_of(hosts, 0).what == action::wait);
  }
  auto hosts = fresh;
  hosts[0].observer = true;
  CHECK(step_of(hosts, 0).what == action::wait);
  CHECK(step_of(hosts, 1).what == action::found);
  hosts = fresh;
  hosts[0].peer.clear();
  CHECK(step_of(hosts, 0).what == action::wait);
}

TEST_CASE("a host joins neither of two clusters, nor one without an active member") {
  std::vector hosts{status_of(0, peer_stage::empty), status_of(1, peer_stage::member),
                    status_of(2, peer_stage::member)};
  hosts[1].active_url.clear();
  CHECK(step_of(hosts, 0).detail == hosts[2].active_url);
  hosts[2].cluster_id = "other";
  CHECK(step_of(hosts, 0).what == action::wait);
  hosts[2] = status_of(2, peer_stage::empty);
  CHECK(step_of(hosts, 0).detail.find("ha recover") != std::string::npos);
}

TEST_CASE("a host joins only the cluster that its options name") {
  const auto joins = [](std::string name, std::string address, std::string members_option = "10.0.0.9/24") {
    std::vector hosts{status_of(0, peer_stage::empty), status_of(1, peer_stage::member)};
    hosts[0].cluster_name = std::move(name);
    hosts[0].option_address = std::move(address);
    hosts[1].cluster_name = "production";
    hosts[1].cluster_addresses = {"10.0.0.9/24", "10.1.0.9/24@eth1"};
    hosts[1].option_address = std::move(members_option);
    return step_of(hosts, 0).what == action::join;
  };
  CHECK(joins("", "10.0.0.9/24"));
  CHECK(joins("production", "10.1.0.9/16"));
  CHECK_FALSE(joins("staging", "10.0.0.9/24"));
  CHECK_FALSE(joins("", "10.0.0.8/24"));
  CHECK_FALSE(joins("production", "10.0.0.8/24"));
  CHECK(joins("production", "10.0.0.8/24", "10.0.0.8/24"));
  CHECK_FALSE(joins("", "10.0.0.8/24", "10.0.0.8/24"));
}

TEST_CASE("a name that leads to another member is no way in, and no obstacle beside one") {
  std::vector hosts{status_of(0, peer_stage::empty), status_of(7, peer_stage::member),
                    status_of(2, peer_stage::empty)};
  CHECK(step_of(hosts, 0).what == action::wait);
  CHECK(step_of(hosts, 0).detail.find("takes itself for h7:8092") != std::string::npos);
  hosts[2] = status_of(2, peer_stage::member);
  hosts[2].cluster_id = "own";
  CHECK(step_of(hosts, 0).cluster_id == "own");
  CHECK(other_name_of("h1:8092", {}).empty());
  CHECK(other_name_of("h1:8092", {.address = "10.0.0.1:8093"}).empty());
  CHECK(other_name_of("h1:8092", {.address = "h2:8093"}) == "h2");
  CHECK(other_name_of("10.0.0.1:8092", {.peer = "h1:8092", .address = "h1:8093"}).empty());
  CHECK(other_name_of("10.0.0.1:8092", {.peer = "10.0.0.2:8092"}) == "10.0.0.2:8092");
}

TEST_CASE("one host can forbid an empty cluster, but not one with data") {
  std::vector hosts{status_of(0, peer_stage::empty), status_of(1, peer_stage::empty)};
  hosts[1].may_found_empty = false;
  CHECK(step_of(hosts, 0).what == action::wait);
  hosts[1].stage = peer_stage::has_data;
  CHECK(step_of(hosts, 1).what == action::found);
}

TEST_CASE("a member judges each listed peer") {
  using kind = peer_problem::kind;
  using enum peer_standing;
  const auto judged = [](msg::result<msg::peer_status> response, peer_standing standing) {
    return judge_peer(status_of(0, peer_stage::member), {"h1:8092", std::move(response)}, standing).what;
  };
  CHECK(judged(msg::failure("refused"), unlinked) == kind::none);
  CHECK(judged(msg::failure("refused"), no_member) == kind::not_member);
  CHECK(judged(msg::failure(std::string(other_secret_text)), linked) == kind::settings_differ);
  CHECK(judged(status_of(1, peer_stage::empty), unlinked) == kind::not_member);
  CHECK(judged(status_of(1, peer_stage::starting), unlinked) == kind::none);
  CHECK(judged(status_of(1, peer_stage::joining), no_member) == kind::not_member);
  CHECK(judged(status_of(2, peer_stage::member), no_member) == kind::not_member);
  auto other = status_of(1, peer_stage::member);
  CHECK(judged(other, linked) == kind::none);
  other.settings = "other";
  CHECK(judged(other, linked) == kind::settings_differ);
  other.cluster_id = "other";
  CHECK(judged(other, unlinked) == kind::second_cluster);
}

TEST_CASE("a recovered cluster is remembered until its host leaves it") {
  const auto own = status_of(0, peer_stage::member);
  auto other = status_of(1, peer_stage::member);
  other.cluster_id = "next";
  CHECK(successor_at(own, {other.peer, other}, "").empty());
  CHECK(successor_at(own, {other.peer, other}, "next") == "next");
  other.recovered_from = own.cluster_id;
  CHECK(successor_at(own, {other.peer, other}, "") == "next");
  CHECK(successor_at(own, {other.peer, msg::failure("refused")}, "next") == "next");
  CHECK(successor_at(own, {other.peer, status_of(1, peer_stage::starting)}, "next") == "next");
  CHECK(successor_at(own, {other.peer, status_of(1, peer_stage::empty)}, "next").empty());
}

TEST_CASE("an entry names a member by its name or IP address, and by its API port") {
  msg::cluster_facts records;
  auto& member = records.members["id"];
  member.consensus_addr = "[fd00::1]:8093";
  member.api_url = "https://h1:8092";
  CHECK(find_listed_member({{"h1", 8092}, {}}, records) == &member);
  CHECK(find_listed_member({{"alias", 8092}, {"fd00::1"}}, records) == &member);
  CHECK(find_listed_member({{"h1", 9092}, {"fd00::1"}}, records) == nullptr);
  CHECK(find_listed_member({{"h2", 8092}, {"fd00::2"}}, records) == nullptr);
}

TEST_CASE("two polls differ if a peer restarted between them") {
  auto status = status_of(1, peer_stage::empty);
  const std::vector<polled_peer> first{{status.peer, status}};
  CHECK(are_polls_equal(first, first));
  status.instance = "new";
  CHECK_FALSE(are_polls_equal(first, {{status.peer, status}}));
  const std::vector<polled_peer> silent{{status.peer, msg::failure("no response")}};
  CHECK_FALSE(are_polls_equal(silent, silent));
}

TEST_CASE("only an empty host that claims a member's address shows that the member was wiped") {
  msg::member_record member;
  member.consensus_addr = "h1:8093";
  CHECK(shows_wiped_member({.stage = "empty", .address = "h1:8093"}, {"10.0.0.1"}, member));
  CHECK_FALSE(shows_wiped_member({.stage = "empty", .address = "h2:8093"}, {"10.0.0.1"}, member));
  CHECK_FALSE(shows_wiped_member({.stage = "standalone", .address = "h1:8093"}, {"10.0.0.1"}, member));
  CHECK_FALSE(shows_wiped_member({.stage = "member", .address = "h1:8093"}, {"10.0.0.1"}, member));
  member.consensus_addr = "10.0.0.1:8093";
  CHECK(shows_wiped_member({.stage = "empty", .address = "h1:8093"}, {"10.0.0.1"}, member));
  CHECK_FALSE(shows_wiped_member({.stage = "empty", .address = "h2:8093"}, {"10.0.0.2"}, member));
}

TEST_CASE("a host finds itself among the peers") {
  const auto host = host_at({"10.0.0.1/24", "fd00::1/64"}, {"172.17.0.1/16"});
  const auto find = [&host](std::vector<std::string> own_ips, own_address_options own = {}) {
    own.api_port = 8092;
    const auto found =
        find_own_entry({{{"one", 8092}, std::move(own_ips)}, {{"two", 8092}, {"10.0.0.2"}}}, own, host);
    return found ? found->peer + " " + found->bind_ip + " " + found->advertise : "error";
  };
  CHECK(find({"10.0.0.1"}) == "one:8092 10.0.0.1 one");
  CHECK(find({"127.0.1.1"}) == "one:8092 10.0.0.1 one");
  CHECK(find({"fd00::1", "10.0.0.1"}) == "one:8092 10.0.0.1 one");
  CHECK(find({"10.0.0.1", "fd00::1"}, {.cluster_ip = "fd00::9"}) == "one:8092 fd00::1 one");
  CHECK(find({}) == "error");
  CHECK(find({"203.0.113.7"}) == "error");
  CHECK(find({"203.0.113.7"}, {.advertise = "one:9093"}) == "one:8092 10.0.0.1 one:9093");
  CHECK(find({"10.0.0.3"}, {.advertise = "four"}) == " 10.0.0.1 four");
  const std::vector<resolved_peer> local{{{"127.0.0.1", 8092}, {"127.0.0.1"}},
                                         {{"127.0.0.2", 8092}, {"127.0.0.2"}}};
  CHECK(find_own_entry(local, {.bind_ip = "127.0.0.2", .api_port = 8092}, host)->peer == "127.0.0.2:8092");
  CHECK_FALSE(find_own_entry(local, {.api_port = 8092}, host));
}

TEST_CASE("a member follows its name only when its address is gone") {
  const auto bound_after = [](const host_facts& host, const std::vector<std::string>& resolved) {
    msg::ha_state state;
    state.consensus_addr = "one:8093";
    state.bind_addr = "10.0.0.1:8093";
    follow_own_name(state, host, resolved);
    return state.bind_addr;
  };
  CHECK(bound_after(host_at({"10.0.0.1/24", "10.0.0.5/24"}), {"10.0.0.5"}) == "10.0.0.1:8093");
  CHECK(bound_after(host_at({"10.1.0.5/24"}), {"10.1.0.5"}) == "10.1.0.5:8093");
  CHECK(bound_after(host_at({"10.0.0.5/24"}), {"10.0.0.1"}) == "10.0.0.1:8093");
  CHECK(bound_after(host_at({"10.0.0.5/24"}, {"172.17.0.1/16"}), {"127.0.1.1"}) == "10.0.0.5:8093");
  CHECK(bound_after(host_at({}, {"172.17.0.1/16"}), {"127.0.1.1"}) == "10.0.0.1:8093");
}

} // namespace holdfast::cluster::formation_test
