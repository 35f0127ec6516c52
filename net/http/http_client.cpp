#include "net/http/http_client.hpp"

#include "crypto/random.hpp"
#include "net/http/client_connection.hpp"
#include "net/http/client_tls.hpp"
#include "net/http/websocket_session.hpp"
#include "util/base64.hpp"
#include "util/http_status.hpp"
#include "util/ip_text.hpp"

#include <boost/asio/redirect_error.hpp>

#include <charconv>
#include <deque>
#include <map>

namespace holdfast::net {

using clock_type = std::chrono::steady_clock;

std::string_view client_response::header(std::string_view lower_case_name) const {
  for (const auto& [name, value] : headers)
    if (name == lower_case_name)
      return value;
  return {};
}

std::optional<http_url> parse_url(std::string_view text, std::uint16_t default_port, std::string& why) {
  http_url url;
  url.port = default_port;
  const auto original = std::string(text);
  if (text.starts_with("https://") || text.starts_with("wss://")) {
    text.remove_prefix(text.find("://") + 3);
  } else {
    why = "'" + original + "' must start with https:// or wss://";
    return std::nullopt;
  }
  auto authority = text.substr(0, text.find_first_of("/?"));
  if (authority.size() < text.size())
    url.target = (text[authority.size()] == '?' ? "/" : "") + std::string(text.substr(authority.size()));
  std::string_view port;
  if (authority.starts_with('[')) {
    const auto end = std::min(authority.find(']'), authority.size());
    url.host = authority.substr(1, end - 1);
    authority.remove_prefix(std::min(end + 1, authority.size()));
    port = authority.starts_with(':') ? authority.substr(1) : std::string_view{};
  } else {
    const auto colon = std::min(authority.find(':'), authority.size());
    url.host = authority.substr(0, colon);
    port = colon < authority.size() ? authority.substr(colon + 1) : std::string_view{};
  }
  if (url.host.empty() || url.host.find('@') != std::string::npos) {
    why = "'" + original + "' names no host";
    return std::nullopt;
  }
  if (!port.empty()) {
    const auto parsed = std::from_chars(port.data(), port.data() + port.size(), url.port);
    if (parsed.ec != std::errc{} || parsed.ptr != port.data() + port.size() || url.port == 0) {
      why = "'" + original + "' has a bad port";
      return std::nullopt;
    }
  }
  return url;
}

namespace {

std::string key_of(const http_url& where) {
  return where.host + " " + std::to_string(where.port) + " " + where.node +
         (where.own_certificate ? " own" : "");
}

std::string host_header(const http_url& where) {
  return url_host(where.host) + ":" + std::to_string(where.port);
}

bool safe_to_repeat(const client_request& request) {
  return !request.body_source && (request.method == "GET" || request.method == "HEAD");
}

using connection_ptr = std::shared_ptr<client_connection>;

/// A handshake costs as much as ten calls. When many calls come at once, as after a change of the active member, a few dial, and
/// the others take the connections that these give back; but none waits for that for long.
constexpr std::size_t dials_at_once = 2;
constexpr auto patience_for_a_connection = std::chrono::milliseconds(250);

/// The calls to one host that have no connection yet.
struct unconnected_calls {
  std::size_t dialling = 0;
  std::deque<std::weak_ptr<asio::steady_timer>> waiting; ///< each goes on when its timer ends or is cancelled

  void wake_one() {
    while (!waiting.empty()) {
      const auto first = waiting.front().lock();
      waiting.pop_front();
      if (first && first->cancel() > 0)
        return;
    }
  }
};

/// A cancelled call closes its connection from now on, also a connection that is still being made.
void arm(const std::shared_ptr<client_cancel>& cancel, const connection_ptr& connection) {
  if (cancel)
    cancel->arm([weak = connection->weak_from_this()] {
      if (const auto alive = weak.lock())
        alive->close();
    });
}

/// The call is over and its connection goes to another call: a late cancel() must not close it.
void disarm(const std::shared_ptr<client_cancel>& cancel) {
  if (cancel)
    cancel->arm({});
}

} // namespace

struct http_client::state : std::enable_shared_from_this<http_client::state> {
  state(asio::any_io_executor ex, http_client_options opts)
      : executor(std::move(ex)), options(std::make_shared<http_client_options>(std::move(opts))),
        context(make_client_context(*options)), cleaner(executor) {}

