#include "actors/api/forward/agent_exchange.hpp"

#include "actors/api/forward/forward_rules.hpp"
#include "actors/api/model/model.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace holdfast::api {
namespace {

net::http_response closing_connection(net::http_response response) {
  if (std::ranges::none_of(response.headers, [](const auto& field) { return field.first == "Connection"; }))
    response.headers.emplace_back("Connection", "close");
  return response;
}

/// A repeated log write is appended once, and the agent's state changes test the previous state. Creating a job does not
/// qualify: a repeat could step over a change of bootenv, for which the agent must reboot first.
bool updates_agent_work(const net::http_head& head) {
  return (head.method == net::http_method::put || head.method == net::http_method::patch) &&
         head.path.starts_with("/api/v3/" + std::string(installed_model().agents.owned_kind) + "/");
}

bool agent_should_retry(const net::http_head& head, const net::http_response& response) {
  if (response.status != http_status::service_unavailable && response.status != http_status::gateway_timeout)
    return false;
  // These report the state of the cluster, so their errors are results.
  if (!head.path.starts_with("/api/v3/") || head.path.starts_with("/api/v3/system/"))
    return false;
  if (head.method == net::http_method::get || updates_agent_work(head))
    return true;
  // A response to HEAD has no body to cut short, and drpcli cannot send a file twice.
  return head.method != net::http_method::head && !moves_content(head) &&
         says_not_done(response.status, response.headers);
}

class agent_exchange final : public net::http_exchange {
public:
  agent_exchange(std::shared_ptr<net::http_exchange> inner, bool closes)
      : inner_(std::move(inner)), closes_(closes) {}

  boost::asio::awaitable<void> respond(net::http_response response) override {
    return inner_->respond(finished(retried_by_agent(head(), std::move(response))));
  }
  boost::asio::awaitable<void>
  respond_stream(net::http_response response, std::optional<std::uint64_t> length,
                 std::function<boost::asio::awaitable<std::string>()> next) override {
    return inner_->respond_stream(finished(std::move(response)), length, std::move(next));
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
  [[nodiscard]] net::http_response finished(net::http_response response) const {
    if (closes_)
      return closing_connection(std::move(response));
    return response;
  }

  std::shared_ptr<net::http_exchange> inner_;
  bool closes_;
};

} // namespace

net::http_response retried_by_agent(const net::http_head& head, net::http_response response) {
  if (!agent_should_retry(head, response))
    return response;
  response.headers.emplace_back("Content-Length", std::to_string(response.text().size() + 1));
  return closing_connection(std::move(response));
}

std::shared_ptr<net::http_exchange> adapted_to_agent(std::shared_ptr<net::http_exchange> exchange,
                                                     bool can_fail_over) {
  return std::make_shared<agent_exchange>(std::move(exchange), can_fail_over);
}

} // namespace holdfast::api
