#include "actors/api/forward/inner_exchange.hpp"

#include "actors/api/http/client_address.hpp"
#include "net/http/http_target.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace holdfast::api {

using boost::asio::awaitable;

namespace {

net::http_method method_named(std::string_view name) {
  return name == "GET"      ? net::http_method::get
         : name == "HEAD"   ? net::http_method::head
         : name == "POST"   ? net::http_method::post
         : name == "PUT"    ? net::http_method::put
         : name == "DELETE" ? net::http_method::del
                            : net::http_method::other;
}

} // namespace

inner_exchange::inner_exchange(boost::asio::any_io_executor executor, const net::http_head& for_whom,
                               inner_request request, std::string self)
    : executor_(std::move(executor)), body_(std::move(request.body)) {
  head_.method = method_named(request.method);
  head_.method_name = std::move(request.method);
  head_.target = std::move(request.target);
  static_cast<void>(net::decode_target(head_.target, head_)); // one that is malformed leads to no route
  head_.headers.emplace_back("authorization", for_whom.header("authorization"));
  if (head_.method != net::http_method::get && head_.method != net::http_method::head) {
    head_.headers.emplace_back("content-type", "application/json");
    head_.content_length = body_.size();
  }
  if (!request.idempotency_key.empty())
    head_.headers.emplace_back("idempotency-key", std::move(request.idempotency_key));
  head_.peer = client_of(for_whom);
  head_.local_ip = for_whom.local_ip;
  head_.peer_node = std::move(self);
}

awaitable<std::optional<std::string>> inner_exchange::read_body(std::size_t limit) {
  if (body_.size() - at_ > limit)
    co_return std::nullopt;
  co_return body_.substr(std::exchange(at_, body_.size()));
}

awaitable<std::optional<std::size_t>> inner_exchange::read_some(std::span<std::byte> into) {
  const auto n = std::min(into.size(), body_.size() - at_);
  std::memcpy(into.data(), body_.data() + at_, n);
  at_ += n;
  co_return n;
}

awaitable<void> inner_exchange::respond(net::http_response response) {
  answer_ = std::move(response);
  co_return;
}

awaitable<void> inner_exchange::respond_stream(net::http_response head, std::optional<std::uint64_t> length,
                                               std::function<awaitable<std::string>()> next) {
  if (head_.method == net::http_method::head) {
    if (length)
      head.headers.emplace_back("content-length", std::to_string(*length));
    answer_ = std::move(head);
    co_return;
  }
  for (bool more = true; more;) {
    const std::string piece = co_await next();
    head.body += piece;
    more = !piece.empty();
  }
  answer_ = std::move(head);
}

net::http_response inner_exchange::take_answer() {
  if (answer_)
    return std::move(*answer_);
  return to_response(handler_failed(head_.method_name, head_.path));
}

} // namespace holdfast::api
