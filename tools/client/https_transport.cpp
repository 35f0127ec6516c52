#include "tools/client/https_transport.hpp"

#include "net/http/http_client.hpp"
#include "net/http/http_target.hpp"
#include "net/http/stream_socket.hpp"
#include "net/tls/tls_context.hpp"
#include "tools/client/known_node.hpp"
#include "tools/client/socket_set.hpp"
#include "util/http_status.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <deque>
#include <map>
#include <optional>
#include <thread>

namespace holdfast::cli {

namespace {

namespace asio = boost::asio;
using namespace std::chrono_literals;

constexpr auto connect_time = 2s; // name, TCP and TLS; then another member is tried
constexpr auto call_time = 660s;  // the longest long poll the contract allows, and a minute
constexpr auto step_time = 60s;
constexpr auto watch_silence = 4s; // a ping goes out after half of it
constexpr std::size_t body_limit = std::size_t{512} << 20;
constexpr std::size_t chunk_bytes = std::size_t{128} << 10;

/// The path in an endpoint such as https://proxy/hf. It was once ignored, so endpoints that name the API or the web UI, or
/// repeat --url-proxy, stay valid.
std::string path_prefix(const std::string& target, const std::string& path) {
  auto prefix = target.substr(0, target.find_first_of("?#"));
  prefix.erase(prefix.find_last_not_of('/') + 1);
  for (const std::string_view own : {"/api/v3", "/ui"}) {
    if (prefix.ends_with(own))
      prefix.resize(prefix.size() - own.size());
  }
  return path.starts_with(prefix + '/') ? "" : prefix;
}

net::http_url locate(const std::string& endpoint, const request& what) {
  std::string why;
  auto url = net::parse_url(endpoint, default_api_port, why);
  if (!url)
    throw failure{"the endpoint " + endpoint + " is not usable: " + why};
  std::string target = path_prefix(url->target, what.path) + net::encode_path(what.path);
  for (std::size_t i = 0; i < what.parameters.size(); ++i)
    target += (i == 0 ? "?" : "&") + net::encode_query(what.parameters[i].first) + "=" +
              net::encode_query(what.parameters[i].second);
  url->target = target;
  url->own_certificate = what.own_certificate;
  return *url;
}

void judge_servers(net::http_client& client, const std::string& ca_file, transport::judge says,
                   std::optional<std::chrono::milliseconds> websocket_idle = std::nullopt) {
  net::http_client_options options;
  options.websocket_idle = websocket_idle.value_or(options.websocket_idle);
  options.verify = net::verify_mode::judged;
  options.judge = [says = std::move(says)](const net::shown_certificate& shown) {
    return says(shown.fingerprint, shown.authority);
  };
  options.ca_file = ca_file;
  options.connect_time = connect_time;
  try {
    client.reconfigure(std::move(options));
  } catch (const net::tls_error& error) {
    throw failure{error.what()};
  }
}

/// Each socket has a client of its own, because each server has its own judge.
class https_sockets final : public socket_set {
public:
  int open(const socket_target& target) override {
    const auto one = std::make_shared<connection>(io_.get_executor());
    const int number = ++last_;
    try {
      judge_servers(one->client, target.ca_file, target.says);
      asio::co_spawn(io_, read(number, one, locate(target.endpoint, target.what), target.what.headers),
                     asio::detached);
      open_[number] = one;
    } catch (const failure& error) {
      events_.push_back({number, true, error.what(), 0});
    }
    return number;
  }

  void send(int socket, const std::string& message) override {
    const auto found = open_.find(socket);
    if (found != open_.end() && found->second->socket)
      found->second->socket->send(message);
    else if (found != open_.end())
      found->second->unsent.push_back(message);
  }

  void close(int socket) override {
    if (const auto found = open_.find(socket); found != open_.end() && found->second->socket)
      found->second->socket->close("done");
    open_.erase(socket);
    std::erase_if(events_, [socket](const socket_event& one) { return one.socket == socket; });
  }

  std::optional<socket_event> next(std::chrono::milliseconds limit) override {
    const auto end = std::chrono::steady_clock::now() + limit;
    while (events_.empty() && (io_.poll_one() > 0 || io_.run_one_until(end) > 0)) {
    }
    if (events_.empty())
      return std::nullopt;
    auto out = std::move(events_.front());
    events_.pop_front();
    return out;
  }

  std::chrono::milliseconds now() const override {
    return std::chrono::duration_cast<std::chrono::milliseconds>(
        std::chrono::steady_clock::now().time_since_epoch());
  }

private:
  struct connection {
    explicit connection(asio::any_io_executor executor) : client{std::move(executor)} {}
    net::http_client client;
    std::shared_ptr<net::websocket> socket;
    std::vector<std::string> unsent;
  };

  asio::awaitable<void> read(int number, std::shared_ptr<connection> one, net::http_url url,
                             header_list headers) {
    const auto opened = co_await one->client.connect_websocket(url, std::move(headers), connect_time);
    one->socket = opened.socket;
    std::string why = opened.socket ? "the server closed the stream" : opened.failure.message;
    if (http_status::is_error(opened.status))
      why = error_text({opened.status, {}, opened.body});
    for (const auto& message : std::exchange(one->unsent, {}))
      send(number, message);
    while (opened.socket && open_.contains(number)) {
      auto message = co_await opened.socket->receive();
      if (!message)
        break;
      if (open_.contains(number))
        events_.push_back({number, false, std::move(*message), 0});
    }
    if (opened.socket)
      opened.socket->close("done");
    if (open_.erase(number) != 0)
      events_.push_back({number, true, why, opened.status});
  }

