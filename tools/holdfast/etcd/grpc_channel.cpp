#include "tools/holdfast/etcd/grpc_channel.hpp"

#include "net/dialer.hpp"
#include "net/tls/pem.hpp"
#include "util/text_input.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/write.hpp>
#include <boost/url/pct_string_view.hpp>
#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <optional>
#include <vector>

namespace holdfast::cli {

namespace {

namespace asio = boost::asio;
using grpc_cause = grpc_failure::cause;
using boost::system::error_code;

/// For each connect, handshake, read or write, so that a slow link still works.
constexpr std::chrono::seconds grpc_silence_limit{10};
constexpr std::chrono::milliseconds grpc_wait_step{100};
/// A compression flag, then the length as four big-endian bytes.
constexpr std::size_t grpc_prefix_bytes = 5;

void load_client_identity(SSL_CTX* context, const grpc_tls_files& files) {
  const auto chain = net::read_pem_certificates(util::read_file(files.cert), files.cert);
  const auto& key_file = files.key.empty() ? files.cert : files.key;
  const auto key = net::read_pem_key(util::read_file(key_file), key_file);
  if (X509_check_private_key(chain.front().get(), key.get()) != 1)
    throw failure{
        fmt::format("the key in {} does not belong to the first certificate in {}", key_file, files.cert)};
  bool usable = SSL_CTX_use_certificate(context, chain.front().get()) == 1 &&
                SSL_CTX_use_PrivateKey(context, key.get()) == 1;
  for (std::size_t at = 1; usable && at < chain.size(); ++at)
    usable = SSL_CTX_add1_chain_cert(context, chain[at].get()) == 1;
  if (!usable)
    throw failure{"OpenSSL refuses the certificate in " + files.cert + "; its key may be too weak"};
}

void configure_grpc_tls(asio::ssl::context& context, const grpc_tls_files& files) {
  auto* raw = context.native_handle();
  SSL_CTX_set_min_proto_version(raw, TLS1_2_VERSION);
  SSL_CTX_set_verify(raw, SSL_VERIFY_PEER, nullptr);
  constexpr std::array<unsigned char, 3> alpn{2, 'h', '2'};
  SSL_CTX_set_alpn_protos(raw, alpn.data(), alpn.size());
  if (files.ca.empty()) {
    context.set_default_verify_paths();
  } else {
    auto* store = SSL_CTX_get_cert_store(raw);
    X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    for (const auto& authority : net::read_pem_certificates(util::read_file(files.ca), files.ca))
      X509_STORE_add_cert(store, authority.get());
  }
  if (!files.cert.empty())
    load_client_identity(raw, files);
}

std::string with_grpc_prefix(const std::string& message) {
  std::string out(1, '\0');
  for (const unsigned shift : {24U, 16U, 8U, 0U})
    out += static_cast<char>((message.size() >> shift) & 0xffU);
  return out + message;
}

std::size_t announced_length(std::string_view body) {
  std::size_t length = 0;
  for (std::size_t at = 1; at < std::min(body.size(), grpc_prefix_bytes); ++at)
    length = length << 8U | static_cast<unsigned char>(body[at]);
  return length;
}

nghttp2_nv http2_header(std::string_view name, std::string_view text) {
  const auto bytes = [](std::string_view of) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(of.data())); // nghttp2 only copies them
  };
  return {bytes(name), bytes(text), name.size(), text.size(), NGHTTP2_NV_FLAG_NONE};
}

/// One call, as nghttp2's callbacks see it.
struct grpc_exchange {
  std::string request;
  std::size_t sent = 0;
  std::string http_status;
  std::optional<int> code;
  std::string error;
  std::string body;
  bool closed = false;

  [[nodiscard]] bool too_large() const {
    return announced_length(body) > grpc_channel::largest_response ||
           body.size() > grpc_channel::largest_response + grpc_prefix_bytes;
  }

  void take_header(std::string_view name, std::string_view text) {
    if (name == ":status") {
      http_status = text;
    } else if (name == "grpc-status") {
      int parsed = 0;
      if (std::from_chars(text.data(), text.data() + text.size(), parsed).ec == std::errc{})
        code = parsed;
    } else if (name == "grpc-message") {
      const auto encoded = boost::urls::make_pct_string_view(text);
      error = encoded ? encoded->decode() : std::string(text);
    }
  }
};

using http2_session = std::unique_ptr<nghttp2_session, decltype(&nghttp2_session_del)>;

