#include "actors/serving/amended_exchange.hpp"

#include <utility>

namespace holdfast::api {
namespace {

class amended_exchange final : public net::http_exchange {
public:
  amended_exchange(std::shared_ptr<net::http_exchange> inner, response_amendment amend)
      : inner_(std::move(inner)), amend_(std::move(amend)) {}

  boost::asio::awaitable<void> respond(net::http_response response) override {
    return inner_->respond(amend_(head(), std::move(response), false));
  }
  boost::asio::awaitable<void>
  respond_stream(net::http_response response, std::optional<std::uint64_t> length,
                 std::function<boost::asio::awaitable<std::string>()> next) override {
    return inner_->respond_stream(amend_(head(), std::move(response), true), length, std::move(next));
  }
  boost::asio::awaitable<void>
  respond_parts(net::http_response response, std::uint64_t length,
                std::function<boost::asio::awaitable<net::body_part>()> next) override {
    return inner_->respond_parts(amend_(head(), std::move(response), true), length, std::move(next));
  }

  [[nodiscard]] const net::http_head& head() const override { return inner_->head(); }
  [[nodiscard]] boost::asio::any_io_executor executor() override { return inner_->executor(); }
  boost::asio::awaitable<std::optional<std::string>> read_body(std::size_t limit) override {
    return inner_->read_body(limit);
  }
  void guard_body(std::function<bool(std::size_t)> room) override { inner_->guard_body(std::move(room)); }
  boost::asio::awaitable<std::optional<std::size_t>> read_some(std::span<std::byte> into) override {
    return inner_->read_some(into);
  }
  boost::asio::awaitable<void>
  respond_interim(unsigned status, std::vector<std::pair<std::string, std::string>> headers) override {
    return inner_->respond_interim(status, std::move(headers));
  }
  boost::asio::awaitable<std::shared_ptr<net::websocket>> upgrade() override { return inner_->upgrade(); }
  [[nodiscard]] bool belongs_to(const std::string& user) override { return inner_->belongs_to(user); }
  [[nodiscard]] bool gone() const override { return inner_->gone(); }
  void on_gone(std::function<void()> callback) override { inner_->on_gone(std::move(callback)); }

private:
  std::shared_ptr<net::http_exchange> inner_;
  response_amendment amend_;
};

} // namespace

std::shared_ptr<net::http_exchange> with_amended_responses(std::shared_ptr<net::http_exchange> exchange,
                                                           response_amendment amend) {
  return std::make_shared<amended_exchange>(std::move(exchange), std::move(amend));
}

} // namespace holdfast::api
