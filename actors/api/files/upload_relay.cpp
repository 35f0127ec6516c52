#include "actors/api/files/upload_relay.hpp"

#include "actors/api/forward/request_forwarder.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/serving/file_client.hpp"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

namespace holdfast::api {

using boost::asio::awaitable;

namespace {

constexpr std::size_t relayed_piece = std::size_t{256} << 10;
constexpr std::size_t longest_relayed_response = std::size_t{16} << 20;
/// After the last byte, the other member may unpack an archive for half an hour.
constexpr std::chrono::milliseconds relay_patience = std::chrono::minutes(35);
constexpr std::uint16_t relay_default_port = 443;

/// The order is stable, so that all requests of a resumable upload reach the same member.
std::vector<msg::routed_member> upload_takers(const msg::files_status& status,
                                              const msg::routing_view& view) {
  std::vector<msg::routed_member> out;
  for (const auto& other : status.others) {
    const auto member = std::ranges::find(view.known, other.consensus_id, &msg::routed_member::consensus_id);
    if (other.heard && !other.state.root_failed && !other.state.full && member != view.known.end())
      out.push_back(*member);
  }
  std::ranges::sort(out, {}, &msg::routed_member::consensus_id);
  return out;
}

struct relayed_body {
  std::string first_bytes;
  bool begun = false;
};

net::client_request relayed_request(const request_context& ctx, const std::shared_ptr<relayed_body>& body) {
  const auto& head = ctx.head();
  net::client_request out;
  out.method = head.method_name;
  out.target = head.target;
  out.headers = forwarded_request_headers(head);
  if (head.method != net::http_method::post && head.method != net::http_method::patch)
    return out;
  out.length = head.content_length;
  out.body_source = [exchange = ctx.exchange, body]() -> awaitable<std::string> {
    body->begun = true;
    if (!body->first_bytes.empty())
      co_return std::exchange(body->first_bytes, {});
    std::string piece(relayed_piece, '\0');
    const auto size = co_await exchange->read_some(std::as_writable_bytes(std::span(piece)));
    if (!size)
      throw api_error(undecodable(exchange->head().method_name, "The body ended before it was complete"));
    piece.resize(*size);
    co_return piece;
  };
  return out;
}

awaitable<net::client_response> read_relayed_response(net::client_stream& stream) {
  auto out = stream.head();
  std::string piece(relayed_piece, '\0');
  for (;;) {
    const auto size = co_await stream.read_some(std::as_writable_bytes(std::span(piece)), relay_patience);
    if (size == std::size_t{0})
      co_return out;
    if (!size || out.body.size() > longest_relayed_response) {
      out.failure = {net::client_error::closed, "the response was interrupted", true};
      co_return out;
    }
    out.body.append(piece, 0, *size);
  }
}

net::http_response relayed_response(const net::http_head& head, net::client_response from,
                                    const std::string& member) {
  if (from.failure) {
    auto body = outcome_unknown(head.method_name);
    body.messages.push_back("This member cannot use its file root and passed the upload to member " + member +
                            ", which was lost: " + from.failure.message + ". Send the file again");
    body.cause = "file-root";
    return to_response(body);
  }
  net::http_response out;
  out.status = from.status;
  out.content_type.clear(); // it is among the headers
  out.headers = forwarded_response_headers(from.headers, false);
  out.headers.emplace_back(answered_by_header, member);
  out.body = std::move(from.body);
  return out;
}

} // namespace

awaitable<std::optional<net::http_response>> relay_upload(request_context& ctx) {
  return relay_upload(ctx, std::string());
}

awaitable<std::optional<net::http_response>> relay_upload(request_context& ctx, std::string first_bytes) {
  const auto view = ctx.first_loop().routing();
  if (!view || !view->clustered || !view->credentials || !ctx.head().peer_node.empty())
    co_return std::nullopt;
  const auto status = co_await ctx.first_loop().files.status();
  if (!status || status->root_trouble.empty())
    co_return std::nullopt;
  std::unique_ptr<net::http_client> client;
  configure_client(client, ctx.exchange->executor(), options_for_members(*view));
  const auto body = std::make_shared<relayed_body>();
  body->first_bytes = std::move(first_bytes);
  const auto takers = upload_takers(*status, *view);
  for (const auto& member : takers) {
    std::string why;
    auto url = net::parse_url(member.api_url, relay_default_port, why);
    if (!url)
      continue;
    url->node = member.raft_id;
    const net::http_url where = *url;
    const auto request = relayed_request(ctx, body);
    const auto opened = co_await client->open(where, request, relay_patience);
    if (opened.failure && !opened.failure.sent && !body->begun)
      continue;
    net::client_response response;
    response.failure = opened.failure;
    if (!opened.failure)
      response = co_await read_relayed_response(*opened.stream);
    co_return relayed_response(ctx.head(), std::move(response), member.consensus_id);
  }
  co_return std::nullopt;
}

} // namespace holdfast::api
