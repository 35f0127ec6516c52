// What the API says of the node itself (contract §7).
#include "actors/api/system/system_json.hpp"
#include "net/tls/api_certificate.hpp"
#include "tests/unit/api/system_world.hpp"
#include "util/limits.hpp"

#include <set>

using namespace holdfast;
using namespace holdfast::api;
using namespace holdfast::api::system_test;

TEST_CASE("§7.1 info has every key, no null, and no secret") {
  system_world world;
  const auto body = world.get("info").body;
  const auto doc = parsed(body);
  std::set<std::string> keys;
  for (const auto& member : doc.GetObject()) {
    keys.emplace(json::text(member.name));
    CHECK_FALSE(member.value.IsNull());
  }
  const std::set<std::string> wanted = {"arch",
                                        "os",
                                        "version",
                                        "id",
                                        "local_id",
                                        "ha_id",
                                        "api_port",
                                        "file_port",
                                        "secure_file_port",
                                        "dhcp_port",
                                        "binl_port",
                                        "tftp_port",
                                        "tftp_enabled",
                                        "dhcp_enabled",
                                        "binl_enabled",
                                        "prov_enabled",
                                        "secure_prov_enabled",
                                        "address",
                                        "server_hostname",
                                        "manager",
                                        "stats",
                                        "features",
                                        "scopes",
                                        "License",
                                        "errors",
                                        "ha_enabled",
                                        "ha_virtual_address",
                                        "ha_is_active",
                                        "ha_status",
                                        "ha_active_id",
                                        "ha_consensus_id",
                                        "uuid",
                                        "dns_enabled",
                                        "dns_port",
                                        "ha_passive_state",
                                        "vip",
                                        "limits",
                                        "ClusterState"};
  CHECK(keys == wanted);
  CHECK(json::text_at(doc, "ha_status") == "Up");
  CHECK(json::text_at(doc, "ha_id") == json::text_at(doc, "id"));
  CHECK(json::flag_at(doc, "ha_is_active"));
  for (const char* list : {"stats", "features", "errors", "ha_passive_state"})
    CHECK(doc[list].IsArray());
  CHECK(doc["errors"].Empty());
  CHECK(doc["scopes"]["users"].HasMember("token"));
}

TEST_CASE("info tells the node's limits") {
  system_world world;
  const auto body = world.get("info").body;
  const auto doc = parsed(body);
  const auto* limits = json::member(doc, "limits");
  REQUIRE(limits != nullptr);
  CHECK(limits->MemberCount() == std::size(msg::limit_table));
  const auto* strangers = json::member(*limits, "strangers-an-address");
  REQUIRE(strangers != nullptr);
  CHECK(json::member(*strangers, "value")->GetUint() == msg::limit("strangers-an-address"));
  CHECK(json::text_at(*strangers, "unit") == "connections");
}

