#include "tools/agent/connection.hpp"

#include "net/dialer.hpp"
#include "tools/agent/host.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <boost/url/encode.hpp>
#include <boost/url/parse.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>

#include <netinet/tcp.h>

namespace holdfast::agent {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;

constexpr std::chrono::seconds connect_time{3};
constexpr std::chrono::seconds handshake_time{30}; // a whole fleet may reconnect at once
constexpr std::size_t largest_response = std::size_t{64} << 20;

/// A host that loses power closes nothing. Its successor resets the connection at the next probe or retransmission.
void detect_dead_peer(int socket) {
  const auto set = [socket](int level, int name, int value) {
    ::setsockopt(socket, level, name, &value, sizeof value);
  };
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, 3);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 1);
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, 15'000);
  set(IPPROTO_TCP, TCP_NODELAY, 1);
}

} // namespace

std::string url_encoded(std::string_view text) {
  return boost::urls::encode(text, boost::urls::unreserved_chars);
}

class connection::state {
public:
  state(const std::string& url, server_trust trust) : url_(url), trust_(std::move(trust)) {
    const auto parsed = boost::urls::parse_uri(url);
    if (!parsed || parsed->scheme_id() != boost::urls::scheme::https || parsed->host().empty() ||
        parsed->has_userinfo())
      throw std::runtime_error(
          "the endpoint must be a URL such as https://10.0.0.9:8092: correct --endpoint or RS_ENDPOINT");
    host_ = parsed->host_address();
    port_ = parsed->has_port() ? std::string(parsed->port()) : "8092";
    authority_ = std::string(parsed->encoded_host_and_port());
    prefix_ = std::string(parsed->encoded_path());
    prefix_.erase(prefix_.find_last_not_of('/') + 1);
    prefix_ += prefix_.ends_with("/api/v3") ? "/" : "/api/v3/";
    SSL_CTX_set_min_proto_version(tls_.native_handle(), TLS1_2_VERSION);
  }

  response exchange(const request& what, steady_clock::time_point deadline) {
    // The stream is kept only after a whole exchange.
    auto link = kept_ ? std::move(kept_) : connect_verified(deadline);
    http::request<http::string_body> out(http::string_to_verb(what.method), prefix_ + what.path, 11,
                                         what.body);
    out.set(http::field::host, authority_);
    out.set(http::field::content_type, "application/json");
    for (const auto& [name, value] : what.headers)
      out.set(name, value);
    out.prepare_payload();
    await(*link, deadline, [&](auto done) { http::async_write(*link, out, done); });
    boost::beast::flat_buffer buffer;
    http::response_parser<http::string_body> parser;
    parser.body_limit(largest_response);
    await(*link, deadline, [&](auto done) { http::async_read(*link, buffer, parser, done); });
    auto in = parser.release();
    if (in.keep_alive())
      kept_ = std::move(link);
    return {in.result_int(), std::move(in.body()), std::string(in[http::field::etag]),
            std::string(in["X-Holdfast-Cause"])};
  }

private:
  using stream = asio::ssl::stream<asio::ip::tcp::socket>;

  template <class Start>
  void await(stream& link, steady_clock::time_point deadline, Start start) {
    error_code failure;
    const auto run_handlers = [&] {
      error_code ignored;
      dialer_.cancel();
      link.next_layer().close(ignored);
      io_.run();
    };
    io_.restart();
    start([&failure](const error_code& result, auto&&...) { failure = result; });
    try {
      for (; !io_.stopped(); io_.run_for(std::chrono::milliseconds(250))) {
        throw_if_stopped();
        if (steady_clock::now() >= deadline)
          throw no_response(url_ + " does not respond");
      }
    } catch (...) {
      run_handlers(); // they refer to the caller's variables
      throw;
    }
    if (failure)
      throw no_response(url_ + ": " + failure.message());
  }

  std::unique_ptr<stream> connect(const std::string& server_name, steady_clock::time_point deadline) {
    error_code failure;
    auto addresses = net::endpoints_of(asio::ip::tcp::resolver(io_).resolve(host_, port_, {}, failure));
    if (failure)
      throw no_response(url_ + ": " + failure.message());
    auto link = std::make_unique<stream>(io_, tls_);
    next_address_ %= addresses.size();
    std::ranges::rotate(addresses, addresses.begin() + static_cast<std::ptrdiff_t>(next_address_));
    await(*link, std::min(deadline, steady_clock::now() + connect_time), [&](auto done) {
      asio::co_spawn(io_, dialer_.connect(link->next_layer(), addresses),
                     [done](const std::exception_ptr& thrown, const error_code& result) {
                       done(thrown ? error_code(asio::error::no_memory) : result);
                     });
      io_.poll_one(); // starts it, so that it can be cancelled
    });
    next_address_ +=
        dialer_.reached() + 1; // if the handshake fails, the next attempt begins with another address
    detect_dead_peer(link->next_layer().native_handle());
    if (!server_name.empty())
      SSL_set_tlsext_host_name(link->native_handle(), server_name.c_str());
    await(*link, std::min(deadline, steady_clock::now() + handshake_time),
          [&](auto done) { link->async_handshake(stream::client, done); });
    --next_address_;
    return link;
  }

  std::unique_ptr<stream> connect_verified(steady_clock::time_point deadline) {
    error_code is_name;
    asio::ip::make_address(host_, is_name);
    auto link = connect(is_name ? host_ : "", deadline);
    const auto why = trust_.objection(link->native_handle(), host_);
    if (why.empty())
      return link;
    // An operator may have installed another cluster certificate. The member's own is still from the API CA.
    link = connect("node.holdfast.internal", deadline);
    if (trust_.objection(link->native_handle(), host_).empty())
      return link;
    ++next_address_;
    throw untrusted_server(url_ + " is not verified (" + why +
                           "), so nothing was sent. If that is the right " +
                           "cluster, give the agent the output of `holdfast system certs export` as --ca");
  }

  std::string url_;
  server_trust trust_;
  std::string host_;
  std::string port_;
  std::string authority_;
  std::string prefix_;
  std::size_t next_address_ = 0;
  net::dialer dialer_;
  asio::io_context io_;
  asio::ssl::context tls_{asio::ssl::context::tls_client};
  std::unique_ptr<stream> kept_;
};

connection::connection(const std::string& url, server_trust trust)
    : state_(std::make_unique<state>(url, std::move(trust))) {}
connection::connection(connection&&) noexcept = default;
connection::~connection() = default;

response connection::exchange(const request& what, steady_clock::time_point deadline) {
  return state_->exchange(what, deadline);
}

} // namespace holdfast::agent
