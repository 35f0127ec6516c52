// Which certificate the API's port shows: that of the cluster where clients meet it as a whole, the node's own
// elsewhere.
#include "net/tls/cluster_front.hpp"

#include "net/tls/signature.hpp"
#include "net_fixture.hpp"
#include "tests/unit/timing.hpp"

#include <list>

namespace holdfast::net::test {

TEST_CASE("the local address, the name asked for and the cluster's settings choose the certificate") {
  const cluster_front none;
  const cluster_front address{"10.0.0.9", false};
  const cluster_front six{"fd00:0::9", false};
  const cluster_front balanced{"192.0.2.9", true};
  CHECK(choose_identity("10.0.0.9", "", none) == api_identity::own);
  CHECK(choose_identity("", "", none) == api_identity::own);
  CHECK(choose_identity("10.0.0.9", "", address) == api_identity::of_cluster);
  CHECK(choose_identity("::ffff:10.0.0.9", "www.example.org", address) == api_identity::of_cluster);
  CHECK(choose_identity("10.0.0.1", "", address) == api_identity::own);
  CHECK(choose_identity("::ffff:10.0.0.1", "", address) == api_identity::own);
  CHECK(choose_identity("fd00::9", "", six) == api_identity::of_cluster);
  CHECK(choose_identity("10.0.0.1", "", balanced) == api_identity::of_cluster);
  for (const auto& front : {none, address, balanced}) {
    CHECK(choose_identity("10.0.0.9", cluster_server_name, front) == api_identity::to_members);
    CHECK(choose_identity("10.0.0.9", node_server_name, front) == api_identity::own);
  }
}

TEST_CASE("a certificate is made for host names and addresses alone, and answers for these in any order") {
  const auto names = names_among({"10.0.0.9", "node-1.example.org", "testers", "10.0.0.9", "testers", "",
                                  "two words", "a,IP:10.0.0.1", "fd00:0::9"});
  CHECK(names.dns == std::vector<std::string>{"node-1.example.org", "testers"});
  CHECK(names.ips == std::vector<std::string>{"10.0.0.9", "fd00:0::9"});
  const auto shown = read_certificate(make_self_signed(names).cert);
  CHECK(answers_for(shown.info(), names));
  CHECK(answers_for(shown.info(), names_among({"fd00::9", "testers", "10.0.0.9", "node-1.example.org"})));
  CHECK_FALSE(answers_for(shown.info(), names_among({"10.0.0.9", "node-1.example.org", "testers"})));
  CHECK_FALSE(
      answers_for(shown.info(), names_among({"fd00::8", "testers", "10.0.0.9", "node-1.example.org"})));
}

namespace {

/// A node with a certificate of its own, which listens at two addresses.
struct shown_world {
  asio::io_context io{1};
  std::shared_ptr<tls_slot> peers = std::make_shared<tls_slot>(nullptr);
  std::shared_ptr<tls_slot> slot = std::make_shared<tls_slot>(make_api_context(test_pem(), peers));
  http_server server{io.get_executor(), slot,
                     [](std::shared_ptr<http_exchange> exchange) -> asio::awaitable<void> {
                       http_response response;
                       co_await exchange->respond(std::move(response));
                     }};
  net_address own_address = server.listen({"127.0.0.2", 0});
  net_address virtual_address = server.listen({"127.0.0.9", 0});
  std::list<http_client> clients; ///< one a call: a kept connection keeps its certificate

  /// SHA-256 of what a new connection gets.
  std::string shown_at(const net_address& at, bool own_certificate = false) {
    auto& client = clients.emplace_back(io.get_executor());
    http_url where;
    where.host = at.ip;
    where.port = at.port;
    where.own_certificate = own_certificate;
    within(io, [&]() -> asio::awaitable<void> {
      const client_request request;
      const auto answer = co_await client.send(where, request, timing::deadline, 1000);
      CHECK(answer.status == 200);
    });
    return client.last_fingerprint();
  }
};

} // namespace

TEST_CASE(
    "clients get the cluster's certificate at the virtual address, and the node's where they ask for it") {
  shown_world node;
  const auto pair = make_self_signed(names_among({"127.0.0.9", "testers"}));
  const auto context = make_api_context(pair, node.peers, node.slot);
  const auto own = pem_fingerprint(test_pem().cert);
  const auto of_cluster = pem_fingerprint(pair.cert);
  CHECK(node.shown_at(node.virtual_address) == own);
  node.slot->set_cluster({"127.0.0.9", false}, context);
  CHECK(node.shown_at(node.virtual_address) == of_cluster);
  CHECK(node.shown_at(node.virtual_address, true) == own);
  CHECK(node.shown_at(node.own_address) == own);
  node.slot->set_cluster({"192.0.2.9", true}, context); // behind a balancer
  CHECK(node.shown_at(node.own_address) == of_cluster);
  CHECK(node.shown_at(node.own_address, true) == own);
  node.slot->set_cluster({}, nullptr);
  CHECK(node.shown_at(node.virtual_address) == own);
}

} // namespace holdfast::net::test