  asio::io_context io_;
  asio::executor_work_guard<asio::io_context::executor_type> waits_{io_.get_executor()};
  std::map<int, std::shared_ptr<connection>> open_;
  std::deque<socket_event> events_;
  int last_ = 0;
};

class https_transport final : public transport {
public:
  void check_servers(const std::string& ca_file, judge says) override {
    ca_file_ = ca_file;
    says_ = says;
    judge_servers(client_, ca_file, std::move(says));
  }

  std::shared_ptr<socket_set> make_sockets() override { return std::make_shared<https_sockets>(); }
  void be_brief(std::chrono::milliseconds limit) override { limit_ = limit; }
  void pause(std::chrono::milliseconds span) override { std::this_thread::sleep_for(span); }

  reply perform(const std::string& endpoint, const request& what) override {
    const auto url = locate(endpoint, what);
    const auto limit = what.limit.count() != 0 ? what.limit : limit_;
    auto response = wait(client_.send(url, to_client(what, url), limit, body_limit));
    if (response.failure && response.failure.sent && what.unanswered != nullptr)
      *what.unanswered = true;
    return from_client(std::move(response));
  }

  std::string get_unverified(const std::string& endpoint, const std::string& path) override {
    request what;
    what.path = "/api/v3/" + path;
    const auto url = locate(endpoint, what);
    // Its connection must never carry another request.
    net::http_client once(io_.get_executor());
    judge_servers(once, "", [](const std::string&, const std::string&) { return std::string(); });
    const auto response = wait(once.send(url, to_client(what, url), connect_time, std::size_t{1} << 20));
    return response.failure ? std::string() : response.body;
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
      throw broken_off{"the transfer from " + endpoint + " was interrupted: " + got.failure.message};
    return from_client(std::move(got));
  }

  reply upload(const std::string& endpoint, const request& what, const body_source& body) override {
    const auto url = locate(endpoint, what);
    auto outgoing = to_client(what, url);
    outgoing.length = body.length;
    outgoing.asks_first = what.asks_first;
    outgoing.body_source = [this, &endpoint, &body] { return next_piece(endpoint, body); };
    std::string answer;
    const answer_sink kept{nullptr, [&answer](std::string_view bytes) { answer += bytes; }};
    auto got = wait(read_stream(url, outgoing, kept));
    if (got.body.empty())
      got.body = std::move(answer);
    return from_client(std::move(got));
  }

  void watch(const std::string& endpoint, const request& what, const std::string& first,
             const std::function<bool(const std::string&)>& each) override {
    exchange(endpoint, what, first,
             [&each](const std::string& text) { return each(text) ? std::optional(std::string()) : std::nullopt; });
  }

  void exchange(const std::string& endpoint, const request& what, const std::string& first,
                const frame_responder& each) override {
    const auto url = locate(endpoint, what);
    // Pings find a server that died, or a virtual IP that moved, without a close.
    judge_servers(client_, ca_file_, says_, watch_silence);
    unsigned status = 0;
    const std::string why = wait(read_socket(url, what.headers, first, each, status));
    if (!why.empty())
      throw stream_ended{"cannot watch " + endpoint + ": " + why, status};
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
      throw failure{"the connection ended without a response"};
    return std::move(*out);
  }

  /// Both arguments outlive the call.
  asio::awaitable<std::string> next_piece(const std::string& endpoint, const body_source& body) {
    if (body.beside && body.beside->is_due()) {
      const auto& what = body.beside->what;
      const auto url = locate(endpoint, what);
      auto outgoing = to_client(what, url);
      auto got = co_await client_.send(url, std::move(outgoing), what.limit, body_limit);
      body.beside->take(got.failure ? reply{} : from_client(std::move(got)));
    }
    co_return body.next();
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
        head.failure = {net::client_error::closed, "the transfer was interrupted", true};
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
                                           frame_responder each, unsigned& status) {
    auto opened = co_await client_.connect_websocket(url, std::move(headers), 10s);
    status = opened.status;
    if (http_status::is_error(opened.status)) // says more than that the websocket was declined
      co_return error_text({opened.status, {}, opened.body});
    if (!opened.socket)
      co_return opened.failure.message;
    asio::steady_timer brief(io_);
    const auto send = [&](std::string text) {
      opened.socket->send(std::move(text));
      brief.expires_after(limit_);
      if (limit_ != call_time)
        brief.async_wait([socket = opened.socket](const boost::system::error_code& cancelled) {
          if (!cancelled)
            socket->close("too late");
        });
    };
    send(std::move(first));
    for (;;) {
      const auto text = co_await opened.socket->receive();
      if (!text)
        co_return "the server closed the stream";
      auto response = each(*text);
      if (!response) {
        opened.socket->close("done");
        co_return "";
      }
      if (!response->empty())
        send(std::move(*response));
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
          co_return "the server stopped accepting data";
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
  std::string ca_file_;
  judge says_;
};

} // namespace

std::shared_ptr<transport> make_https_transport() {
  return std::make_shared<https_transport>();
}

} // namespace holdfast::cli
