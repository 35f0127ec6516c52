#include "net/dialer.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <chrono>
#include <deque>
#include <optional>

namespace holdfast::net {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr std::chrono::microseconds attempt_delay{250'000};
/// Members allow one another a second to connect.
constexpr std::chrono::microseconds all_started_within{750'000};

} // namespace

/// The handlers of the attempts share it, because they may run after connect() has returned.
struct dialer::race : std::enable_shared_from_this<race> {
  explicit race(const asio::any_io_executor& executor) : wake(executor) {}

  void start(const tcp::endpoint& address, const std::string& bind_ip) {
    const auto index = sockets.size();
    auto& socket = sockets.emplace_back(wake.get_executor());
    socket.open(address.protocol(), last_error);
    if (error_code ignored; !last_error && !bind_ip.empty())
      socket.bind({asio::ip::make_address(bind_ip, ignored), 0}, last_error);
    if (last_error)
      return;
    ++pending;
    socket.async_connect(
        address, [self = shared_from_this(), index](const error_code& error) { self->finish(index, error); });
  }

  void finish(std::size_t index, const error_code& error) {
    --pending;
    if (!error && !winner)
      winner = index;
    if (index + 1 == sockets.size())
      last_error = error;
    wake.cancel();
  }

  void close_all() {
    closed = true;
    error_code ignored;
    for (auto& socket : sockets)
      socket.close(ignored);
    wake.cancel();
  }

  asio::steady_timer wake;
  std::deque<tcp::socket> sockets; ///< one for each address that was started
  std::size_t pending = 0;
  std::optional<std::size_t> winner;
  error_code last_error = asio::error::host_not_found;
  bool closed = false;
};

asio::awaitable<error_code> dialer::connect(tcp::socket& socket, endpoints addresses, std::string bind_ip) {
  const auto state = std::make_shared<race>(socket.get_executor());
  race_ = state;
  const auto has_more = [&] { return state->sockets.size() < addresses.size(); };
  while (!state->winner && !state->closed && (has_more() || state->pending > 0)) {
    if (has_more())
      state->start(addresses[state->sockets.size()], bind_ip);
    if (state->pending == 0)
      continue;
    if (has_more())
      state->wake.expires_after(std::min(attempt_delay, all_started_within / std::ssize(addresses)));
    else
      state->wake.expires_at(asio::steady_timer::time_point::max());
    error_code woken;
    co_await state->wake.async_wait(asio::redirect_error(asio::use_awaitable, woken));
  }
  if (state->closed)
    co_return asio::error::operation_aborted;
  const auto winner = state->winner;
  if (!winner)
    co_return state->last_error;
  reached_ = *winner;
  socket = std::move(state->sockets[reached_]);
  state->close_all();
  co_return error_code{};
}

void dialer::cancel() {
  if (const auto state = race_.lock())
    state->close_all();
}

dialer::endpoints endpoints_of(const tcp::resolver::results_type& found) {
  return {found.begin(), found.end()};
}

} // namespace holdfast::net
