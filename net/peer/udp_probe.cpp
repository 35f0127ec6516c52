#include "net/peer/udp_probe.hpp"

#include "util/ip_text.hpp"
#include "util/values.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace holdfast::net {

namespace {

constexpr std::string_view udp_probe_prefix = "holdfast-probe ";
constexpr std::string_view udp_probe_reply = "holdfast-reply";
constexpr std::size_t udp_probe_bytes = 128;

} // namespace

bool answer_udp_probe(boost::asio::ip::udp::socket& socket, const boost::asio::ip::udp::endpoint& from,
                      std::string_view datagram) {
  if (datagram.size() != udp_probe_bytes || !datagram.starts_with(udp_probe_prefix))
    return false;
  const auto named = parse_port(util::trim(datagram.substr(udp_probe_prefix.size())));
  boost::system::error_code ignored;
  socket.non_blocking(true, ignored);
  for (const auto port : {named.value_or(from.port()), from.port()})
    socket.send_to(boost::asio::buffer(udp_probe_reply), {from.address(), port}, 0, ignored);
  return true;
}

boost::asio::awaitable<udp_path> probe_udp(net_address own, std::uint16_t advertised_port,
                                           net_address member) {
  using boost::asio::ip::make_address;
  using boost::asio::ip::udp;
  // NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): the analyzer does not model coroutine promises
  const auto executor = co_await boost::asio::this_coro::executor;
  udp::socket listener(executor, udp::endpoint(make_address(own.ip), own.port));
  udp::socket sender(executor, udp::endpoint(make_address(own.ip), 0));
  sender.non_blocking(true);
  auto probe = std::string(udp_probe_prefix) + std::to_string(advertised_port);
  probe.resize(udp_probe_bytes, ' ');
  boost::asio::steady_timer pause(executor);
  for (int attempt = 0; attempt < 100; ++attempt) {
    boost::system::error_code ignored;
    sender.send_to(boost::asio::buffer(probe), {make_address(member.ip), member.port}, 0, ignored);
    pause.expires_after(std::chrono::milliseconds(30));
    co_await pause.async_wait(boost::asio::use_awaitable);
    if (sender.available() > 0 && listener.available() > 0)
      co_return udp_path::open;
  }
  co_return sender.available() > 0 ? udp_path::inbound_blocked : udp_path::outbound_blocked;
}

} // namespace holdfast::net
