#include "actors/cluster/enrolment/reach_trial.hpp"
#include "actors/runtime/clock.hpp"
#include "net/http/http_client.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <optional>
#include <string_view>

namespace holdfast::cluster {

namespace {

using namespace std::chrono_literals;

constexpr auto reach_limit = 3s;
constexpr const char* certificate_advice =
    ": check the address and the clocks, then repeat the command. "
    "If the cluster's CA was rotated meanwhile, a joining node needs a new introduction";

/// Ends the wait at the first outcome of a dial.
class trial final : public net::peer_observer {
public:
  trial(const boost::asio::any_io_executor& executor, net::hello_verdict expected)
      : done(executor), expected_(expected) {}

  void on_link_up(const net::peer_link_ptr&) override { settle({}); }
  void on_frame(net::peer_link&, const net::peer_frame&) override {}
  void on_link_down(net::peer_link&, std::string_view) override {}
  void on_dial_failed(const std::string&, net::link_purpose, net::dial_trouble trouble,
                      const std::string& message) override {
    settle(message + (trouble == net::dial_trouble::tls ? certificate_advice : network_advice));
  }
  void on_hello_refused(const std::string&, net::link_purpose, net::hello_verdict verdict,
                        const std::string& message) override {
    // It judged this node's hello, so both handshakes are through; who is a member is not asked here.
    settle(verdict == net::hello_verdict::not_admitted || verdict == expected_ ? std::string()
                                                                               : message + network_advice);
  }

  runtime::timer done;
  std::optional<std::string> outcome;

private:
  void settle(std::string what) {
    if (!outcome)
      outcome = std::move(what);
    done.cancel();
  }

  net::hello_verdict expected_;
};

} // namespace

class reach_door::observer final : public net::peer_observer {
public:
  void on_link_up(const net::peer_link_ptr&) override {}
  void on_frame(net::peer_link&, const net::peer_frame&) override {}
  void on_link_down(net::peer_link&, std::string_view) override {}
  void on_dial_failed(const std::string&, net::link_purpose, net::dial_trouble, const std::string&) override {
  }
};

reach_door::reach_door(const boost::asio::any_io_executor& executor, const net::peer_settings& settings,
                       const net::peer_credentials& credentials)
    : observer_(std::make_unique<observer>()),
      network_(std::make_unique<net::peer_network>(executor, settings, credentials, *observer_)) {
  network_->listen();
}

reach_door::~reach_door() = default;

boost::asio::awaitable<std::string> try_reach(boost::asio::any_io_executor executor,
                                              const net::peer_settings& settings,
                                              const net::peer_credentials& credentials,
                                              const std::string& peer, const net::net_address& where,
                                              net::hello_verdict expected) {
  trial watch(executor, expected);
  watch.done.expires_after(reach_limit);
  net::peer_network network(executor, settings, credentials, watch);
  const auto dialler = network.dial(peer, where, net::link_purpose::watch);
  boost::system::error_code cut_short;
  co_await watch.done.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, cut_short));
  co_return watch.outcome.value_or("no response within " + std::to_string(reach_limit.count()) + " s" +
                                   network_advice);
}

boost::asio::awaitable<std::string> try_api(boost::asio::any_io_executor executor, std::string api_url) {
  std::string why;
  const auto url = net::parse_url(api_url, 0, why);
  if (!url)
    co_return why;
  net::http_client client(executor);
  net::client_request request;
  request.target = "/health/ready";
  request.headers.emplace_back("connection", "close");
  const auto where = *url;
  const auto response = co_await client.send(where, request, reach_limit, 4096);
  if (!response.failure)
    co_return std::string();
  co_return "The node's API does not respond at its advertised address " + api_url + " (" +
      response.failure.message +
      "): check its RS_STATIC_IP and RS_LISTEN and the firewall, then repeat the command";
}

} // namespace holdfast::cluster