TEST_CASE("LIC-05, LIC-07 info tells the entitlement on the active alone, and warns of a date that passed") {
  system_world world;
  CHECK(world.get("info").body.find(R"("License":{"Licenses":[]})") != std::string::npos);
  auto& facts = world.node->entitlement.emplace();
  facts.reason = "The entitlement does not name endpoint b";
  facts.features = {"ha"};
  facts.endpoints = {"a"};
  facts.ha_id = "site";
  facts.soft_expires = "2030-01-01T00:00:00Z";
  facts.active = facts.expired = true;
  facts.warning = "The entitlement's term ended";
  const auto told = world.get("info").body;
  CHECK(told.find(
            R"("License":{"Valid":false,"Reason":"The entitlement does not name endpoint b",)"
            R"("Features":["ha"],"Endpoints":["a"],"HaID":"site","SoftExpireDate":"2030-01-01T00:00:00Z",)"
            R"("Licenses":[{"Name":"ha","SoftExpireDate":"2030-01-01T00:00:00Z","Active":true,)"
            R"("Expired":true}]})") != std::string::npos);
  CHECK(told.find(R"("errors":["The entitlement's term ended"])") != std::string::npos);
  CHECK(world.get("users/rocketskates/token").body.find(R"("HaID":"site")") != std::string::npos);
  world.node->answer->active_id = "somebody-else";
  const auto passive = world.get("info").body;
  CHECK(passive.find(R"("License":{"Licenses":[]})") != std::string::npos);
  CHECK(passive.find(R"("errors":[])") != std::string::npos);
}

TEST_CASE("STA-01..STA-06, STA-12 a stand-alone node answers every status call") {
  system_world world;
  const std::string id = "\"01234567-89ab-cdef-0123-456789abcdef\"";
  CHECK(world.get("system/consensus/id").body == id);
  CHECK(world.get("system/consensus/leader").body == id);
  CHECK(world.get("system/consensus/active").body == id);
  CHECK(world.get("system/consensus/peers").body ==
        "[{\"ConsensusID\":" + id +
            R"(,"VirtInterface":"","VirtInterfaceScript":"","ConsensusAddr":"","ApiUrl":"",)" +
            R"("Passive":false,"Observer":false,"Offline":false,"LastArtifactCommitHandled":0}])");
  CHECK(world.call("POST", "system/consensus/failOverSafe").body == "false");
  // STA-10: also without consensus.
  world.node->answer.reset();
  CHECK(world.get("system/consensus/id").body == id);
  CHECK(world.get("system/consensus/leader").body == "\"\"");
  CHECK(world.get("system/consensus/fullstate").status == 200);
}

TEST_CASE(
    "architecture §7 ready: with a store that is filled, a leader, and, as the leader, the active role") {
  system_world w;
  w.login.clear();
  const auto ready = [&w] { return w.get("/health/ready").status == 200; };
  const auto active = [&w] { return w.get("/health/active").status == 200; };
  CHECK(ready());
  CHECK(active());
  w.node->answer->active_id.clear(); // elected a moment ago
  CHECK_FALSE(ready());
  CHECK_FALSE(active());
  w.node->answer->leader_id = "another"; // a passive serves its reads whoever is active there
  CHECK(ready());
  CHECK_FALSE(active());
  w.node->answer->leader_id.clear();
  CHECK_FALSE(ready());
  w.node->answer.reset(); // consensus does not answer
  CHECK_FALSE(ready());
  CHECK_FALSE(active());
}

TEST_CASE("architecture §7 a node whose state cannot be read, or holds no user yet, is not ready") {
  system_world w;
  w.login.clear();
  CHECK(w.get("/health/ready").status == 200);
  w.store->serving = false;
  CHECK(w.get("/health/ready").status == 503);
  w.store->serving = true;
  auto tx = std::make_shared<msg::transaction>();
  tx->principal = "test";
  tx->mutations.push_back({"users", "rocketskates", std::nullopt});
  asio::co_spawn(w.loop, w.store->write(tx), asio::detached);
  w.until([&w] { return w.store->store.view()->count("users") == 0; });
  CHECK(w.get("/health/ready").status == 503);
}

TEST_CASE("B-11 a node that was restored is not ready before it can issue tokens") {
  system_world w;
  w.login.clear();
  w.node->answer->members.resize(1);
  CHECK(w.get("/health/ready").status == 200);
  auto tx = std::make_shared<msg::transaction>();
  tx->principal = "test";
  tx->mutations.push_back({"_secrets", "baseTokenSecret", std::nullopt});
  asio::co_spawn(w.loop, w.store->write(tx), asio::detached);
  w.until([&w] { return !w.store->store.view()->get("_secrets", "baseTokenSecret"); });
  CHECK(w.get("/health/ready").status == 503);
}

TEST_CASE("C-06, STA-05, STA-06 secrets are told in the introduction alone, and to superusers alone") {
  system_world world;
  world.add_user("anna", "pass word", "[]");
  for (const char* path :
       {"info", "system/consensus/state", "system/consensus/fullstate", "system/consensus/peers",
        "users/rocketskates/token", "/metrics", "system/actors"}) {
    const auto body = world.get(path).body;
    CHECK(body.find("the-cluster-token") == std::string::npos);
    CHECK(body.find("the-root-key") == std::string::npos);
  }
  world.node->cluster_says.body = msg::node_settings{*world.node->state, msg::secrets::keep};
  const auto intro = world.get("system/consensus/introduction").body;
  CHECK(intro.find("\"Token\":\"the-cluster-token\"") != std::string::npos);
  CHECK(intro.find("\"Key\":\"the-root-key\"") != std::string::npos);
  world.login = system_world::basic("anna", "pass word");
  CHECK(world.get("system/consensus/introduction").status == 403);
  CHECK(world.get("system/cert").status == 403);
}

TEST_CASE("a new certificate is the cluster's, or the node's where there is no cluster; a wrong one changes "
          "nothing") {
  system_world world;
  const auto good = net::make_self_signed({});
  const auto post = [&](const std::string& cert) {
    return world.call("POST", "system/cert",
                      R"({"Cert":")" + net::to_base64(cert) + R"(","Key":")" + net::to_base64(good.key) +
                          "\"}");
  };
  CHECK(post(good.cert).status == 200);
  CHECK(world.node->own_certificate == good.cert);
  CHECK(world.node->cluster_calls.empty());
  auto member = std::make_shared<msg::ha_state>(*world.node->state);
  member->consensus_enabled = true;
  world.node->state = member;
  world.node->own_certificate.clear();
  CHECK(post("bad").status == 422);
  CHECK(world.node->cluster_calls.empty());
  CHECK(post(good.cert).status == 200);
  CHECK(world.node->cluster_calls == std::vector<std::string>{"certificate"});
  CHECK(world.node->own_certificate.empty());
  world.node->cluster_says = {msg::outcome::unavailable, {"The certificate was not replaced"}};
  CHECK(post(good.cert).status == 503);
}

TEST_CASE("STA-08, B-04 failOverSafe waits between 50 ms and 5 s and refuses the rest") {
  system_world world;
  for (const char* good : {"50ms", "3", "5s", "0.5"})
    CHECK(world.call("POST", "system/consensus/failOverSafe?waitFor=" + std::string(good)).status == 200);
  for (const char* bad : {"6s", "10ms", "cow", "-1"})
    CHECK(world.call("POST", "system/consensus/failOverSafe?waitFor=" + std::string(bad)).status == 406);
}

TEST_CASE("REM-04, C-05 a refusal of the cluster reaches raw HTTP in the contract's shape") {
  system_world world;
  world.node->cluster_says = {msg::outcome::conflict, {"This is the active node; hand over first"}};
  const auto refused = world.call("DELETE", "system/consensus/node/01234567-89ab-cdef-0123-456789abcdef");
  CHECK(refused.status == 409);
  CHECK(refused.body.find("\"Messages\":[\"This is the active node; hand over first\"],\"Code\":409") !=
        std::string::npos);
  CHECK(world.call("POST", "system/passive").status == 409);
  REQUIRE(world.node->cluster_calls.size() == 1); // without a cluster there is nobody to hand over to
  CHECK(world.node->cluster_calls.front() == "remove 01234567-89ab-cdef-0123-456789abcdef");
  world.add_user("anna", "pass word", "[]");
  world.login = system_world::basic("anna", "pass word");
  CHECK(world.call("DELETE", "system/consensus/node/01234567-89ab-cdef-0123-456789abcdef").status == 403);
  CHECK(world.node->cluster_calls.size() == 1);
}

// What may be set while the node runs (contract §7.3).
TEST_CASE("§7.3 preferences: defaults, partial changes, refusals, no secrets") {
  system_world world;
  const auto all = world.get("prefs").body;
  CHECK(all.find(R"("defaultBootEnv":"local")") != std::string::npos);
  CHECK(all.find(R"("knownTokenTimeout":"3600")") != std::string::npos);
  CHECK(all.find("Secret") == std::string::npos);
  CHECK(world.call("POST", "prefs", "{}").body == all);
  CHECK(world.call("POST", "prefs", R"({"greg":"x"})").body ==
        error_text("prefs", "", "POST", {"Unknown Preference greg"}, 422));
  CHECK(world.call("POST", "prefs", R"({"baseTokenSecret":"short"})").body ==
        error_text("prefs", "", "POST", {"baseTokenSecret: Must be 32 bytes long"}, 422));
  CHECK(world.call("POST", "prefs", R"({"logLevel":"2","greg":"x"})").status == 422);
  CHECK(world.get("prefs").body == all); // nothing changed
  const auto changed = world.call("POST", "prefs", R"({"logLevel":"2","defaultStage":"local"})").body;
  CHECK(changed.find(R"("logLevel":"debug")") != std::string::npos);
  CHECK(changed.find(R"("defaultStage":"local")") != std::string::npos);
  CHECK(world.get("prefs").body == changed);
  CHECK(world.call("POST", "prefs", R"({"logLevel":2})").status == 400);
}

TEST_CASE("a node that becomes active gives the tasks and machines of earlier releases their feature flags") {
  const auto routing = std::make_shared<runtime::watched_value<msg::routing_view_ptr>>();
  system_world world(routing);
  const auto store_old = [&world] {
    auto old = std::make_shared<msg::transaction>();
    old->mutations.push_back({"tasks", "old", R"({"Meta":{},"Name":"old"})"});
    asio::co_spawn(world.loop, world.store->write(old), asio::detached);
    world.until([&world] { return world.loop.poll() == 0; });
  };
  store_old();
  const auto becomes = [&routing](bool active) {
    auto now = std::make_shared<msg::routing_view>();
    now->active = active;
    routing->set(std::move(now));
  };
  const auto has_flag = [&world] {
    return world.store->store.view()->get("tasks", "old")->json.find("sane-exit-codes") != std::string::npos;
  };
  becomes(true);
  world.until(has_flag);
  // Another member had the role meanwhile, of a release that does not know of flags.
  becomes(false);
  store_old();
  CHECK_FALSE(has_flag());
  becomes(true);
  world.until(has_flag);
}

TEST_CASE("contract 5.1: the active node deletes old jobs by itself, more than one write holds, and a "
          "passive none") {
  const auto routing = std::make_shared<runtime::watched_value<msg::routing_view_ptr>>();
  system_world world(routing);
  const auto becomes = [&routing](bool active) {
    auto now = std::make_shared<msg::routing_view>();
    now->active = active;
    routing->set(std::move(now));
  };
  const auto store_jobs = [&world](int count) {
    auto jobs = std::make_shared<msg::transaction>();
    for (int n = 0; n < count; ++n) {
      const auto key = "00000000-0000-0000-0000-00000000" + std::to_string(1000 + n);
      jobs->mutations.push_back(
          {"jobs", key, R"({"Machine":"gone","State":"finished","Uuid":")" + key + "\"}"});
    }
    asio::co_spawn(world.loop, world.store->write(jobs), asio::detached);
    world.until([&] { return world.store->store.view()->count("jobs") == static_cast<std::size_t>(count); });
  };
  store_jobs(1200);
  becomes(false);
  for (int turn = 0; turn < 20; ++turn)
    world.loop.run_one_for(std::chrono::milliseconds(5));
  CHECK(world.store->store.view()->count("jobs") == 1200);
  becomes(true);
  world.until([&] { return world.store->store.view()->count("jobs") == 0; });
  store_jobs(3);
  for (int turn = 0; turn < 20; ++turn)
    world.loop.run_one_for(std::chrono::milliseconds(5));
  CHECK(world.store->store.view()->count("jobs") == 3); // not every few seconds
  world.now_ms += 11 * 60 * 1000;
  world.until([&] { return world.store->store.view()->count("jobs") == 0; });
}

