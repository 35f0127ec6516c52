#include "actors/standby/sink/source_link.hpp"

#include "store/pair_refusal.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/standby/sink/pair_certificate.hpp"
#include "net/http/http_client.hpp"
#include "net/http/stream_socket.hpp"
#include "store/clock_offsets.hpp"
#include "util/base64.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <chrono>
#include <deque>
#include <utility>

namespace holdfast::standby {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

constexpr std::uint16_t source_port = 8092;
constexpr std::chrono::milliseconds shortest_rest{1'000};
constexpr std::chrono::milliseconds longest_rest{15'000};
constexpr auto source_connect_limit = 5'000ms;
constexpr auto source_silence = 5'000ms; ///< the source sends a beat four times a second
/// A connection that lived so long was a good one: the next one is tried soon.
constexpr std::chrono::milliseconds lasting_connection{10'000};
constexpr std::size_t most_quoted = 400; ///< bytes of a refusal, in the log
constexpr const char* source_changed = "this node follows another one now";
constexpr const char* stream_route = "/api/v3/system/standby/stream?content=log";

/// A pair exchanges no digests, so only the standby can compare the two clocks.
void compare_clocks(const msg::stream_frame& frame) {
  const auto* beat = std::get_if<msg::stream::beat>(&frame);
  if (beat == nullptr || beat->time_ms <= 0)
    return;
  const std::chrono::milliseconds ahead{msg::wall_ms() - beat->time_ms};
  msg::log_line("clock_skew")
      .track(msg::exceeds_clock_limit(ahead) ? msg::describe_clock(ahead) + " the active node's" : "");
}

} // namespace

struct source_link::state : std::enable_shared_from_this<state> {
  explicit state(wiring wires)
      : with(std::move(wires)), between(with.executor), wake(with.executor), writer(with.executor) {}

  awaitable<void> run();
  awaitable<std::string> connect_once(msg::sink_orders_ptr target);
  awaitable<std::string> meet(msg::sink_orders_ptr target, msg::ha_state_ptr own);
  awaitable<std::string> read(std::shared_ptr<net::stream_socket> from);
  awaitable<void> write(std::shared_ptr<net::stream_socket> to);
  static awaitable<void> rest(runtime::timer& timer, std::chrono::milliseconds time);
  void lost(const std::string& why, bool lasted);

  wiring with;
  msg::sink_orders_ptr orders;
  runtime::timer between; ///< two connections
  runtime::timer wake;    ///< of read()
  runtime::timer writer;  ///< of write()
  std::shared_ptr<net::stream_socket> socket;
  std::deque<msg::stream_frame> outgoing;
  std::string ending; ///< why this side ends the connection
  std::string told;   ///< the last trouble: the same one is logged once
  bool unknown =
      false; ///< one of the two does not know the other any more: the next attempt begins with a contact
  bool running = false;
  bool ready = false; ///< the last frame is dealt with
  bool moved = false; ///< there is another source now: no rest before it is tried
  bool closed = false;
  bool source_reads_capacity = false;
};

source_link::source_link(wiring with) : state_(std::make_shared<state>(std::move(with))) {}

source_link::~source_link() {
  close();
}

void source_link::follow(msg::sink_orders_ptr orders) {
  const auto before = std::exchange(state_->orders, std::move(orders));
  const auto& now = state_->orders;
  const bool same = before && now && before->active_url == now->active_url &&
                    before->expected_node == now->expected_node && before->purpose == now->purpose;
  if (before && !same) {
    end(source_changed);
    state_->moved = true;
    state_->between.cancel();
  }
  if (!now || now->active_url.empty() || state_->closed || std::exchange(state_->running, true))
    return;
  runtime::spawn(state_->with.executor, "source_link.run", state_->run());
}

void source_link::next() {
  state_->ready = true;
  state_->wake.cancel();
}

void source_link::send(msg::stream_frame frame) {
  if (!state_->socket || (std::holds_alternative<msg::stream::capacity>(frame) && !state_->source_reads_capacity))
    return;
  state_->outgoing.push_back(std::move(frame));
  state_->writer.cancel();
}

void source_link::end(std::string why) {
  if (!state_->socket || !state_->ending.empty())
    return;
  state_->ending = std::move(why);
  state_->wake.cancel();
  state_->writer.cancel();
}

void source_link::close() {
  msg::resolve_error("clock_skew");
  state_->closed = true;
  state_->orders = nullptr;
  if (state_->socket)
    state_->socket->close("this node is closing its stream");
  state_->between.cancel();
  state_->wake.cancel();
  state_->writer.cancel();
}

awaitable<void> source_link::state::rest(runtime::timer& timer, std::chrono::milliseconds time) {
  timer.expires_after(time);
  boost::system::error_code woken;
  co_await timer.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, woken));
}

awaitable<void> source_link::state::run() {
  const auto self = shared_from_this();
  auto pause = shortest_rest / 2;
  while (!closed && orders && !orders->active_url.empty()) {
    const auto target = orders;
    std::string why;
    moved = false;
    const auto began = runtime::clock::now();
    try {
      why = co_await connect_once(target);
    } catch (const std::exception& failed) {
      why = failed.what();
      if (const auto left = std::exchange(socket, nullptr))
        left->close(why);
    }
    if (closed)
      break;
    const bool lasted = runtime::clock::now() - began > lasting_connection;
    lost(why, lasted);
    pause = lasted || why.empty() ? shortest_rest : std::min(pause * 2, longest_rest);
    if (!moved)
      co_await rest(between, pause);
  }
  running = false;
}

/// The first line is what scripts look for; a loss is nothing to worry about, and the second one says so.
void source_link::state::lost(const std::string& why, bool lasted) {
  if (why.empty()) // this node was not ready
    return;
  if (lasted || why != told) {
    msg::log_line("standby_stream_lost").with("text", "Error during replication: " + why).warn();
    msg::log_line("standby_stream_lost_expected")
        .with("text", "expected when the active node restarts or the network is partitioned: this node "
                      "reconnects automatically")
        .info();
  }
  told = why;
  msg::resolve_error("clock_skew");
  with.on_lost(why);
}

/// Answers with why there is no connection (any more).
awaitable<std::string> source_link::state::connect_once(msg::sink_orders_ptr target) {
  auto own = with.ha_state ? with.ha_state() : nullptr;
  auto greeting = with.hello();
  if (!own || !greeting)
    co_return std::string();
  std::string no_contact;
  if (own->roots.empty() ||
      unknown) { // later the node's key opens the way, whatever became of the token (D-16)
    no_contact = co_await meet(target, own);
    if (closed || (!no_contact.empty() && own->roots.empty()))
      co_return no_contact;
    own = with.ha_state(); // with roots the key is tried all the same: the source may just have been starting
  }
  std::string why;
  auto url = net::parse_url(target->active_url, source_port, why);
  if (!url)
    co_return why;
  url->target = stream_route;
  auto shown = pair_credentials(*own, with.member_key, std::chrono::system_clock::now());
  net::http_client_options options;
  options.verify = net::verify_mode::cluster_roots;
  options.roots = std::move(shown.roots);
  options.own = std::move(shown.own);
  options.any_address = true; // who answers is said in the welcome
  options.websocket_idle = source_silence;
  net::http_client client(with.executor, std::move(options));
  const auto where = *url;
  const std::vector<std::pair<std::string, std::string>> headers{{"X-Holdfast-Capacity", "1"}};
  const auto opened = co_await client.connect_websocket(where, headers, source_connect_limit);
  if (!opened.socket) {
    if (opened.status == 401 || opened.status == 403 || opened.failure.kind == net::client_error::tls)
      unknown = true; // its roots were replaced while this node was away, say: the token may open it again
    if (!no_contact.empty())
      co_return no_contact;
    co_return (opened.status == 401 || opened.status == 403 ? std::string(msg::pair_refusal) : "") +
        opened.failure.message + (opened.body.empty() ? "" : ": " + opened.body.substr(0, most_quoted));
  }
  if (closed)
    co_return std::string();
  unknown = false;
  socket = net::make_stream_socket(opened.socket, opened.ends);
  // follow() cannot end a connection that is still being opened. The sink fetches files from the URL in the current orders.
  if (!orders || orders->active_url != target->active_url) {
    std::exchange(socket, nullptr)->close(source_changed);
    co_return source_changed;
  }
  ready = true;
  source_reads_capacity = false;
  ending.clear();
  outgoing.clear();
  outgoing.emplace_back(std::move(*greeting));
  const auto over = socket;
  runtime::spawn(with.executor, "source_link.write", write(over));
  auto ended = co_await read(over);
  over->close(ended);
  socket = nullptr;
  writer.cancel();
  co_return ended.empty() ? "the connection is gone" : ended;
}

awaitable<std::string> source_link::state::meet(msg::sink_orders_ptr target, msg::ha_state_ptr own) {
  contact_wish wish;
  wish.url = target->active_url;
  wish.token = with.token;
  wish.own_node = target->own_node;
  wish.ha_id = target->ha_id;
  wish.own = target->own;
  wish.history = target->history;
  const auto key = with.member_key.public_raw();
  wish.record = {with.hostname, own->api_url, net::to_base64(key), target->purpose};
  auto made = co_await make_contact(with.executor, std::move(wish));
  if (!made.error.empty())
    co_return (made.wrong_token && !own->roots.empty() ? std::string(msg::pair_refusal) : "") + made.error;
  if (closed)
    co_return std::string();
  auto error = co_await with.keep_trust(std::move(made.trust));
  if (!error.empty())
    co_return "the roots of the pair could not be saved: " + error;
  unknown = false;
  msg::log_line("standby_contact").with("active", made.node).with("url", target->active_url).info();
  co_return std::string();
}

awaitable<std::string> source_link::state::read(std::shared_ptr<net::stream_socket> from) {
  const auto self = shared_from_this();
  for (;;) {
    while (!ready && ending.empty() && !closed)
      co_await rest(wake, source_silence);
    if (closed || !ending.empty())
      break;
    auto frame = co_await from->receive();
    if (closed || !ending.empty())
      break;
    if (!frame)
      co_return from->trouble();
    if (std::holds_alternative<msg::stream::capacity>(*frame)) {
      source_reads_capacity = true;
      continue;
    }
    ready = false;
    compare_clocks(*frame);
    with.on_frame(std::move(*frame));
  }
  co_return ending;
}

/// Sends what there is, in order; at the end what was said before it.
awaitable<void> source_link::state::write(std::shared_ptr<net::stream_socket> to) {
  const auto self = shared_from_this();
  while (socket == to && !closed) {
    if (!outgoing.empty()) {
      auto frame = std::move(outgoing.front());
      outgoing.pop_front();
      const bool taken = co_await to->send(std::move(frame));
      if (!taken)
        break;
      continue;
    }
    if (!ending.empty())
      break;
    co_await rest(writer, source_silence);
  }
  to->close(ending.empty() ? "the stream ended" : ending);
}

} // namespace holdfast::standby
