#include "net/http/http_server.hpp"

#include "net/http/http_connection.hpp"
#include "net/http/websocket_session.hpp"
#include "net/syn_filter.hpp"
#include "util/ip_text.hpp"
#include "util/log_line.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/ip/v6_only.hpp>

#include <algorithm>
#include <map>

namespace holdfast::net {

using asio::redirect_error;
using asio::use_awaitable;
using std::chrono::steady_clock;

namespace {

/// The pause between two looks at the deadlines. One timer serves all connections, instead of one a request.
std::chrono::milliseconds tick_of(const http_limits& limits) {
  const auto shortest =
      std::min({limits.handshake_time, limits.first_byte_time, limits.header_time, limits.idle_time,
                limits.short_idle_time, limits.body_idle_time, limits.write_time, limits.linger_time});
  return std::clamp(shortest / 8, std::chrono::milliseconds{5}, std::chrono::milliseconds{250});
}

} // namespace

struct http_server::state : std::enable_shared_from_this<http_server::state> {
  explicit state(std::shared_ptr<http_shared> common)
      : shared(std::move(common)), sweep_timer(shared->executor), tick(tick_of(shared->limits())),
        filter_timer(shared->executor) {}

  std::shared_ptr<http_shared> shared;
  std::list<tcp::acceptor> acceptors;
  asio::steady_timer sweep_timer;
  std::chrono::milliseconds tick;
  steady_clock::time_point date_made{};
  bool sweeping = false;
  bool dead = false;
  tcp::acceptor* primary = nullptr;               ///< one of `acceptors`
  std::map<std::string, tcp::acceptor*> floating; ///< others of them, by IP
  std::vector<std::string> vacated_ips;
  steady_clock::time_point vacated_until{};
  asio::steady_timer filter_timer; ///< removes the SYN filter
  bool has_dropped_syns = false;   ///< then an accepted socket may have inherited the filter
  /// While vacate_all() waits behind a SYN filter: connections whose handshake had begun before the filter was set.
  std::weak_ptr<std::vector<std::shared_ptr<http_connection>>> late_arrivals;

  [[nodiscard]] bool is_vacated(http_connection& one) const {
    return std::ranges::any_of(vacated_ips, [&one](const auto& ip) { return one.arrived_at(ip); });
  }
  tcp::acceptor& open_acceptor(const net_address& where, bool nonlocal);
  bool ignore_new_connections();
  void accept_after_removal(steady_clock::time_point latest);
  void take(tcp::socket socket);
  asio::awaitable<void> accept_loop(tcp::acceptor& acceptor);
  void take_queued(tcp::acceptor& acceptor, std::size_t most);
  void take_waiting();
  asio::awaitable<void> wait_for_nobody(steady_clock::time_point end);
  asio::awaitable<void> send_away_in_turn();
  void start_sweep();
  void sweep();
  void cut_late();
  void refresh_clock();
  void cut_all();
  [[nodiscard]] std::size_t live_sockets() const;
};

std::size_t http_server::state::live_sockets() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(shared->sockets, [](const auto& socket) { return !socket.expired(); }));
}

void http_server::state::refresh_clock() {
  shared->now = steady_clock::now();
  if (shared->date.empty() || shared->now - date_made >= std::chrono::seconds{1}) {
    shared->date = http_date();
    date_made = shared->now;
  }
}

void http_server::state::start_sweep() {
  if (sweeping)
    return;
  refresh_clock();
  sweeping = true;
  sweep();
}

/// Runs while there are connections, so an idle server never wakes.
void http_server::state::sweep() {
  sweep_timer.expires_after(tick);
  sweep_timer.async_wait([self = shared_from_this()](error_code ec) {
    if (ec || self->dead)
      return;
    auto& common = *self->shared;
    std::erase_if(common.sockets, [](const auto& socket) { return socket.expired(); });
    self->cut_late();
    common.places.trim();
    self->sweeping = !common.open.empty() || !common.sockets.empty();
    if (self->sweeping)
      self->sweep();
  });
}

void http_server::state::cut_late() {
  refresh_clock();
  std::vector<std::shared_ptr<http_connection>> late;
  for (const auto& connection : shared->open)
    if (connection->deadline() <= shared->now && !connection->excuse_delay())
      late.push_back(connection);
  for (const auto& connection : late) {
    ++shared->stats.timed_out;
    connection->abort();
  }
}