TEST_CASE("preferences that name an object: one that does not exist is refused, and nothing is stored") {
  system_world world;
  const auto before = world.get("prefs").body;
  CHECK(
      world
          .call(
              "POST", "prefs",
              R"({"defaultBootEnv":"a","defaultStage":"b","defaultWorkflow":"c","unknownBootEnv":"d","logLevel":"info"})")
          .body ==
      error_text("prefs", "", "POST",
                 {"defaultBootEnv: Bootenv a does not exist", "defaultStage: Stage b does not exist",
                  "defaultWorkflow: Workflow c does not exist", "unknownBootEnv: Bootenv d does not exist"},
                 422));
  CHECK(world.get("prefs").body == before);
  CHECK(world.call("POST", "workflows", R"({"Name":"deploy","Stages":["none"]})").status == 201);
  CHECK(world.call("POST", "prefs", R"({"defaultWorkflow":"deploy"})").status == 200);
  CHECK(world.call("POST", "prefs", R"({"defaultWorkflow":""})").status == 200);
  CHECK(world.get("prefs").body == before);
}

TEST_CASE("architecture §9 the actor tree, and the superuser's hand on it") {
  system_world world;
  CHECK(world.get("system/actors").body.find(R"({"Name":"replay","Parent":"node","State":"running")") == 1);
  CHECK(world.get("system/actors/replay").body.front() == '{');
  CHECK(world.get("system/actors/replay").body.find(R"("MeanNs":150000000)") != std::string::npos);
  CHECK(world.get("system/actors/none").body == error_text("actors", "none", "GET", {"Not Found"}, 404));
  CHECK(world.call("POST", "system/actors/replay/kill").status == 200);
  CHECK(world.call("POST", "system/actors/none/kill").status == 409);
  CHECK(world.call("POST", "system/actors/replay/hug").status == 404);
  REQUIRE(world.node->controlled.size() == 2);
  CHECK(world.node->controlled[0] == std::pair<std::string, std::string>("kill", "replay"));
  const auto text = world.get("/metrics");
  CHECK(text.content_type.starts_with("text/plain"));
  CHECK(text.body.find("holdfast_actor_busy_seconds_total{actor=\"replay\"} 1.500000000\n") !=
        std::string::npos);
  CHECK(text.body.find("# TYPE holdfast_consensus_term gauge\nholdfast_consensus_term 0\n") !=
        std::string::npos);
  CHECK(text.body.find("holdfast_objects{prefix=\"users\"} 1\n") != std::string::npos);
}