http2_session make_http2_session(grpc_exchange& exchange) {
  nghttp2_session_callbacks* callbacks = nullptr;
  if (nghttp2_session_callbacks_new(&callbacks) != 0)
    throw std::bad_alloc();
  nghttp2_session_callbacks_set_on_header_callback(
      callbacks, [](nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name, std::size_t name_size,
                    const std::uint8_t* text, std::size_t text_size, std::uint8_t, void* user) {
        static_cast<grpc_exchange*>(user)->take_header({reinterpret_cast<const char*>(name), name_size},
                                                       {reinterpret_cast<const char*>(text), text_size});
        return 0;
      });
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
      callbacks, [](nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* data, std::size_t size,
                    void* user) {
        static_cast<grpc_exchange*>(user)->body.append(reinterpret_cast<const char*>(data), size);
        return 0;
      });
  nghttp2_session_callbacks_set_on_stream_close_callback(
      callbacks, [](nghttp2_session*, std::int32_t, std::uint32_t, void* user) {
        static_cast<grpc_exchange*>(user)->closed = true;
        return 0;
      });
  nghttp2_session* session = nullptr;
  const int error = nghttp2_session_client_new(&session, callbacks, &exchange);
  nghttp2_session_callbacks_del(callbacks);
  if (error != 0)
    throw std::bad_alloc();
  constexpr std::int32_t window = grpc_channel::largest_response;
  const std::array<nghttp2_settings_entry, 2> wanted{
      {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0}, {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, window}}};
  nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, wanted.data(), wanted.size());
  nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, window);
  return {session, nghttp2_session_del};
}

ssize_t read_grpc_request(nghttp2_session*, std::int32_t, std::uint8_t* into, std::size_t room,
                          std::uint32_t* flags, nghttp2_data_source*, void* user) {
  auto& exchange = *static_cast<grpc_exchange*>(user);
  const auto count = exchange.request.copy(reinterpret_cast<char*>(into), room, exchange.sent);
  exchange.sent += count;
  if (exchange.sent == exchange.request.size())
    *flags |= NGHTTP2_DATA_FLAG_EOF;
  return static_cast<ssize_t>(count);
}

} // namespace

struct grpc_channel::options {
  grpc_address address;
  std::function<void()> on_wait;
  asio::ssl::context tls{asio::ssl::context::tls_client};
};

/// After an exception or a response that is too large, it must not be used again.
class grpc_channel::connection {
public:
  explicit connection(options& given) : options_{given}, stream_{io_, given.tls} {
    const auto& address = given.address;
    error_code error;
    const auto endpoints =
        asio::ip::tcp::resolver{io_}.resolve(address.host, std::to_string(address.port), error);
    if (error)
      throw grpc_failure{grpc_cause::unreachable, error.message()};
    asio::co_spawn(io_, dialer_.connect(stream_.next_layer(), net::endpoints_of(endpoints)),
                   [this](const std::exception_ptr& thrown, const error_code& result) {
                     if (thrown)
                       std::rethrow_exception(thrown);
                     result_ = result;
                   });
    wait(grpc_cause::unreachable);
    stream_.next_layer().set_option(asio::ip::tcp::no_delay(true), error);
    if (address.tls)
      shake_hands();
  }

  grpc_reply call(const std::string& path, const std::string& message, const std::string& token) {
    exchange_ = {};
    exchange_.request = with_grpc_prefix(message);
    submit(path, token);
    while (!exchange_.closed && !exchange_.too_large()) {
      flush();
      if (nghttp2_session_want_read(session_.get()) == 0)
        throw grpc_failure{cause_of_break(), "the HTTP/2 connection ended"};
      receive();
    }
    if (!exchange_.http_status.empty() && exchange_.http_status != "200" && !exchange_.code)
      throw grpc_failure{grpc_cause::other_protocol, "HTTP status " + exchange_.http_status};
    if (exchange_.too_large())
      return {grpc_code::resource_exhausted, "the response is too large", {}};
    if (!exchange_.code)
      throw grpc_failure{cause_of_break(), "the response has no gRPC status"};
    has_responded_ = true;
    if (*exchange_.code != grpc_code::ok)
      return {*exchange_.code, exchange_.error, {}};
    const auto& body = exchange_.body;
    if (body.size() != grpc_prefix_bytes + announced_length(body) || body.front() != '\0')
      throw grpc_failure{grpc_cause::other_protocol, "the response is not one uncompressed gRPC message"};
    return {grpc_code::ok, {}, body.substr(grpc_prefix_bytes)};
  }

private:
  [[nodiscard]] grpc_cause cause_of_break() const {
    return has_responded_ ? grpc_cause::unreachable : grpc_cause::other_protocol;
  }

