#include "tools/chaos/faults/trust_faults.hpp"

#include "crypto/identity.hpp"
#include "crypto/trust_roots.hpp"
#include "net/peer/peer_frame.hpp"
#include "net/peer/peer_hello.hpp"
#include "net/tls/tls_context.hpp"
#include "store/ha_state.hpp"
#include "tools/chaos/cluster/json_edit.hpp"
#include "util/http_status.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <openssl/ssl.h>

#include <array>
#include <fstream>
#include <iterator>
#include <optional>

namespace holdfast::chaos {

namespace {

using namespace std::chrono_literals;
using boost::asio::ip::tcp;
namespace ssl = boost::asio::ssl;
using tls_socket = ssl::stream<tcp::socket>;

constexpr auto visit_limit = 3s;

/// What a caller saw.
struct visit {
  std::string node_id; ///< in the certificate that was shown to it
  std::string answer;  ///< to its words, or the beginning of that
  std::string trouble;
};

/// With a certificate of its own in the name of a node, or without one.
struct caller {
  std::optional<net::credential> root;
  std::string node_id;
};

/// For the address that the connection comes from: members look at it.
void show_certificate(ssl::context& context, const caller& who, const std::string& own_ip) {
  const auto own =
      net::make_node_certificate(*who.root, who.node_id, own_ip, std::chrono::system_clock::now());
  SSL_CTX_use_certificate(context.native_handle(), own.cert.handle());
  SSL_CTX_use_PrivateKey(context.native_handle(), own.key.handle());
}

std::string shown_node_id(tls_socket& stream) {
  const std::shared_ptr<X509> shown(SSL_get1_peer_certificate(stream.native_handle()), X509_free);
  return shown ? net::certificate::adopt(shown).info().node_id : std::string();
}

/// `name`: whom the caller asks for (SNI); empty: nobody. A member judges the caller's certificate after the handshake,
/// so only an answer to `words` says that it was taken.
asio::awaitable<visit> call(place_of_api where, const caller& who, std::string name, std::string words) {
  visit out;
  boost::system::error_code ec;
  tcp::socket plain(co_await asio::this_coro::executor);
  const tcp::endpoint there(boost::asio::ip::make_address(where.address), where.port);
  co_await plain.async_connect(there, asio::redirect_error(asio::use_awaitable, ec));
  if (ec) {
    out.trouble = ec.message();
    co_return out;
  }
  ssl::context context(ssl::context::tls_client);
  context.set_verify_mode(ssl::verify_none);
  if (who.root)
    show_certificate(context, who, plain.local_endpoint().address().to_string());
  const auto stream = std::make_shared<tls_socket>(std::move(plain), context);
  if (!name.empty())
    SSL_set_tlsext_host_name(stream->native_handle(), name.c_str());
  asio::steady_timer limit(stream->get_executor());
  limit.expires_after(visit_limit);
  limit.async_wait([stream](boost::system::error_code ended) {
    boost::system::error_code ignored;
    if (!ended)
      stream->lowest_layer().close(ignored);
  });
  co_await stream->async_handshake(ssl::stream_base::client, asio::redirect_error(asio::use_awaitable, ec));
  if (!ec)
    out.node_id = shown_node_id(*stream);
  if (!ec && !words.empty()) {
    co_await asio::async_write(*stream, asio::buffer(words), asio::redirect_error(asio::use_awaitable, ec));
    std::array<char, 2048> first{};
    const auto size =
        co_await stream->async_read_some(asio::buffer(first), asio::redirect_error(asio::use_awaitable, ec));
    out.answer.assign(first.data(), size);
  }
  if (ec)
    out.trouble = ec.message();
  limit.cancel();
  co_return out;
}

/// As a member greets another one.
std::string greeting(const caller& from, const std::string& receiver) {
  const auto& subject = from.root->cert.info().subject;
  net::peer_hello hello;
  hello.protocol = net::newest_protocol;
  hello.cluster_id = subject.substr(0, subject.find(' '));
  hello.sender = from.node_id;
  hello.receiver = receiver;
  std::string out;
  net::append_frame(out, net::frame_hello, 0, encode(hello));
  return out;
}

bool is_welcome(const std::string& answer) {
  const auto found = net::decode_frame(answer, net::max_hello_bytes);
  if (found.status != net::frame_status::whole)
    return false;
  const auto said = net::decode_hello_answer(found.frame.body);
  return said && said->verdict == net::hello_verdict::welcome;
}

std::string content_of(const std::filesystem::path& file) {
  std::ifstream in(file, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

/// The root that signed while the member belonged to the cluster; none: it kept nothing.
std::optional<net::credential> kept_root(const member& removed) {
  const auto parsed = msg::parse_ha_state(content_of(removed.root / "ha-state.json"));
  const auto* found = std::get_if<msg::parsed_ha_state>(&parsed);
  if (found == nullptr || found->state.roots.empty())
    return std::nullopt;
  return net::to_credential(found->state.roots.front());
}

} // namespace

asio::awaitable<std::string> rotate_roots(cluster& on, bool distrust, milliseconds patience) {
  const auto end = now_ns() + patience.count() * 1'000'000;
  const std::string order = distrust ? R"({"Now":true})" : "{}";
  for (;;) {
    auto* active = co_await on.find_active(patience);
    if (!active)
      co_return "no active member";
    const auto got =
        co_await on.ask(*active, "POST", "/api/v3/system/consensus/rotate", order, on.limit(20s));
    if (got.ok())
      co_return member_of(got.body, "Done") == "true" ? "" : "it is not complete: " + got.body;
    if (got.seen.status != http_status::service_unavailable || now_ns() > end)
      co_return got.text();
    co_await sleep_for(100ms);
  }
}

asio::awaitable<std::string> forge_certificates(cluster& on, const member& removed, const member& as) {
  const caller nobody{};
  const auto victim = co_await call(on.members_place(as), nobody, "", "");
  caller forger;
  forger.root = kept_root(removed);
  forger.node_id = victim.node_id;
  if (forger.node_id.empty())
    co_return "member " + std::to_string(as.number) + " shows no certificate: " + victim.trouble;
  if (!forger.root)
    co_return "member " + std::to_string(removed.number) + " kept no root key";
  std::string out;
  const auto members = on.enrolled();
  for (const auto* one : members) {
    const auto number = std::to_string(one->number);
    const auto shown = co_await call(on.members_place(*one), nobody, "", "");
    const auto hello = greeting(forger, shown.node_id);
    const auto greeted = co_await call(on.members_place(*one), forger, "", hello);
    if (is_welcome(greeted.answer))
      out += "member " + number + " links with a forged certificate; ";
    const std::string request = "GET /api/v3/system/consensus/id HTTP/1.1\r\nHost: x\r\n\r\n";
    const auto asked = co_await call(on.place(*one), forger, net::cluster_server_name, request);
    if (!asked.answer.empty())
      out += "member " + number + " accepts a forged certificate on the API port; ";
  }
  co_return out;
}

} // namespace holdfast::chaos