TEST_CASE("a supervisor that does not respond is not reported as an empty list of actors") {
  system_world world;
  world.node->rows.clear();
  CHECK(world.get("system/actors").status == 503);
  CHECK(world.get("system/actors/replay").status == 503);
}

TEST_CASE("what grows with use has a number among the metrics") {
  system_world world;
  const auto text = world.get("/metrics").body;
  for (const std::string name : {"store_nodes", "store_nodes_waiting", "store_answers", "store_answers_bytes",
                                 "job_log_bytes", "job_log_limit_bytes", "backup_bytes"}) {
    INFO(name);
    CHECK(text.find("\nholdfast_" + name + " ") != std::string::npos);
  }
}

TEST_CASE("TLS-04 the metrics tell the dates of roots, certificates and token, and who was not believed") {
  system_world world;
  CHECK(world.get("/metrics").body.find("holdfast_trust_") == std::string::npos); // a node that is alone
  auto& trust = world.node->trust_says;
  trust.roots.push_back(
      {.number = 8, .fingerprint = "ab", .made_s = 1, .ends_s = 1900, .signs = true, .believed = {}});
  trust.roots.push_back(
      {.number = 7, .fingerprint = "cd", .made_s = 1, .ends_s = 1800, .signs = false, .believed = {}});
  trust.behind = {"c"};
  trust.rotations["age"] = 3;
  trust.token_ends_s = 1700;
  auto& own = world.node->own_trust;
  own.certificate_ends_s = 1600;
  own.renewed = 2;
  own.refused["wrong_key"] = 5;
  own.clocks_ahead["b"] = -1250;
  const auto text = world.get("/metrics").body;
  for (const std::string line :
       {"holdfast_trust_root_ends_seconds{root=\"8\",signs=\"true\"} 1900",
        "holdfast_trust_root_ends_seconds{root=\"7\",signs=\"false\"} 1800",
        "holdfast_certificate_ends_seconds{which=\"member\"} 1600",
        "holdfast_cluster_token_ends_seconds 1700", "holdfast_trust_members_behind 1",
        "holdfast_trust_rotations_total{why=\"age\"} 3", "holdfast_trust_renewed_total 2",
        "holdfast_trust_refused_total{why=\"wrong_key\"} 5",
        "holdfast_peer_clock_offset_seconds{peer=\"b\"} -1.250000000"}) {
    INFO(line);
    CHECK(text.find("\n" + line + "\n") != std::string::npos);
  }
}