  asio::any_io_executor executor;
  std::shared_ptr<const http_client_options> options;
  tls_context_ptr context;
  std::uint64_t generation = 0;
  std::map<std::string, std::vector<connection_ptr>> idle;
  std::map<std::string, unconnected_calls> unconnected; ///< an entry for each host that was ever called
  asio::steady_timer cleaner;
  bool cleaning = false;
  bool dead = false;
  std::string last_fingerprint;

  connection_ptr take(const std::string& key);
  void give_back(const std::string& key, const connection_ptr& connection);
  void clean_later();
  void drop_idle(clock_type::time_point before);

  struct opened {
    client_failure failure;
    connection_ptr connection;
    client_response head;
  };
  asio::awaitable<opened> start(http_url where, const client_request& request,
                                std::chrono::milliseconds time);
  asio::awaitable<connection_ptr> take_soon(std::string key, clock_type::time_point end);
  asio::awaitable<opened> dial(http_url where, clock_type::time_point end,
                               std::shared_ptr<client_cancel> cancel);
};

connection_ptr http_client::state::take(const std::string& key) {
  const auto found = idle.find(key);
  if (found == idle.end())
    return nullptr;
  while (!found->second.empty()) { // the newest first: the server closes the oldest soonest
    auto connection = std::move(found->second.back());
    found->second.pop_back();
    if (connection->quiet())
      return connection;
    connection->close();
  }
  return nullptr;
}

void http_client::state::give_back(const std::string& key, const connection_ptr& connection) {
  auto& kept = idle[key];
  connection->set_deadline(clock_type::time_point::max());
  // A connection of an earlier generation still has the old certificates.
  if (dead || !connection->reusable() || connection->generation() != generation ||
      kept.size() >= options->idle_per_host) {
    connection->close();
    return;
  }
  connection->idle_since = clock_type::now();
  kept.push_back(connection);
  clean_later();
  unconnected[key].wake_one();
}

/// Null: the caller dials.
asio::awaitable<connection_ptr> http_client::state::take_soon(std::string key, clock_type::time_point end) {
  auto& calls = unconnected[key];
  const auto until = std::min(end, clock_type::now() + patience_for_a_connection);
  while (options->idle_per_host > 0 && calls.dialling >= dials_at_once && clock_type::now() < until) {
    std::erase_if(calls.waiting, [](const auto& one) { return one.expired(); });
    const auto turn = std::make_shared<asio::steady_timer>(executor, until);
    calls.waiting.push_back(turn);
    error_code woken;
    co_await turn->async_wait(asio::redirect_error(asio::use_awaitable, woken));
    if (auto connection = take(key))
      co_return connection;
  }
  co_return nullptr;
}

void http_client::state::drop_idle(clock_type::time_point before) {
  for (auto entry = idle.begin(); entry != idle.end();) {
    std::erase_if(entry->second, [&](const connection_ptr& connection) {
      const bool old = connection->idle_since < before;
      if (old)
        connection->close();
      return old;
    });
    entry = entry->second.empty() ? idle.erase(entry) : std::next(entry);
  }
}

void http_client::state::clean_later() {
  if (cleaning)
    return;
  cleaning = true;
  cleaner.expires_after(options->idle_keep);
  cleaner.async_wait([weak = weak_from_this()](error_code ec) {
    const auto self = weak.lock();
    if (ec || !self)
      return;
    self->cleaning = false;
    self->drop_idle(clock_type::now() - self->options->idle_keep);
    if (!self->idle.empty())
      self->clean_later();
  });
}

asio::awaitable<http_client::state::opened>
http_client::state::dial(http_url where, clock_type::time_point end, std::shared_ptr<client_cancel> cancel) {
  opened result;
  auto& calls = unconnected[key_of(where)];
  ++calls.dialling;
  dialer::endpoints untried;
  do {
    result.connection = std::make_shared<client_connection>(executor, context, options, generation);
    arm(cancel, result.connection);
    result.connection->set_deadline(std::min(end, clock_type::now() + options->connect_time));
    auto failed = co_await result.connection->connect(where, untried);
    if (!failed || !result.failure) // the first failure says most: that address accepted the connection
      result.failure = std::move(failed);
  } while (!untried.empty() && clock_type::now() < end && !(cancel && cancel->cancelled()));
  --calls.dialling;
  calls.wake_one();
  if (!result.connection->fingerprint().empty())
    last_fingerprint = result.connection->fingerprint();
  result.connection->set_deadline(end);
  co_return result;
}

asio::awaitable<http_client::state::opened>
http_client::state::start(http_url where, const client_request& request, std::chrono::milliseconds time) {
  const auto self = shared_from_this();
  const auto end = clock_type::now() + time;
  const auto key = key_of(where);
  for (;;) {
    opened result;
    result.connection = take(key);
    if (!result.connection)
      result.connection = co_await take_soon(key, end);
    const bool reused = result.connection != nullptr;
    const auto cancelled = [&request] { return request.cancel && request.cancel->cancelled(); };
    if (reused)
      result.connection->set_deadline(end);
    else if (!cancelled())
      result = co_await dial(where, end, request.cancel);
    // The call may have been cancelled while it waited for its connection.
    if (cancelled()) {
      if (result.connection)
        result.connection->close();
      result.failure = {client_error::closed, "the call was cancelled", false};
    }
    if (result.failure)
      co_return result;
    arm(request.cancel, result.connection);
    result.failure = co_await result.connection->exchange(request, host_header(where), time, result.head);
    // The server closed the kept connection before it read anything. The next round takes another one, at
    // last a new one, so this ends.
    if (result.failure && reused && result.connection->stale() && safe_to_repeat(request) && !cancelled())
      continue;
    co_return result;
  }
}

namespace {

class pooled_stream final : public client_stream {
public:
  using give_back_function = std::function<void(const connection_ptr&)>;
  pooled_stream(connection_ptr connection, client_response head, give_back_function give_back)
      : connection_(std::move(connection)), head_(std::move(head)), give_back_(std::move(give_back)) {}
  ~pooled_stream() override {
    if (connection_)
      connection_->close();
  }

