#include "tools/holdfast/client/https_transport.hpp"

#include "net/http/http_client.hpp"
#include "net/http/http_status.hpp"
#include "net/http/http_target.hpp"
#include "net/http/stream_socket.hpp"
#include "net/tls/tls_context.hpp"
#include "tools/holdfast/client/known_node.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <optional>
#include <thread>

namespace holdfast::cli {

namespace {

namespace asio = boost::asio;
using namespace std::chrono_literals;

constexpr auto connect_time = 2s; // name, TCP and TLS; then another member is tried
constexpr auto call_time = 660s;  // the longest long poll the contract allows, and a minute
constexpr auto step_time = 60s;
constexpr std::size_t body_limit = std::size_t{512} << 20;
constexpr std::size_t chunk_bytes = std::size_t{128} << 10;

net::http_url locate(const std::string& endpoint, const request& what) {
  std::string why;
  auto url = net::parse_url(endpoint, default_api_port, why);
  if (!url)
    throw failure{"the endpoint " + endpoint + " is not usable: " + why};
  std::string target = net::encode_path(what.path);
  for (std::size_t i = 0; i < what.parameters.size(); ++i)
    target += (i == 0 ? "?" : "&") + net::encode_query(what.parameters[i].first) + "=" +
              net::encode_query(what.parameters[i].second);
  url->target = target;
  url->own_certificate = what.own_certificate;
  return *url;
}

class https_transport final : public transport {
public:
  void check_servers(const std::string& ca_file, judge says) override {
    net::http_client_options options;
    options.verify = net::verify_mode::judged;
    options.judge = [says = std::move(says)](const net::shown_certificate& shown) {
      return says(shown.fingerprint, shown.authority);
    };
    options.ca_file = ca_file;
    options.connect_time = connect_time;
    try {
      client_.reconfigure(std::move(options));
    } catch (const net::tls_error& error) {
      throw failure{error.what()};
    }
  }

  void be_brief(std::chrono::milliseconds limit) override { limit_ = limit; }
  void pause(std::chrono::milliseconds span) override { std::this_thread::sleep_for(span); }

  reply perform(const std::string& endpoint, const request& what) override {
    const auto url = locate(endpoint, what);
    const auto limit = what.limit.count() != 0 ? what.limit : limit_;
    return from_client(wait(client_.send(url, to_client(what, url), limit, body_limit)));
  }

  reply download(const std::string& endpoint, const request& what, const answer_sink& sink) override {
    const auto url = locate(endpoint, what);
    bool begun = false;
    const answer_sink watched{sink.begin, [&](std::string_view bytes) {
                                begun = true;
                                sink.take(bytes);
                              }};
    auto got = wait(read_stream(url, to_client(what, url), watched));
    if (got.failure && begun)
      throw broken_off{"the transfer from " + endpoint + " broke off: " + got.failure.message};
    return from_client(std::move(got));
  }

  reply upload(const std::string& endpoint, const request& what, const body_source& body) override {
    const auto url = locate(endpoint, what);
    auto outgoing = to_client(what, url);
    outgoing.length = body.length;
    outgoing.asks_first = what.asks_first;
    outgoing.body_source = [next = body.next]() -> asio::awaitable<std::string> { co_return next(); };
    std::string answer;
    const answer_sink kept{nullptr, [&answer](std::string_view bytes) { answer += bytes; }};
    auto got = wait(read_stream(url, outgoing, kept));
    if (got.body.empty())
      got.body = std::move(answer);
    return from_client(std::move(got));
  }

  void watch(const std::string& endpoint, const request& what, const std::string& first,
             const std::function<bool(const std::string&)>& each) override {
    const auto url = locate(endpoint, what);
    const std::string why = wait(read_socket(url, what.headers, first, each));
    if (!why.empty())
      throw failure{"cannot watch " + endpoint + ": " + why};
  }