/// Drops SYNs until the vacated addresses are gone, so that their retransmissions reach the next holder. A wildcard
/// listener delays connections to the host's other addresses too.
bool http_server::state::ignore_new_connections() {
  // Longer than an address script should take, and shorter than the second until a SYN is sent again.
  constexpr auto longest = std::chrono::milliseconds(900);
  bool all = true;
  for (auto& acceptor : acceptors) {
    error_code closed;
    const auto address = acceptor.local_endpoint(closed).address();
    const auto is_this = [&address](const auto& ip) { return same_ip(ip, address.to_string()); };
    if (!closed && (address.is_unspecified() || std::ranges::any_of(vacated_ips, is_this)))
      all = drop_syns(acceptor.native_handle()) && all;
  }
  has_dropped_syns = true;
  accept_after_removal(steady_clock::now() + longest);
  return all;
}

void http_server::state::accept_after_removal(steady_clock::time_point latest) {
  filter_timer.expires_after(std::chrono::milliseconds(2));
  filter_timer.async_wait([self = shared_from_this(), latest](error_code ec) {
    if (ec || self->dead)
      return;
    if (steady_clock::now() < latest && std::ranges::any_of(self->vacated_ips, can_bind_address))
      return self->accept_after_removal(latest);
    for (auto& acceptor : self->acceptors)
      if (acceptor.is_open())
        stop_dropping(acceptor.native_handle());
  });
}

void http_server::state::take(tcp::socket socket) {
  auto& common = *shared;
  ++common.stats.accepted;
  if (has_dropped_syns)
    stop_dropping(socket.native_handle());
  start_sweep();
  auto connection = std::make_shared<http_connection>(shared, std::move(socket));
  if (steady_clock::now() < vacated_until && is_vacated(*connection)) {
    const auto admitted = late_arrivals.lock();
    if (!admitted)
      return connection->reset(); // before the handshake, so the client knows that it sent no request
    admitted->push_back(connection);
  }
  connection->at = common.open.insert(common.open.end(), connection);
  asio::co_spawn(common.executor, connection->run(),
                 [common_ptr = shared, connection](std::exception_ptr error) {
                   if (error) {
                     try {
                       std::rethrow_exception(error);
                     } catch (const std::exception& what) {
                       msg::log_line("http_connection_failed").with("text", what.what()).error();
                     }
                   }
                   connection->abort();
                   if (common_ptr->orphaned)
                     return;
                   common_ptr->open.erase(connection->at);
                   common_ptr->changed.cancel();
                 });
}

asio::awaitable<void> http_server::state::accept_loop(tcp::acceptor& acceptor) {
  const auto self = shared_from_this();
  asio::steady_timer pause(shared->executor);
  for (bool failing = false; acceptor.is_open();) {
    error_code ec;
    auto socket = co_await acceptor.async_accept(redirect_error(use_awaitable, ec));
    if (dead || ec == asio::error::operation_aborted || ec == asio::error::bad_descriptor)
      co_return;
    if (!ec) {
      if (std::exchange(failing, false))
        msg::resolve_error("http_accept_failed");
      take(std::move(socket));
      // One connection a turn would leave a crowd waiting for as many turns of a busy loop. Handshakes have a deadline,
      // so those that could not begin soon stay in the kernel's backlog.
      constexpr std::size_t handshakes = 128;
      take_queued(acceptor, shared->tls ? handshakes - std::min(handshakes, shared->handshaking) : 256);
      continue;
    }
    if (ec == asio::error::connection_aborted)
      continue;
    // Out of descriptors or memory. The kernel's backlog keeps the callers meanwhile.
    failing = true;
    msg::log_line("http_accept_failed").with("reason", ec.message()).raise();
    pause.expires_after(std::chrono::milliseconds{100});
    co_await pause.async_wait(redirect_error(use_awaitable, ec));
  }
}

void http_server::state::take_queued(tcp::acceptor& acceptor, std::size_t most) {
  error_code ec;
  for (acceptor.non_blocking(true, ec); !ec && most > 0; --most) {
    tcp::socket socket(shared->executor);
    acceptor.accept(socket, ec);
    if (!ec)
      take(std::move(socket));
  }
}