  void shake_hands() {
    auto* ssl = stream_.native_handle();
    const auto& host = options_.address.host;
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host.c_str()) != 1) {
      SSL_set1_host(ssl, host.c_str());
      SSL_set_tlsext_host_name(ssl, host.c_str());
    }
    stream_.async_handshake(asio::ssl::stream_base::client,
                            [this](const error_code& result) { result_ = result; });
    wait(grpc_cause::other_protocol);
  }

  void submit(const std::string& path, const std::string& token) {
    const auto& address = options_.address;
    const auto authority = address.host.find(':') == std::string::npos
                               ? fmt::format("{}:{}", address.host, address.port)
                               : fmt::format("[{}]:{}", address.host, address.port);
    std::vector headers{http2_header(":method", "POST"),
                        http2_header(":scheme", address.tls ? "https" : "http"),
                        http2_header(":authority", authority),
                        http2_header(":path", path),
                        http2_header("content-type", "application/grpc"),
                        http2_header("te", "trailers")};
    if (!token.empty())
      headers.push_back(http2_header("token", token));
    const nghttp2_data_provider body{{}, read_grpc_request};
    const int id =
        nghttp2_submit_request(session_.get(), nullptr, headers.data(), headers.size(), &body, nullptr);
    if (id < 0)
      throw grpc_failure{grpc_cause::unreachable, nghttp2_strerror(id)};
  }

  void flush() {
    output_.clear();
    const std::uint8_t* data = nullptr;
    for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_.get(), &data)) > 0;)
      output_.append(reinterpret_cast<const char*>(data), static_cast<std::size_t>(size));
    if (output_.empty())
      return;
    // A failed write is not reported: the read after it finds the server's TLS alert, which says more.
    const auto done = [this](const error_code&, std::size_t) { result_ = error_code{}; };
    if (options_.address.tls)
      asio::async_write(stream_, asio::buffer(output_), done);
    else
      asio::async_write(stream_.next_layer(), asio::buffer(output_), done);
    wait(cause_of_break());
  }

  void receive() {
    const auto done = [this](const error_code& result, std::size_t size) {
      result_ = result;
      received_ = size;
    };
    if (options_.address.tls)
      stream_.async_read_some(asio::buffer(input_), done);
    else
      stream_.next_layer().async_read_some(asio::buffer(input_), done);
    wait(cause_of_break());
    if (const auto used = nghttp2_session_mem_recv(session_.get(), input_.data(), received_); used < 0)
      throw grpc_failure{grpc_cause::other_protocol, nghttp2_strerror(static_cast<int>(used))};
  }

  /// Completes the operation that was started. `otherwise` classifies errors that are not about certificates.
  void wait(grpc_cause otherwise) {
    result_.reset();
    for (auto idle = std::chrono::milliseconds::zero(); !result_;) {
      if (idle >= grpc_silence_limit)
        throw grpc_failure{grpc_cause::unreachable,
                           fmt::format("no response for {} s", grpc_silence_limit.count())};
      options_.on_wait();
      io_.restart();
      if (io_.run_one_for(grpc_wait_step) == 0)
        idle += grpc_wait_step;
    }
    const error_code error = *result_;
    if (!error)
      return;
    if (const long verdict = SSL_get_verify_result(stream_.native_handle()); verdict != X509_V_OK)
      throw grpc_failure{grpc_cause::untrusted_server, X509_verify_cert_error_string(verdict)};
    throw grpc_failure{refuses_client(error) ? grpc_cause::client_certificate : otherwise, error.message()};
  }

  static bool refuses_client(const error_code& error) {
    constexpr std::array alerts{
        SSL_R_SSLV3_ALERT_BAD_CERTIFICATE,     SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED,
        SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN, SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE,
        SSL_R_TLSV1_ALERT_UNKNOWN_CA,          SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED};
    return error.category() == asio::error::get_ssl_category() &&
           std::ranges::count(alerts, ERR_GET_REASON(static_cast<unsigned long>(error.value()))) != 0;
  }

  options& options_;
  net::dialer dialer_;
  asio::io_context io_;
  std::array<std::uint8_t, std::size_t{64} << 10> input_{};
  std::string output_;
  asio::ssl::stream<asio::ip::tcp::socket> stream_;
  std::optional<error_code> result_;
  std::size_t received_ = 0;
  bool has_responded_ = false;
  grpc_exchange exchange_;
  http2_session session_ = make_http2_session(exchange_);
};

grpc_channel::grpc_channel(grpc_address address, const grpc_tls_files& files, std::function<void()> on_wait)
    : options_{std::make_unique<options>()} {
  options_->address = std::move(address);
  options_->on_wait = std::move(on_wait);
  if (options_->address.tls)
    configure_grpc_tls(options_->tls, files);
}

grpc_channel::~grpc_channel() = default;

grpc_reply grpc_channel::call(const std::string& path, const std::string& message, const std::string& token) {
  auto used = connection_ ? std::move(connection_) : std::make_unique<connection>(*options_);
  auto reply = used->call(path, message, token);
  if (reply.code != grpc_code::resource_exhausted)
    connection_ = std::move(used);
  return reply;
}

} // namespace holdfast::cli