TEST_CASE("VIP the address stands in info and among the metrics, when there is one to guard") {
  system_world world;
  CHECK(world.get("/metrics").body.find("holdfast_vip_") == std::string::npos);
  CHECK(world.get("info").body.find(R"("vip":{"mode":"none","address":"")") != std::string::npos);
  auto state = std::make_shared<msg::ha_state>(*world.node->state);
  state->consensus_enabled = true;
  state->virt_addr = "10.0.0.9/24";
  state->virt_interface = "c0";
  world.node->state = state;
  world.node->answer->term = 9;
  auto& vip = world.node->address.emplace();
  vip.managed = vip.holding = vip.guard_ready = true;
  vip.epoch = 9;
  vip.lease_left_ms = 320;
  vip.announced_ms = 4000;
  vip.conflicts = 3;
  vip.conflict_mac = "02:00:00:00:00:09";
  vip.conflict_ms = 77;
  vip.tickets_refused = 5;
  const auto info = world.get("info").body;
  CHECK(info.find(R"("vip":{"mode":"address","address":"10.0.0.9/24","interface":"c0","holder":")" +
                  state->consensus_id +
                  R"(","holding":true,"epoch":9,"lease_left_ms":320,"link_up":true,"trouble":"",)"
                  R"("last_error":"","last_announcement_ago_ms":4000,"guard":{"ready":true,"missing":"",)"
                  R"("restarts":0},"conflicts":{"count":3,"mac":"02:00:00:00:00:09","ago_ms":77}})") !=
        std::string::npos);
  const auto text = world.get("/metrics").body;
  for (const char* line :
       {"holdfast_vip_holding 1\n", "holdfast_vip_epoch 9\n", "holdfast_vip_lease_left_seconds 0.320000000\n",
        "holdfast_vip_conflicts_total 3\n",
        "# TYPE holdfast_vip_tickets_refused_total counter\n"
        "holdfast_vip_tickets_refused_total 5\n"}) {
    INFO(line);
    CHECK(text.find(line) != std::string::npos);
  }
}

