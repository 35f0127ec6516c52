// The exchange of an http_connection. Internal to this folder.
#pragma once

#include "net/http/http_connection.hpp"

#include <utility>

namespace holdfast::net {

/// What a handler holds. A handler may keep it after the request: then every call does nothing.
class connection_exchange final : public http_exchange {
public:
  explicit connection_exchange(asio::any_io_executor executor) : executor_(std::move(executor)) {}

  http_head head_;
  http_connection* connection = nullptr; ///< null when the request is over

  [[nodiscard]] const http_head& head() const override { return head_; }
  [[nodiscard]] asio::any_io_executor executor() override { return executor_; }

  asio::awaitable<std::optional<std::string>> read_body(std::size_t limit) override {
    if (connection == nullptr)
      co_return std::nullopt;
    co_return co_await connection->read_body(limit);
  }
  asio::awaitable<std::optional<std::size_t>> read_some(std::span<std::byte> into) override {
    if (connection == nullptr)
      co_return std::nullopt;
    co_return co_await connection->read_some(into);
  }
  asio::awaitable<void> respond_interim(unsigned status,
                                        std::vector<std::pair<std::string, std::string>> headers) override {
    if (connection != nullptr)
      co_await connection->respond_interim(status, std::move(headers));
  }
  asio::awaitable<void> respond(http_response response) override {
    if (connection != nullptr)
      co_await connection->respond(head_, std::move(response));
  }
  asio::awaitable<void> respond_stream(http_response response, std::optional<std::uint64_t> length,
                                       std::function<asio::awaitable<std::string>()> next) override {
    if (connection != nullptr)
      co_await connection->respond_stream(head_, std::move(response), length, std::move(next));
  }
  asio::awaitable<void> respond_parts(http_response response, std::uint64_t length,
                                      std::function<asio::awaitable<body_part>()> next) override {
    if (connection != nullptr)
      co_await connection->respond_parts(std::move(response), length, std::move(next));
  }
  asio::awaitable<std::shared_ptr<websocket>> upgrade() override {
    if (connection == nullptr)
      co_return nullptr;
    co_return co_await connection->upgrade(head_);
  }
  void guard_body(std::function<bool(std::size_t)> room) override {
    if (connection != nullptr)
      connection->guard_body(std::move(room));
  }
  bool belongs_to(const std::string& user) override {
    return connection == nullptr || connection->belongs_to(user);
  }
  [[nodiscard]] bool gone() const override { return connection == nullptr || connection->gone(); }
  void on_gone(std::function<void()> callback) override {
    if (connection != nullptr)
      connection->on_gone(std::move(callback));
  }

private:
  asio::any_io_executor executor_;
};

} // namespace holdfast::net
