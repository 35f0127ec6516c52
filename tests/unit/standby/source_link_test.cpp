// The first contact between its two ends, over TLS. Requirements: CFG-05, CFG-11, TOK-05, D-16.
#include "actors/protocol/outcome_status.hpp"
#include "actors/runtime/spawn_function.hpp"
#include "actors/standby/sink/contact_call.hpp"
#include "actors/standby/sink/contact_host.hpp"
#include "crypto/api_token.hpp"
#include "net/http/http_server.hpp"
#include "net/tls/api_certificate.hpp"
#include "net/tls/signature.hpp"
#include "store/cluster_records.hpp"
#include "store/object_store.hpp"
#include "store/system_secrets.hpp"
#include "tests/unit/runtime/loop_fixture.hpp"
#include "util/json_fields.hpp"
#include "util/wall_clock.hpp"

#include <doctest/doctest.h>

#include <optional>

namespace holdfast::standby {

namespace {

using boost::asio::awaitable;

constexpr const char* shared_text = "the same text on both nodes";
constexpr const char* active_id = "11111111-1111-4111-8111-111111111111";
constexpr const char* passive_id = "22222222-2222-4222-8222-222222222222";

/// An active node as far as a newcomer meets it.
class met_node {
public:
  met_node() {
    const auto store = runtime::spawn_function(loop_.host.system(), [this]() -> caf::behavior {
      return {[this](msg::write_atom, const msg::transaction_ptr& what) {
                written = what;
                store_.apply(++index_, msg::transaction(*what));
                return applied();
              },
              [this](msg::read_atom, msg::consistency) {
                return msg::read_result{store_.view(), {}};
              },
              [](msg::gate_atom, std::uint32_t) { return applied(); }};
    });
    config_.executor = loop_.io.get_executor();
    config_.ask = &loop_.host.ask();
    config_.replay = caf::actor_cast<msg::replay_group_actor>(store);
    config_.options.token = shared_text;
    config_.ha_state = [this] { return std::make_shared<const msg::ha_state>(state); };
    config_.keep_trust = [this](pair_trust trust) { return keep(std::move(trust)); };
    facts_.paired = true;
    facts_.role.role = msg::standby_role::active;
    state.ha_id = "pair";
    state.consensus_id = active_id;
    host_.emplace(standby_tools{config_, facts_, [] {}, {}});
    loop_.run(open());
  }
  ~met_node() { loop_.run(shut()); }

  contact_result meet(const std::string& token, const std::string& ha_id) {
    contact_wish wish;
    wish.url = "https://127.0.0.1:" + std::to_string(port_) + "/";
    wish.token = token;
    wish.own_node = passive_id;
    wish.ha_id = ha_id;
    wish.record = {"host", "https://127.0.0.1:1/", "key", msg::stream_purpose::standby};
    return loop_.run(make_contact(loop_.io.get_executor(), std::move(wish)));
  }

  /// A token of that user, as everybody gets one for himself.
  std::string token_of(const std::string& user, const std::string& roles) {
    const msg::system_secrets secrets{"signs", "grants"};
    msg::transaction tx;
    const std::string prefix(msg::cluster_secrets_prefix);
    tx.mutations.push_back(
        {prefix, std::string(msg::base_token_secret), msg::secret_json(secrets.base_token)});
    tx.mutations.push_back(
        {prefix, std::string(msg::system_grantor_secret), msg::secret_json(secrets.system_grantor)});
    tx.mutations.push_back(
        {"users", user, R"({"Name":")" + user + R"(","Secret":"own","Roles":[)" + roles + "]}"});
    store_.apply(++index_, std::move(tx));
    net::token_claims claims;
    claims.user = claims.grantor = user;
    claims.expires_s = msg::wall_ms() / 1000 + 60;
    claims.user_ref = net::secret_reference(secrets, user, "own");
    claims.grantor_ref = net::grantor_reference(secrets, user, "own");
    return net::issue_token(secrets, claims);
  }