TEST_CASE("architecture §9 a rate is what happened since the last look, at first the mean of a life") {
  actor_rates rates;
  std::vector<msg::actor_row> rows(1);
  rows[0].name = "replay";
  rows[0].started_ms = 100'000;
  rows[0].messages = 50;
  CHECK(rates.per_second(rows, 110'000)[0] == doctest::Approx(5));
  rows[0].messages = 70;
  CHECK(rates.per_second(rows, 110'500)[0] == doctest::Approx(70 / 10.5)); // too soon after the first look
  rows[0].messages = 150;
  CHECK(rates.per_second(rows, 112'000)[0] == doctest::Approx(50));
  rows[0].messages = 153; // restarted; its counters go on
  rows[0].earlier_messages = 150;
  rows[0].started_ms = 113'000;
  CHECK(rates.per_second(rows, 114'000)[0] == doctest::Approx(3));
  CHECK(rates.per_second({}, 115'000).empty());
}

TEST_CASE("WAL-09 the log's digest is shown at any index, with the reason when it is not there") {
  system_world world;
  const auto newest = world.get("system/consensus/verify");
  CHECK(newest.status == 200);
  CHECK(newest.body.find("\"Index\":40,\"Chain\":\"abc00028\",\"Error\":\"\"") != std::string::npos);
  CHECK(world.get("system/consensus/verify?index=7").body.find("\"Chain\":\"abc00007\"") !=
        std::string::npos);
  CHECK(world.get("system/consensus/verify?index=41").body.find("\"Chain\":\"\"") != std::string::npos);
  CHECK(world.get("system/consensus/verify?index=fred").status == 406);
  world.node->log_down = true;
  CHECK(world.get("system/consensus/verify").status == 503);
}
