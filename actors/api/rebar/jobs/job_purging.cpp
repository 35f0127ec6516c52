// The active node deletes old jobs by itself (plan_job_purge). Nobody else would, and all job logs share a
// limited room.
#include "actors/api/api_instance.hpp"

#include "actors/api/rebar/jobs/job_rules.hpp"
#include "actors/runtime/tasks.hpp"
#include "util/log_line.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <cstdlib>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

constexpr std::int64_t purge_interval_ms = 10 * 60 * 1000;

} // namespace

/// Runs as long as this node is active. Times are those of the log's clock, which may jump either way and
/// goes on while a host sleeps.
awaitable<void> api_instance::purge_jobs() {
  const auto self = shared_from_this();
  const auto turn = ++purge_turn_;
  std::optional<std::int64_t> last;
  for (;;) {
    boost::system::error_code woken;
    purge_alarm_->expires_after(parts_.purge_look);
    co_await purge_alarm_->async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, woken));
    if (!active_ || closed_ || turn != purge_turn_)
      co_return;
    const auto now = shared_.now().ms;
    if (last && std::abs(now - *last) < purge_interval_ms)
      continue;
    try {
      auto remaining = co_await purge_some_jobs();
      while (remaining.value_or(0) > 0 && active_ && !closed_)
        remaining = co_await purge_some_jobs();
      msg::resolve_error("job_purge");
      if (remaining == 0)
        last = now;
    } catch (const api_error&) { // too many wait for the worker: after the next look
    } catch (const std::exception& failure) {
      runtime::rethrow_cancellation(failure);
      msg::log_line("job_purge").with("reason", failure.what()).raise();
      last = now;
    }
  }
}

/// Deletes as many jobs as one write can. Returns how many more are due, or nothing when they could not be
/// read or removed now.
awaitable<std::optional<std::size_t>> api_instance::purge_some_jobs() {
  const auto read = co_await shared_.store.read(msg::consistency::linear);
  if (!read.view)
    co_return std::nullopt;
  auto plan = [view = read.view, now = shared_.now()] {
    return plan_job_purge(view, now, [](std::string_view) { return true; });
  };
  auto purge = co_await auth_.run_blocking(std::move(plan));
  if (purge.plan.tx.mutations.empty())
    co_return 0;
  const bool written = co_await write(std::move(purge.plan.tx));
  if (!written)
    co_return std::nullopt;
  msg::log_line("jobs_purged").with("deleted", purge.deleted).with("remaining", purge.remaining).info();
  co_return purge.remaining;
}

} // namespace holdfast::api
