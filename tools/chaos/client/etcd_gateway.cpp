#include "tools/chaos/client/etcd_gateway.hpp"

#include "tools/chaos/client/api_password.hpp"

#include <fmt/format.h>

#include <array>

namespace holdfast::chaos {

etcd_gateway::etcd_gateway(asio::any_io_executor executor, cluster& over, const scenario& what,
                           std::uint64_t seed)
    : cluster_(over), what_(what), client_(std::move(executor)), dice_(seed) {}

unsigned etcd_gateway::choose_member() {
  std::vector<unsigned> all;
  for (const auto* one : cluster_.enrolled())
    all.push_back(one->number);
  if (what_.cluster.virtual_ip)
    all.push_back(0);
  auto preferred = all;
  std::erase_if(preferred, [this, now = now_ns()](unsigned one) { return avoided_until_[one] > now; });
  const auto& from = preferred.empty() || dice_() % 20 == 0 ? all : preferred;
  return from.at(dice_() % from.size());
}

net::http_url etcd_gateway::url_of(unsigned member) const {
  net::http_url out;
  out.host = member == 0 ? cluster_.virtual_address() : cluster_.members()[member - 1]->address;
  out.port = cluster_.etcd_port();
  return out;
}

net::client_request etcd_gateway::http_request(gateway_request request) const {
  net::client_request out;
  out.method = "POST";
  out.target = std::move(request.path);
  out.body = std::move(request.body);
  out.headers.emplace_back("Content-Type", "application/json");
  if (!token_.empty())
    out.headers.emplace_back("Authorization", token_);
  return out;
}

asio::awaitable<gateway_reply> etcd_gateway::exchange(unsigned member, gateway_request request) {
  constexpr std::size_t body_limit = std::size_t{16} << 20;
  constexpr std::int64_t avoided_for = 2'000'000'000;
  const auto url = url_of(member);
  auto sent = http_request(std::move(request));
  const auto got = co_await client_.send(url, std::move(sent), what_.patience, body_limit);
  auto reply =
      decode_reply({.answered = !got.failure, .sent = got.failure.sent, .status = got.status}, got.body);
  if (got.failure)
    reply.error = got.failure.message;
  if (got.failure || reply.code == grpc_code::unavailable)
    avoided_until_[member] = now_ns() + avoided_for;
  co_return reply;
}

asio::awaitable<void> etcd_gateway::log_in(unsigned member) {
  if (!token_.empty())
    co_return;
  gateway_request request{"/v3/auth/authenticate",
                          fmt::format(R"({{"name":"rocketskates","password":"{}"}})", api_password)};
  const auto reply = co_await exchange(member, std::move(request));
  if (reply.outcome == op_outcome::ok)
    token_ = json::string_at(reply.message(), "token");
}

asio::awaitable<gateway_reply> etcd_gateway::send(unsigned member, gateway_request request, etcd_call& call) {
  co_await log_in(member);
  call.called = now_ns();
  auto reply = co_await exchange(member, std::move(request));
  call.returned = now_ns();
  call.outcome = reply.outcome;
  call.revision = reply.revision;
  call.note = fmt::format("member {}{}{}", member, reply.error.empty() ? "" : ": ", reply.error);
  if (reply.code == grpc_code::unauthenticated)
    token_.clear();
  co_return reply;
}

asio::awaitable<void> etcd_gateway::stream(unsigned member, gateway_request request, bool needs_leader,
                                           std::shared_ptr<net::client_cancel> cancel,
                                           std::function<bool(const gateway_reply&)> take) {
  co_await log_in(member);
  const auto url = url_of(member);
  auto sent = http_request(std::move(request));
  sent.cancel = std::move(cancel);
  if (needs_leader)
    sent.headers.emplace_back("Grpc-Metadata-Hasleader", "true");
  const auto opened = co_await client_.open(url, std::move(sent), what_.patience);
  if (opened.failure)
    co_return;
  const seen_answer seen{.answered = true, .sent = true, .status = opened.stream->head().status};
  std::array<char, 4096> piece{};
  const auto space = std::as_writable_bytes(std::span(piece));
  std::string unread;
  for (;;) {
    const auto size = co_await opened.stream->read_some(space, std::chrono::minutes{1});
    if (!size || *size == 0)
      co_return;
    unread.append(piece.data(), *size);
    for (auto end = unread.find('\n'); end != std::string::npos; end = unread.find('\n')) {
      const auto reply = decode_reply(seen, unread);
      if (reply.outcome != op_outcome::ok || !take(reply))
        co_return;
      unread.erase(0, end + 1);
    }
  }
}

} // namespace holdfast::chaos