  void follow(const std::string& endpoint, const request& what, const msg::stream::hello& hello,
              const frame_taker& take) override {
    const auto url = locate(endpoint, what);
    const std::string why = wait(read_log(url, what.headers, hello, take));
    if (!why.empty())
      throw failure{endpoint + ": " + why};
  }

private:
  template <class T>
  T wait(asio::awaitable<T> work) {
    std::optional<T> out;
    std::exception_ptr error;
    asio::co_spawn(
        io_,
        [](asio::awaitable<T> inner, std::optional<T>& into) -> asio::awaitable<void> {
          into.emplace(co_await std::move(inner));
        }(std::move(work), out),
        [&error](std::exception_ptr e) { error = e; });
    io_.restart();
    // The loop runs until this call has ended. The timers of idle connections may still wait.
    while (!out && !error && io_.run_one() > 0) {
    }
    if (error)
      std::rethrow_exception(error);
    if (!out)
      throw failure{"the connection ended without an answer"};
    return std::move(*out);
  }

  net::client_request to_client(const request& what, const net::http_url& url) const {
    net::client_request out;
    out.method = what.method;
    out.target = url.target;
    out.headers = what.headers;
    out.headers.emplace_back("Content-Type", what.content_type);
    out.body = what.body.value_or("");
    return out;
  }

  static reply from_client(net::client_response answer) {
    if (answer.failure)
      throw no_answer{answer.failure.message, answer.failure.sent};
    return {answer.status, std::move(answer.headers), std::move(answer.body)};
  }

  /// `sink` outlives the call.
  asio::awaitable<net::client_response> read_stream(net::http_url url, net::client_request outgoing,
                                                    const answer_sink& sink) {
    auto opened = co_await client_.open(url, std::move(outgoing), step_time);
    if (opened.failure) {
      net::client_response failed;
      failed.failure = opened.failure;
      co_return failed;
    }
    net::client_response head = opened.stream->head();
    if (!http_status::is_error(head.status) && sink.begin)
      sink.begin({head.status, head.headers, ""});
    std::vector<std::byte> chunk(chunk_bytes);
    for (;;) {
      const auto count = co_await opened.stream->read_some(chunk, step_time);
      if (!count) {
        head.failure = {net::client_error::closed, "the transfer broke off", true};
        co_return head;
      }
      if (*count == 0)
        co_return head;
      const std::string_view bytes{reinterpret_cast<const char*>(chunk.data()), *count};
      // The body of an error is its text, and never part of the file.
      if (http_status::is_error(head.status))
        head.body += bytes;
      else
        sink.take(bytes);
    }
  }

  asio::awaitable<std::string> read_socket(net::http_url url, header_list headers, std::string first,
                                           std::function<bool(const std::string&)> each) {
    auto opened = co_await client_.connect_websocket(url, std::move(headers), step_time);
    if (http_status::is_error(opened.status)) // says more than that the websocket was declined
      co_return error_text({opened.status, {}, opened.body});
    if (!opened.socket)
      co_return opened.failure.message;
    opened.socket->send(std::move(first));
    for (;;) {
      const auto text = co_await opened.socket->receive();
      if (!text)
        co_return "the server closed the stream";
      if (!each(*text)) {
        opened.socket->close("done");
        co_return "";
      }
    }
  }

  /// Returns why the stream ended; empty: `take` ended it.
  asio::awaitable<std::string> read_log(net::http_url url, header_list headers, msg::stream::hello hello,
                                        const frame_taker& take) {
    auto opened = co_await client_.connect_websocket(url, std::move(headers), step_time);
    if (http_status::is_error(opened.status)) // says more than that the websocket was declined
      co_return error_text({opened.status, {}, opened.body});
    if (!opened.socket)
      co_return opened.failure.message;
    const auto stream = net::make_stream_socket(opened.socket, url.host + ":" + std::to_string(url.port));
    std::vector<msg::stream_frame> answers{std::move(hello)};
    for (;;) {
      for (auto& answer : answers) {
        const bool sent = co_await stream->send(std::move(answer));
        if (!sent)
          co_return "the server takes nothing any more";
      }
      answers.clear();
      const auto frame = co_await stream->receive();
      if (!frame)
        co_return stream->trouble().empty() ? "the connection was lost" : stream->trouble();
      if (!take(*frame, answers)) {
        stream->close("done");
        co_return "";
      }
    }
  }

  asio::io_context io_;
  net::http_client client_{io_.get_executor()};
  std::chrono::milliseconds limit_ = call_time;
};

} // namespace

std::shared_ptr<transport> make_https_transport() {
  return std::make_shared<https_transport>();
}

} // namespace holdfast::cli