/// Takes the connections that the kernel has accepted already. Closing the acceptor would reset them.
void http_server::state::take_waiting() {
  has_dropped_syns = true;
  for (auto& acceptor : acceptors) {
    if (acceptor.is_open()) // so that none arrives between the last accept and the close
      std::ignore = drop_syns(acceptor.native_handle());
    take_queued(acceptor, SIZE_MAX);
    error_code ec;
    acceptor.close(ec);
  }
  refresh_clock();
}

/// Waits until no connection is open, at most until `end`. It cuts late ones itself, because the sweep is too
/// coarse for the short times of a stop.
asio::awaitable<void> http_server::state::wait_for_nobody(steady_clock::time_point end) {
  constexpr auto step = std::chrono::milliseconds{20};
  while (!shared->open.empty() && steady_clock::now() < end) {
    shared->changed.expires_at(std::min(end, steady_clock::now() + step));
    error_code ec;
    co_await shared->changed.async_wait(redirect_error(use_awaitable, ec));
    cut_late();
  }
}

/// Serves as before, but one answer in each step closes its connection. It ends when few connections are left, or when
/// a turn finds no answer: then the rest is idle.
asio::awaitable<void> http_server::state::send_away_in_turn() {
  const auto& limits = shared->limits();
  const auto& open = shared->open;
  if (open.size() <= limits.stop_together)
    co_return;
  const auto began = steady_clock::now();
  const steady_clock::duration spread = limits.stop_spread;
  auto& turns = shared->turns.emplace();
  turns.step = std::min<steady_clock::duration>(limits.stop_step, spread / std::ssize(open));
  turns.next = began;
  while (open.size() > limits.stop_together) {
    const auto until = std::min(began + spread, turns.next + limits.stop_grace);
    if (steady_clock::now() >= until)
      break;
    shared->changed.expires_at(until);
    error_code ec;
    co_await shared->changed.async_wait(redirect_error(use_awaitable, ec));
  }
}

void http_server::state::cut_all() {
  const auto connections = shared->open;
  for (const auto& connection : connections)
    connection->abort();
  const auto sockets = shared->sockets;
  for (const auto& weak : sockets)
    if (const auto socket = weak.lock())
      socket->abort();
}

http_server::http_server(asio::any_io_executor executor, std::shared_ptr<tls_slot> tls, http_handler handler,
                         http_server_options options)
    : state_(std::make_shared<state>(std::make_shared<http_shared>(std::move(executor), std::move(tls),
                                                                   std::move(handler), std::move(options)))) {
}

http_server::~http_server() {
  state_->dead = true;
  state_->shared->stopping = true;
  error_code ec;
  for (auto& acceptor : state_->acceptors)
    acceptor.close(ec);
  state_->cut_all();
  // Connections and the shared part hold each other. The list lets go of the connections here, because the
  // loop may never run again to do it.
  state_->shared->orphaned = true;
  state_->shared->open.clear();
  state_->sweep_timer.cancel();
  state_->filter_timer.cancel();
}

tcp::acceptor& http_server::state::open_acceptor(const net_address& where, bool nonlocal) {
  auto& acceptor = acceptors.emplace_back(shared->executor);
  try {
    const auto at = to_endpoint(where);
    acceptor.open(at.protocol());
    acceptor.set_option(asio::socket_base::reuse_address(true));
    if (at.address().is_v6())
      acceptor.set_option(asio::ip::v6_only(!at.address().is_unspecified()));
    if (const int on = 1; nonlocal) // this option also applies to IPv6 sockets
      ::setsockopt(acceptor.native_handle(), IPPROTO_IP, IP_FREEBIND, &on, sizeof on);
    acceptor.bind(at);
    acceptor.listen(shared->options.backlog);
  } catch (const boost::system::system_error& error) {
    acceptors.pop_back();
    throw std::runtime_error("cannot listen on " + where.text() + ": " + error.code().message());
  }
  // A start that fails destroys the server before the loop has begun.
  asio::co_spawn(shared->executor, accept_loop(acceptor), [self = shared_from_this()](const std::exception_ptr&) {});
  return acceptor;
}

net_address http_server::listen(const net_address& where) {
  auto& acceptor = state_->open_acceptor(where, false);
  if (state_->primary == nullptr)
    state_->primary = &acceptor;
  return from_endpoint(acceptor.local_endpoint());
}