  msg::ha_state state;
  msg::transaction_ptr written;
  std::string shown_instead; ///< what somebody in the path would have shown; empty: nobody is there

private:
  static msg::write_result applied() {
    msg::write_result out;
    out.status = msg::write_status::applied;
    return out;
  }
  awaitable<std::string> keep(pair_trust trust) {
    state.roots = std::move(trust.roots);
    state.token = std::move(trust.token);
    co_return std::string();
  }
  awaitable<bool> open() {
    net::certificate_names names;
    names.ips.emplace_back("127.0.0.1");
    const auto pem = net::make_self_signed(names);
    fingerprint_ = net::pem_fingerprint(pem.cert);
    const auto slot = std::make_shared<net::tls_slot>(net::make_api_context(pem));
    auto handler = [this](std::shared_ptr<net::http_exchange> exchange) {
      return serve(std::move(exchange));
    };
    server_ = std::make_unique<net::http_server>(loop_.io.get_executor(), slot, std::move(handler),
                                                 net::http_server_options{});
    port_ = server_->listen({"127.0.0.1", 0}).port;
    co_return true;
  }
  awaitable<bool> shut() {
    server_.reset();
    co_return true;
  }
  awaitable<void> serve(std::shared_ptr<net::http_exchange> exchange) {
    const auto body = co_await exchange->read_body(std::size_t{1} << 20);
    auto call = json::decode<msg::meet_standby>(body.value_or("")).value();
    call.fingerprint = shown_instead.empty() ? fingerprint_ : shown_instead;
    const auto answer = co_await host_->answer(std::move(call));
    net::http_response response;
    response.status = protocol::to_status(answer.status);
    response.body = answer.messages.empty() ? json::encode(answer.body)
                                            : R"({"Messages":[")" + answer.messages.front() + "\"]}";
    co_await exchange->respond(std::move(response));
  }

  replay::object_store store_;
  std::uint64_t index_ = 0;
  runtime::loop_fixture loop_;
  standby_config config_;
  standby_facts facts_;
  std::optional<contact_host> host_;
  std::unique_ptr<net::http_server> server_;
  std::string fingerprint_;
  std::uint16_t port_ = 0;
};

} // namespace

TEST_CASE("CFG-11 who has the same text is registered and gets the roots") {
  met_node active;
  const auto met = active.meet(shared_text, "pair");
  CHECK(met.error.empty());
  CHECK(met.node == active_id);
  REQUIRE(met.trust.roots.size() == 1);
  CHECK(met.trust.roots == active.state.roots);
  CHECK(met.trust.token == active.state.token);
  REQUIRE(active.written);
  CHECK(active.written->mutations.back().key == std::string(msg::standby_keys) + passive_id);
  CHECK(active.written->mutations.rbegin()[1].key == std::string(msg::standby_keys) + active_id);
}

TEST_CASE(
    "D-16 from the first contact on the log holds what the nodes trust, so that it can be replaced there") {
  met_node active;
  REQUIRE(active.meet(shared_text, "pair").error.empty());
  REQUIRE(active.written->mutations.size() == 6);
  CHECK(active.written->mutations[1].key == msg::roots_key);
  CHECK(active.written->mutations[1].json == to_json(active.state.roots));
  CHECK(active.written->mutations[2].key == msg::token_key);
  CHECK(active.written->mutations[2].json->find(active.state.token) != std::string::npos);
  CHECK(active.written->mutations[2].json->find(shared_text) == std::string::npos);
  REQUIRE(active.meet(shared_text, "pair").error.empty());
  CHECK(active.written->mutations.size() == 2); // it may have been replaced since
}

TEST_CASE("CFG-05, CFG-11 another text, another HaID and somebody in the path get nothing, and the reason is "
          "told") {
  met_node active;
  CHECK(active.meet("another text, as long as the first", "pair").error.find("another --ha-token") !=
        std::string::npos);
  CHECK(active.meet("short", "pair").error.find("--ha-token") == 0);
  const auto stranger = active.meet(shared_text, "elsewhere").error;
  CHECK(stranger.find("--ha-id") != std::string::npos);
  CHECK(stranger.find("'elsewhere'") != std::string::npos);
  active.shown_instead = std::string(64, '0');
  CHECK(active.meet(shared_text, "pair").error.find("being intercepted") != std::string::npos);
  CHECK_FALSE(active.written);
  CHECK(active.state.roots.empty());
}

TEST_CASE("TOK-05 a superuser's own token opens a pair, and that of any other user does not") {
  met_node active;
  const auto low = active.token_of("low", R"("reader")");
  CHECK(active.meet(low, "pair").error.find("not a superuser") != std::string::npos);
  CHECK_FALSE(active.written);
  CHECK(active.state.roots.empty());
  const auto high = active.token_of("high", R"("superuser")");
  CHECK(active.meet(high, "pair").error.empty());
}

} // namespace holdfast::standby
