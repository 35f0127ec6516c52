// The part of the forwarder that finds out whether the active member's API can be reached from here (rule R11,
// docs/operate/failover.md). A call that is not answered may be a long poll, so the forwarder then asks something that is answered at once.
// It asks nothing while it has nothing to pass on, or gets answers.
#include "actors/api/forward/request_forwarder.hpp"

#include "actors/runtime/clock.hpp"
#include "net/dialer.hpp"
#include "net/peer/dial_map.hpp"
#include "net/resolver.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <memory>
#include <string>

namespace holdfast::api {

namespace {

/// True when no TCP connection to `meant` comes about within `limit`. The kernel of a member that is only busy still makes one.
boost::asio::awaitable<bool> port_is_shut(net::net_address meant, std::string own_ip,
                                          std::chrono::milliseconds limit) {
  namespace ip = boost::asio::ip;
  const auto loop = co_await boost::asio::this_coro::executor;
  net::dialer::endpoints addresses;
  for (const auto& known : net::last_resolved(meant.ip, own_ip)) {
    const auto target = net::dial_target({known, meant.port});
    boost::system::error_code invalid;
    if (const auto address = ip::make_address(target.ip, invalid); !invalid)
      addresses.emplace_back(address, target.port);
  }
  const auto dialer = std::make_shared<net::dialer>();
  runtime::timer timer(loop, limit);
  timer.async_wait([dialer](boost::system::error_code) { dialer->cancel(); });
  ip::tcp::socket socket(loop);
  const auto failed = co_await dialer->connect(socket, addresses, own_ip);
  // A lack of addresses or descriptors here says nothing of the other member.
  co_return failed && !addresses.empty() && failed != boost::asio::error::no_descriptors &&
      failed.value() != ENFILE;
}

} // namespace

boost::asio::awaitable<void>
request_forwarder::watch_reach([[maybe_unused]] std::shared_ptr<request_forwarder> self) {
  constexpr auto look_every = std::chrono::milliseconds(100);
  constexpr auto doubt_after = std::chrono::milliseconds(300);
  const auto target = view()->active_raft;
  const auto still_asked = [&] {
    return !closed_ && unanswered_since_ && view()->active_raft == target && !view()->active_silent;
  };
  bool told = false;
  while (still_asked()) {
    co_await config_.routing->changed(config_.routing->version(), clock::now() + look_every);
    if (!still_asked())
      break;
    if (clock::now() - *unanswered_since_ < doubt_after)
      continue;
    const auto where = prepare(*view(), "/health/active");
    if (!where)
      break;
    net::client_request request;
    request.target = where->target;
    request.headers.emplace_back("connection", "close"); // it is no reason to keep one
    request.cancel = std::make_shared<net::client_cancel>();
    const auto flying = take_off(view()->active_id, request.cancel);
    const auto url = *where;
    const auto limit = config_.patience * 2 / 5;
    const auto answer = co_await client_->send(url, request, limit, 4096);
    if (!answer.failure)
      break;
    // Too many clients are no reason to move the role: they would follow it.
    const net::net_address port{url.host, url.port};
    const auto own_ip = view()->own_ip;
    if (closed_)
      break;
    const auto tried = clock::now();
    const bool shut = co_await port_is_shut(port, own_ip, config_.patience / 2);
    // A slow answer just before the trouble has begun this round too early. Another whole one would double the rule's time.
    while (shut && still_asked() && *unanswered_since_ <= tried &&
           clock::now() - *unanswered_since_ < config_.patience)
      co_await config_.routing->changed(config_.routing->version(), clock::now() + look_every);
    if (shut && still_asked() && clock::now() - *unanswered_since_ >= config_.patience) {
      config_.on_unreached(target);
      told = true;
    }
  }
  unanswered_since_.reset();
  watches_reach_ = false;
  if (told && !closed_)
    config_.on_unreached({});
}

} // namespace holdfast::api