  [[nodiscard]] const client_response& head() const override { return head_; }

  asio::awaitable<std::optional<std::size_t>> read_some(std::span<std::byte> into,
                                                        std::chrono::milliseconds idle) override {
    if (!connection_)
      co_return done_ ? std::optional<std::size_t>(0) : std::nullopt;
    const auto connection = connection_;
    connection->set_deadline(clock_type::now() + idle);
    const auto n = co_await connection->read_some(into);
    connection->set_deadline(clock_type::time_point::max());
    if (n && *n > 0)
      co_return n;
    connection_.reset();
    done_ = n.has_value();
    if (done_) {
      connection->take_ahead(0);
      give_back_(connection);
    }
    co_return n;
  }

  void take_ahead(std::size_t most) override {
    if (connection_)
      connection_->take_ahead(most);
  }

  std::chrono::microseconds round_trip() override {
    return connection_ ? connection_->round_trip() : std::chrono::microseconds{};
  }

private:
  connection_ptr connection_;
  client_response head_;
  give_back_function give_back_;
  bool done_ = false;
};

} // namespace

http_client::http_client(asio::any_io_executor executor, http_client_options options)
    : state_(std::make_shared<state>(std::move(executor), std::move(options))) {}

http_client::~http_client() {
  state_->dead = true;
  state_->cleaner.cancel();
  state_->drop_idle(clock_type::time_point::max());
}

namespace {

/// A new root, or a renewed certificate of this node, is no reason to leave members that were proven before. A removal is.
bool believes_all_of(const http_client_options& before, const http_client_options& now) {
  if (before.verify != verify_mode::cluster_roots || now.verify != before.verify ||
      now.bind_ip != before.bind_ip)
    return false;
  const bool same_facts =
      before.trust == now.trust || (before.trust && now.trust && *before.trust == *now.trust);
  const auto still_there = [&now](const certificate& root) {
    return std::ranges::any_of(now.roots, [&root](const certificate& one) {
      return one.info().fingerprint == root.info().fingerprint;
    });
  };
  return same_facts && std::ranges::all_of(before.roots, still_there);
}

/// A server attributes every request on a connection to the node that the handshake named.
std::string own_node_id(const http_client_options& options) {
  return options.own ? options.own->cert.info().node_id : std::string();
}

} // namespace

void http_client::reconfigure(http_client_options options) {
  auto fresh = std::make_shared<const http_client_options>(std::move(options));
  state_->context = make_client_context(*fresh);
  const bool same_peers = believes_all_of(*state_->options, *fresh);
  const bool same_node = own_node_id(*state_->options) == own_node_id(*fresh);
  state_->options = std::move(fresh);
  if (same_peers && same_node)
    return;
  ++state_->generation;
  state_->drop_idle(clock_type::time_point::max());
}

asio::awaitable<client_stream_result> http_client::open(http_url where, client_request request,
                                                        std::chrono::milliseconds time) {
  const auto shared = state_;
  auto opened = co_await shared->start(where, request, time);
  client_stream_result result;
  result.failure = opened.failure;
  if (result.failure)
    co_return result;
  opened.connection->set_deadline(clock_type::time_point::max());
  const auto key = key_of(where);
  result.stream =
      std::make_unique<pooled_stream>(opened.connection, std::move(opened.head),
                                      [shared, key, cancel = request.cancel](const connection_ptr& done) {
                                        disarm(cancel);
                                        shared->give_back(key, done);
                                      });
  co_return result;
}

/// The rest of an answer. One with more than `limit` bytes costs the connection.
static asio::awaitable<client_failure> read_body(client_connection& from, std::size_t limit,
                                                 std::string& body) {
  constexpr std::size_t piece = 16 * 1024;
  for (;;) {
    const auto have = body.size();
    body.resize(have + std::max(piece, have));
    const auto n = co_await from.read_some(std::as_writable_bytes(std::span(body)).subspan(have));
    body.resize(have + n.value_or(0));
    if (!n)
      co_return from.failure();
    if (body.size() > limit) {
      from.close();
      co_return client_failure{client_error::too_large,
                               "the response has more than " + std::to_string(limit) + " bytes", true};
    }
    if (*n == 0)
      co_return client_failure{};
  }
}

asio::awaitable<client_response> http_client::send(http_url where, client_request request,
                                                   std::chrono::milliseconds time, std::size_t body_limit) {
  const auto shared = state_;
  const auto end = clock_type::now() + time;
  auto opened = co_await shared->start(where, request, time);
  client_response result = std::move(opened.head);
  result.failure = opened.failure;
  if (result.failure)
    co_return result;
  opened.connection->set_deadline(end);
  result.failure = co_await read_body(*opened.connection, body_limit, result.body);
  if (result.failure)
    co_return result;
  disarm(request.cancel);
  shared->give_back(key_of(where), opened.connection);
  co_return result;
}

asio::awaitable<client_websocket_result>
http_client::connect_websocket(http_url where, std::vector<std::pair<std::string, std::string>> headers,
                               std::chrono::milliseconds time) {
  const auto shared = state_;
  const auto end = clock_type::now() + time;
  client_websocket_result result;
  auto opened = co_await shared->dial(where, end, nullptr);
  result.failure = opened.failure;
  if (result.failure)
    co_return result;
  auto& connection = *opened.connection;
  connection.set_deadline(end);
  constexpr std::size_t key_bytes = 16; // RFC 6455 §4.1
  const auto key = to_base64(random_bytes(key_bytes));
  client_request request;
  request.method = "GET";
  request.target = where.target;
  request.headers = std::move(headers);
  request.headers.insert(request.headers.end(), {{"Upgrade", "websocket"},
                                                 {"Connection", "Upgrade"},
                                                 {"Sec-WebSocket-Key", key},
                                                 {"Sec-WebSocket-Version", "13"}});
  client_response answer;
  result.failure = co_await connection.exchange(request, host_header(where), time, answer);
  if (result.failure)
    co_return result;
  result.status = answer.status;
  if (answer.status != http_status::switching_protocols ||
      answer.header("sec-websocket-accept") != websocket_accept(key)) {
    constexpr std::size_t most_kept = 64 * 1024;
    if (answer.status != http_status::switching_protocols)
      co_await read_body(connection, most_kept, result.body);
    result.body.resize(std::min(result.body.size(), most_kept));
    result.failure = {client_error::protocol,
                      "the server declined the websocket with status " + std::to_string(answer.status), true};
    connection.close();
    co_return result;
  }
  websocket_limits limits;
  limits.message = 16 * 1024 * 1024; // the server is the one we chose; events carry whole objects
  limits.idle = shared->options->websocket_idle;
  std::string ahead;
  auto stream = connection.release(ahead);
  error_code gone; // then the texts are those of no address
  result.ends = from_endpoint(stream.next_layer().local_endpoint(gone)).text() + "->" +
                from_endpoint(stream.next_layer().remote_endpoint(gone)).text();
  const auto session = std::make_shared<websocket_session>(std::move(stream), connection.context(),
                                                           websocket_frames::role::client, limits,
                                                           std::make_shared<unread_texts>());
  session->open({}, std::move(ahead));
  result.socket = session;
  co_return result;
}

const std::string& http_client::last_fingerprint() const {
  return state_->last_fingerprint;
}

} // namespace holdfast::net
