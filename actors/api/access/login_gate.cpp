#include "actors/api/access/login_gate.hpp"

#include "actors/runtime/clock.hpp"
#include "actors/runtime/inspection/waits.hpp"
#include "net/address.hpp"
#include "objects/access/identity.hpp"
#include "objects/error_body.hpp"
#include "util/ip_text.hpp"
#include "util/limit_values.hpp"
#include "util/log_line.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace holdfast::api {

using boost::asio::awaitable;
using std::chrono::milliseconds;

namespace {

constexpr std::size_t most_known = 4096;
const milliseconds quiet_time{1'000 * msg::limit_of::refused_logins_quiet};
constexpr milliseconds full_wait{1'000};

std::string address_of(std::string_view client) {
  return net::address_owner(net::without_port(client));
}

awaitable<void> hold_back(milliseconds time) {
  if (time.count() <= 0)
    co_return;
  runtime::timer timer(co_await boost::asio::this_coro::executor, time);
  runtime::note_wait("the delay after failed logins", true);
  co_await timer.async_wait(boost::asio::use_awaitable);
}

} // namespace

login_gate::login_gate(std::function<std::int64_t()> now_ms, std::size_t at_once)
    : now_ms_(std::move(now_ms)), free_(at_once), quiet_(quiet_time) {
  // The name of the default user is no secret, and after a restart nobody else has logged in yet.
  known_.emplace(default_user);
}

/// What wrong passwords are counted by. Usually it is the address, so that an attacker cannot try one name
/// after the other. For a user who has logged in before it is address and name, so that strangers behind the
/// same address cannot lock him out.
std::string login_gate::counted_as(const login_source& from) const {
  const auto address = address_of(from.client);
  return known_.contains(from.user) ? address + '\n' + from.user : address;
}

awaitable<login_gate::turn_ptr> login_gate::turn(login_source from) {
  co_await refuse_closed(from);
  if (free_ > 0)
    --free_;
  else
    co_await wait_in_line(from);
  turn_ptr held(nullptr, [this](void*) { end_turn(); });
  if (throttle_.closed_for(counted_as(from), now_ms_()).count() > 0) { // since others of that source failed
    held.reset();
    co_await refuse_closed(from);
  }
  co_return held;
}

awaitable<void> login_gate::refuse_closed(const login_source& from) const {
  const auto closed = throttle_.closed_for(counted_as(from), now_ms_());
  if (closed.count() == 0)
    co_return;
  co_await hold_back(closed);
  throw api_error(too_many_logins("Too many failed logins from this address: try again in a moment"));
}

/// Returns with a turn that end_turn() gave away.
awaitable<void> login_gate::wait_in_line(const login_source& from) {
  using outcome = login_line::outcome;
  runtime::timer timer(co_await boost::asio::this_coro::executor, runtime::timer::time_point::max());
  login_line::asker mine{address_of(from.client), known_.contains(from.user), [&timer] { timer.cancel(); }};
  bool taken = false;
  // However this coroutine ends, its place ends with it, and a turn that it did not take goes to the next.
  const std::shared_ptr<void> leave(nullptr, [&, this](void*) {
    line_.leave(mine);
    if (mine.what == outcome::chosen && !taken)
      end_turn();
  });
  if (line_.join(mine)) {
    boost::system::error_code woken;
    const runtime::waiting_for waiting("its turn for a password check");
    co_await timer.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, woken));
  }
  if (mine.what != outcome::chosen) {
    line_.leave(mine);
    co_await hold_back(full_wait);
    throw api_error(too_many_logins("Too many logins at once: try again in a moment"));
  }
  taken = true;
}

void login_gate::end_turn() {
  if (!line_.choose())
    ++free_;
}

awaitable<void> login_gate::failed(login_source from) {
  const auto found = throttle_.failed(counted_as(from), now_ms_());
  log_refusal(from, found.count);
  co_await hold_back(found.wait);
}

/// The first login of a user forgives his address, so that newcomers whose accounts had yet to arrive on this
/// member do not hold each other up. Later ones forgive this user alone: an attacker may have an account too.
void login_gate::succeeded(const login_source& from) {
  throttle_.succeeded(counted_as(from));
  if (known_.size() >= most_known)
    known_.clear();
  known_.insert(from.user);
}

/// Logs the first few refusals of an address one by one, then one line now and then with the number since.
void login_gate::log_refusal(const login_source& from, unsigned count) {
  std::uint64_t held = 0;
  if (count > msg::limit_of::refused_logins_told) {
    const net::log_limiter::time_point now{milliseconds(now_ms_())};
    const auto allowed = quiet_.allow(address_of(from.client), now);
    if (!allowed)
      return;
    held = *allowed;
  }
  constexpr std::size_t longest_name = 64;
  msg::log_line line("access_denied");
  line.with("user", std::string_view(from.user).substr(0, longest_name)).with("peer", from.client);
  if (held > 0)
    line.with("held_back", held);
  line.warn();
}

} // namespace holdfast::api
