// A member requests newer roots from another one over loopback, while its own identity may change.
#include "actors/cluster/trust_exchange.hpp"
#include "actors/cluster/upkeep/trust_watch.hpp"
#include "actors/protocol/outcome_status.hpp"
#include "crypto/trust_roots.hpp"
#include "net/tls/signature.hpp"
#include "tests/unit/net/net_fixture.hpp"
#include "util/base64.hpp"
#include "util/json_fields.hpp"

#include <doctest/doctest.h>

namespace holdfast::cluster {
namespace {

constexpr raft::node_id outdated_id{1, 1};
constexpr raft::node_id current_id{1, 2};

struct trust_member {
  trust_member(boost::asio::io_context& io, raft::node_id self, std::uint64_t root_number) {
    config.executor = io.get_executor();
    config.own_fingerprint = [] { return net::pem_fingerprint(net::test::test_pem().cert); };
    msg::ha_state state;
    state.consensus_enabled = true;
    state.roots = {net::to_root(net::make_root("cluster", std::chrono::system_clock::now(), root_number))};
    known.state = std::make_shared<const msg::ha_state>(state);
    set_identity(self, {7, 7});
  }

  void set_identity(raft::node_id self, raft::cluster_id cluster_id) {
    msg::members_info members;
    members.self = self;
    members.cluster = cluster_id;
    members.members = {{outdated_id, "127.0.0.1:1", true, false}, {current_id, "127.0.0.1:2", true, false}};
    known.set_members(std::make_shared<const msg::members_info>(std::move(members)));
  }

  void add_record(const trust_member& other, const std::string& api_url) {
    msg::cluster_facts records;
    auto& record = records.members["other"];
    record.raft_id = other.known.own_raft_id();
    record.public_key = net::to_base64(other.config.member_key.public_raw());
    record.api_url = api_url;
    known.set_records(records);
  }

  /// Nothing can be created below /dev/null, so new roots stay in memory.
  cluster_config config = [] {
    cluster_config out;
    out.base_root = "/dev/null";
    return out;
  }();
  known_facts known{loaded_facts{}};
  own_node node{config, known};
  own_files files{config, known};
  member_client others{config, known, node};
  cluster_tools tools{config, known, node, files, others};
  trust_exchange exchange{tools};
};

class trust_renewal {
public:
  /// `change` runs before the response to that request (1 or 2), or before the first request (0).
  trust_renewal(int request, std::function<void(trust_member&)> change)
      : requests_until_change_(request), change_(std::move(change)) {
    outdated_.add_record(current_, "https://127.0.0.1:" + std::to_string(server_.at.port));
    current_.add_record(outdated_, {});
    outdated_.known.untrusted = {to_string(current_id)};
  }

  bool adopts_roots() {
    change_if_due();
    net::test::within(server_.io,
                      [this]() -> boost::asio::awaitable<void> { co_await outdated_.exchange.renew(); });
    REQUIRE(requests_until_change_ < 0);
    return outdated_.known.state->roots == current_.known.state->roots;
  }

private:
  void change_if_due() {
    if (requests_until_change_-- == 0)
      change_(outdated_);
  }

  boost::asio::awaitable<void> respond(std::shared_ptr<net::http_exchange> http) {
    const auto body = co_await http->read_body(4096);
    auto call = json::decode<msg::exchange_trust>(body.value_or("")).value_or(msg::exchange_trust{});
    const auto answer = co_await current_.exchange.answer(std::move(call));
    change_if_due();
    net::http_response response;
    response.status = protocol::to_status(answer.status);
    response.body = json::encode(answer.body);
    co_await http->respond(std::move(response));
  }

  int requests_until_change_;
  std::function<void(trust_member&)> change_;
  net::test::server_fixture server_{
      [this](std::shared_ptr<net::http_exchange> http) { return respond(std::move(http)); }};
  trust_member outdated_{server_.io, outdated_id, 1};
  trust_member current_{server_.io, current_id, 2};
};

} // namespace

TEST_CASE("TLS-07 a member adopts newer roots only if it keeps its identity during the exchange") {
  for (const int request : {1, 2}) {
    CAPTURE(request);
    CHECK(trust_renewal(request, [](trust_member& one) {
            one.set_identity(outdated_id, {7, 7});
          }).adopts_roots());
    CHECK_FALSE(trust_renewal(request, [](trust_member& one) {
                  one.set_identity(outdated_id, {8, 8});
                }).adopts_roots());
    CHECK_FALSE(trust_renewal(request, [](trust_member& one) {
                  one.set_identity({2, 1}, {7, 7});
                }).adopts_roots());
  }
}

TEST_CASE("TLS-07 a restart of consensus ends the exchange at any step") {
  for (const int request : {0, 1, 2}) {
    CAPTURE(request);
    CHECK_FALSE(
        trust_renewal(request, [](trust_member& one) { one.known.set_members(nullptr); }).adopts_roots());
  }
}

TEST_CASE("a refusal just after a member got a new key is not held against the new key") {
  const auto refusals_shown = [](const char* key) {
    boost::asio::io_context io;
    trust_member self(io, outdated_id, 1);
    msg::cluster_facts records;
    auto& record = records.members["other"];
    record.consensus_id = "other";
    record.raft_id = to_string(current_id);
    record.public_key = "first";
    self.known.set_records(records);
    trust_watch watch(self.tools);
    watch.look();
    record.public_key = key;
    self.known.set_records(records);
    self.known.refusals->note({net::refusal::wrong_key, record.raft_id, 1, "wrong key"});
    watch.look();
    msg::member_health health;
    watch.write_health(health);
    return health.refused.size();
  };
  CHECK(refusals_shown("first") == 1);
  CHECK(refusals_shown("second") == 0);
}

} // namespace holdfast::cluster
