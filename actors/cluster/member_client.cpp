#include "actors/cluster/member_client.hpp"

#include "actors/protocol/member_protocol.hpp"
#include "actors/runtime/inspection/waits.hpp"
#include "net/http/http_client.hpp"
#include "util/ip_text.hpp"
#include "util/json_text.hpp"

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;

} // namespace

net::http_client& member_client::client() {
  const auto& present = *known_.credentials;
  const auto& fingerprint = present.own.cert.info().fingerprint;
  if (client_ && shown_ == fingerprint && trust_ == present.trust)
    return *client_;
  net::http_client_options options;
  options.verify = net::verify_mode::cluster_roots;
  options.roots = present.roots;
  options.own = present.own;
  options.trust = present.trust;
  if (const auto own = net::parse_endpoint(known_.state->local_addr()))
    options.bind_ip = own->address;
  if (client_)
    client_->reconfigure(std::move(options));
  else
    client_ = std::make_unique<net::http_client>(config_.executor, std::move(options));
  shown_ = fingerprint;
  trust_ = present.trust;
  return *client_;
}

awaitable<msg::cluster_answer> member_client::ask(const msg::member_record& who,
                                                  const msg::member_request& call,
                                                  std::chrono::milliseconds time) {
  std::string why;
  auto url = net::parse_url(who.api_url, 8092, why);
  if (!url || !known_.credentials)
    co_return refused(outcome::unavailable, "member " + who.consensus_id + " cannot be reached: " + why);
  url->node = who.raft_id;
  net::client_request request;
  request.method = "POST";
  request.target = "/api/v3/system/consensus/member";
  request.headers.emplace_back("Content-Type", "application/json");
  request.body = protocol::encode_request(call);
  const auto where = *url;
  const runtime::waiting_for waiting("the relayed command", "api", who.consensus_id, {},
                                     "POST system/consensus/member");
  const auto response = co_await client().send(where, request, time, std::size_t{1} << 20);
  if (response.failure.sent)
    co_return refused(outcome::unknown,
                      response.failure.message +
                          ": the outcome is not known; check the state before you repeat the command");
  if (response.failure)
    co_return refused(outcome::unavailable, response.failure.message);
  co_return protocol::decode_response(call, response.status, response.body);
}

awaitable<msg::cluster_answer> member_client::relay_to_active(const msg::member_request& call,
                                                              std::chrono::milliseconds limit) {
  const auto raw = co_await node_.status();
  const auto* active = known_.records().by_raft_id(raw.active_id);
  if (active == nullptr || raw.holds_activation())
    co_return refused(outcome::unavailable, "The cluster has no active node now: try again in a moment");
  const auto where = *active;
  co_return co_await ask(where, call, limit);
}

msg::cluster_answer not_written(const msg::write_result& result) {
  if (result.status == msg::write_status::unknown)
    return refused(outcome::unknown, "It is not known whether the change was made (" + result.reason +
                                         "): it is safe to repeat the command");
  return refused(outcome::unavailable, "Nothing was changed (" + result.reason + "): try again in a moment");
}

} // namespace holdfast::cluster
