// A request that the API makes itself, as an exchange: services::ask_active hands it to the forwarder, which has it
// answered here or by another member like a client's. Event loop only.
#pragma once

#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/request_context.hpp"

#include <boost/asio/any_io_executor.hpp>

#include <memory>
#include <optional>
#include <string>

namespace holdfast::api {

class inner_exchange final : public net::http_exchange {
public:
  /// Authorization and address are those of `for_whom`. `self`: what names this node; the head has it as the proven
  /// caller, so that a route for members alone takes the request when it is answered here.
  inner_exchange(boost::asio::any_io_executor executor, const net::http_head& for_whom, inner_request request,
                 std::string self);

  [[nodiscard]] const net::http_head& head() const override { return head_; }
  [[nodiscard]] boost::asio::any_io_executor executor() override { return executor_; }
  boost::asio::awaitable<std::optional<std::string>> read_body(std::size_t limit) override;
  boost::asio::awaitable<std::optional<std::size_t>> read_some(std::span<std::byte> into) override;
  boost::asio::awaitable<void> respond(net::http_response response) override;
  boost::asio::awaitable<void>
  respond_stream(net::http_response head, std::optional<std::uint64_t> length,
                 std::function<boost::asio::awaitable<std::string>()> next) override;
  boost::asio::awaitable<std::shared_ptr<net::websocket>> upgrade() override { co_return nullptr; }
  [[nodiscard]] bool gone() const override { return false; }
  void on_gone(std::function<void()>) override {}

  /// After it was handled: what it was answered, with status 500 when it was not.
  [[nodiscard]] net::http_response take_answer();

private:
  boost::asio::any_io_executor executor_;
  net::http_head head_;
  std::string body_;
  std::size_t at_ = 0;
  std::optional<net::http_response> answer_;
};

} // namespace holdfast::api