void http_server::move_listener(const std::string& ip) {
  if (state_->shared->stopping || state_->primary == nullptr)
    return;
  const auto before = from_endpoint(state_->primary->local_endpoint());
  if (same_ip(before.ip, ip))
    return;
  // A wildcard and a specific address cannot both listen on one port.
  listen_floating_all({});
  std::exchange(state_->primary, nullptr)->close();
  try {
    listen({ip, before.port});
  } catch (const std::runtime_error&) {
    state_->primary = &state_->open_acceptor(before, true);
    throw;
  }
}

void http_server::listen_floating_all(const std::vector<std::string>& ips) {
  if (state_->shared->stopping || state_->primary == nullptr)
    return;
  for (const auto& [ip, acceptor] : state_->floating) {
    if (std::ranges::count(ips, ip) == 0)
      acceptor->close();
  }
  std::erase_if(state_->floating, [](const auto& row) { return !row.second->is_open(); });
  const auto first = state_->primary->local_endpoint();
  std::exception_ptr failure;
  for (const auto& ip : ips) {
    const bool wildcard =
        first.address().is_unspecified() && (first.address().is_v6() || ip.find(':') == std::string::npos);
    try {
      if (!ip.empty() && !wildcard && !same_ip(first.address().to_string(), ip) &&
          !state_->floating.contains(ip))
        state_->floating.emplace(ip, &state_->open_acceptor({ip, first.port()}, true));
    } catch (const std::runtime_error&) { // the other addresses are still served
      failure = std::current_exception();
    }
  }
  if (failure)
    std::rethrow_exception(failure);
}

asio::awaitable<void> http_server::vacate(std::string ip, std::chrono::milliseconds limit) {
  return vacate_all({std::move(ip)}, limit);
}

asio::awaitable<void> http_server::vacate_all(std::vector<std::string> ips, std::chrono::milliseconds limit) {
  constexpr auto removal_time = std::chrono::milliseconds(100);
  const auto self = state_;
  const auto end = steady_clock::now() + limit;
  const auto patient_until = steady_clock::now() + std::chrono::milliseconds(20);
  self->vacated_ips = std::move(ips);
  self->vacated_until = end + removal_time;
  const auto list = std::make_shared<std::vector<std::shared_ptr<http_connection>>>();
  auto& affected = *list;
  // A reset lets other clients retry sooner, so SYNs are dropped only where some client depends on it.
  const bool filtered = self->shared->has_single_use_clients && self->ignore_new_connections();
  if (filtered)
    self->late_arrivals = list;
  std::ranges::copy_if(self->shared->open, std::back_inserter(affected),
                       [&self](const auto& one) { return self->is_vacated(*one); });
  asio::steady_timer pause(self->shared->executor);
  for (;;) {
    const bool patient = steady_clock::now() < patient_until;
    std::erase_if(affected, [patient](const auto& one) { return one->wind_down(patient); });
    if ((affected.empty() && !(filtered && patient)) || self->dead || steady_clock::now() >= end)
      break;
    pause.expires_after(std::chrono::milliseconds(1));
    co_await pause.async_wait(use_awaitable);
  }
  for (const auto& one : affected)
    one->reset();
  self->vacated_until = steady_clock::now() + removal_time;
}

asio::awaitable<void> http_server::stop(std::chrono::milliseconds drain) {
  const auto self = state_;
  auto& common = *self->shared;
  common.offers_fast_path = false;
  if (common.options.on_stop)
    common.options.on_stop();
  for (const auto& connection : common.open)
    connection->recall();
  co_await self->send_away_in_turn();
  const auto end = steady_clock::now() + drain;
  common.stopping = true;
  self->refresh_clock();
  const auto sockets = common.sockets;
  for (const auto& weak : sockets)
    if (const auto socket = weak.lock())
      socket->close("the server is stopping");
  co_await self->wait_for_nobody(std::min(end, steady_clock::now() + common.limits().stop_grace));
  self->take_waiting();
  const auto connections = common.open;
  for (const auto& connection : connections)
    if (connection->idle())
      connection->leave();
  co_await self->wait_for_nobody(end);
  self->cut_all();
}

http_server_stats http_server::stats() const {
  auto result = state_->shared->stats;
  result.requests += state_->shared->fast_requests;
  result.open = state_->shared->open.size();
  result.handshaking = state_->shared->handshaking;
  result.websockets = state_->live_sockets();
  return result;
}

} // namespace holdfast::net
