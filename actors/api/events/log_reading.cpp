#include "actors/api/events/log_reading.hpp"

#include "actors/api/http/first_loop.hpp"
#include "actors/runtime/clock.hpp"

#include <boost/asio/use_awaitable.hpp>

#include <chrono>
#include <memory>

namespace holdfast::api {

namespace {

constexpr auto log_reading_limit = std::chrono::seconds(5);
constexpr auto between_log_reads = std::chrono::milliseconds(20);
constexpr std::uint64_t log_read_bytes = std::uint64_t{128} << 10;

} // namespace

boost::asio::awaitable<bool> log_reading::find_missed(request_context& ctx, missed_keys& into) {
  const auto until = runtime::clock::now() + log_reading_limit;
  runtime::timer pause(ctx.exchange->executor());
  std::shared_ptr<void> turn;
  while (!into.whole() && runtime::clock::now() < until && !ctx.first_loop().changes.ended()) {
    if (!busy_) {
      busy_ = true;
      turn = std::shared_ptr<void>(this, [this](void*) { busy_ = false; });
    }
    msg::log_piece_ptr piece;
    if (turn)
      piece = co_await entries_(into.next(), log_read_bytes);
    if (piece && !into.add(*piece))
      co_return false;
    // An entry is applied once a majority has it, which this disk need not be part of.
    if (!piece || piece->entries.empty()) {
      pause.expires_after(between_log_reads);
      co_await pause.async_wait(boost::asio::use_awaitable);
    }
  }
  co_return into.whole();
}

} // namespace holdfast::api
