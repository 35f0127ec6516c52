#include "net/http/text_listener.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <stdexcept>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::net {

namespace {

using text_socket = boost::asio::ip::tcp::socket;
using text_offer = std::shared_ptr<const offered_text>;

constexpr std::chrono::milliseconds between_text_clients{20};
constexpr std::chrono::seconds text_client_time{10};
constexpr std::size_t most_text_clients = 64;
constexpr std::ptrdiff_t most_text_clients_an_address = 8; ///< one host must not take the places of all

/// Errors of the connection end it by an exception, which nobody needs to hear of.
boost::asio::awaitable<void> answer_text_client(std::shared_ptr<text_socket> client, text_offer offer) {
  namespace wire = boost::beast::http;
  boost::asio::steady_timer cut(client->get_executor(), text_client_time);
  cut.async_wait([client](boost::system::error_code failed) {
    if (!failed)
      client->close(failed);
  });
  boost::beast::flat_buffer received;
  wire::request_parser<wire::empty_body> parser; // Beast bounds the head to 8 KiB
  co_await wire::async_read_header(*client, received, parser, boost::asio::use_awaitable);
  const std::string_view target(parser.get().target().data(), parser.get().target().size());
  wire::response<wire::string_body> answer(wire::status::not_found, parser.get().version());
  answer.set(wire::field::content_type, "text/plain");
  answer.body() = "Only GET " + offer->path + " is served here.\n";
  if (parser.get().method() == wire::verb::get && target.substr(0, target.find('?')) == offer->path) {
    auto text = co_await offer->make();
    answer.result(text ? wire::status::ok : wire::status::service_unavailable);
    answer.set(wire::field::content_type, offer->content_type);
    answer.body() = std::move(text).value_or("");
  }
  answer.keep_alive(false);
  answer.prepare_payload();
  co_await wire::async_write(*client, answer, boost::asio::use_awaitable);
}

boost::asio::awaitable<void> accept_text_clients(boost::asio::ip::tcp::acceptor acceptor, text_offer offer) {
  boost::asio::steady_timer pause(acceptor.get_executor());
  std::vector<std::pair<boost::asio::ip::address, std::weak_ptr<text_socket>>> served;
  for (;;) {
    boost::system::error_code failed;
    boost::asio::ip::tcp::endpoint from;
    auto client = std::make_shared<text_socket>(acceptor.get_executor());
    co_await acceptor.async_accept(*client, from,
                                   boost::asio::redirect_error(boost::asio::use_awaitable, failed));
    std::erase_if(served, [](const auto& one) { return one.second.expired(); });
    const auto same = std::ranges::count(served, from.address(), &decltype(served)::value_type::first);
    if (!failed && served.size() < most_text_clients && same < most_text_clients_an_address) {
      served.emplace_back(from.address(), client);
      boost::asio::co_spawn(acceptor.get_executor(), answer_text_client(client, offer),
                            boost::asio::detached);
    }
    client.reset();
    pause.expires_after(between_text_clients);
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
}

} // namespace

net_address offer_text(const boost::asio::any_io_executor& executor, const net_address& where,
                       offered_text what) {
  boost::asio::ip::tcp::acceptor acceptor(executor);
  try {
    const boost::asio::ip::tcp::endpoint at(boost::asio::ip::make_address(where.ip), where.port);
    acceptor.open(at.protocol());
    acceptor.set_option(boost::asio::socket_base::reuse_address(true));
    if (at.address().is_v6())
      acceptor.set_option(boost::asio::ip::v6_only(!at.address().is_unspecified()));
    acceptor.bind(at);
    acceptor.listen();
  } catch (const boost::system::system_error& error) {
    throw std::runtime_error("cannot listen on " + where.text() + ": " + error.code().message());
  }
  net_address bound{where.ip, acceptor.local_endpoint().port()};
  boost::asio::co_spawn(
      executor,
      accept_text_clients(std::move(acceptor), std::make_shared<const offered_text>(std::move(what))),
      boost::asio::detached);
  return bound;
}

} // namespace holdfast::net
