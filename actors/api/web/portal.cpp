#include "actors/api/web/portal.hpp"

#include <utility>

namespace holdfast::api {
namespace {

class portal_exchange final : public net::http_exchange {
public:
  explicit portal_exchange(std::shared_ptr<net::http_exchange> inner) : inner_(std::move(inner)) {}

  boost::asio::awaitable<void> respond(net::http_response response) override {
    return inner_->respond(allowed(std::move(response)));
  }
  boost::asio::awaitable<void>
  respond_stream(net::http_response response, std::optional<std::uint64_t> length,
                 std::function<boost::asio::awaitable<std::string>()> next) override {
    return inner_->respond_stream(allowed(std::move(response)), length, std::move(next));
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
  [[nodiscard]] net::http_response allowed(net::http_response response) const {
    response.headers.emplace_back("Access-Control-Allow-Origin", head().header("origin"));
    response.headers.emplace_back("Access-Control-Expose-Headers", "*");
    response.headers.emplace_back("Vary", "Origin");
    return response;
  }

  std::shared_ptr<net::http_exchange> inner_;
};

} // namespace

bool comes_from_portal(const net::http_head& head, std::string_view origin) {
  return !origin.empty() && head.peer_node.empty() && head.header("origin") == origin;
}

std::optional<net::http_response> preflight_answer(const net::http_head& head) {
  if (head.method_name != "OPTIONS" || head.header("access-control-request-method").empty())
    return std::nullopt;
  net::http_response out;
  out.status = http_status::no_content;
  out.headers = {{"Access-Control-Allow-Methods", "GET, HEAD, POST, PUT, PATCH, DELETE"},
                 {"Access-Control-Allow-Headers", "Authorization, *"}, // the star leaves Authorization out
                 {"Access-Control-Max-Age", "600"}};
  return out;
}

std::shared_ptr<net::http_exchange> readable_by_portal(std::shared_ptr<net::http_exchange> exchange) {
  return std::make_shared<portal_exchange>(std::move(exchange));
}

} // namespace holdfast::api
