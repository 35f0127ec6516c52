// The active node deletes old jobs by itself (plan_job_purge).
#include "actors/api/rebar/maintenance.hpp"

#include "actors/runtime/tasks.hpp"
#include "rebar/jobs/job_rules.hpp"
#include "util/log_line.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <cstdlib>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

constexpr std::int64_t purge_interval_ms = std::int64_t{10} * 60 * 1000;

/// Finds the jobs that are due, and deletes them in as many writes as that takes. Returns how many of them remain, or
/// nothing when they could not be read or removed now.
awaitable<std::optional<std::size_t>> purge_some_jobs(std::shared_ptr<active_term> term) {
  auto read = co_await term->shared.store.read(msg::consistency::linear);
  if (!read.view)
    co_return std::nullopt;
  const auto prefs_at = read.view->last_change("preferences");
  auto find = [view = std::move(read.view), now = term->shared.now()] {
    return due_jobs(*view, now, [](std::string_view) { return true; });
  };
  const auto found = co_await term->auth.run_blocking(std::move(find));
  const auto& due = found.jobs;
  std::size_t remaining = due.size() + found.unlisted;
  for (auto next = due.begin(); next != due.end() && !term->ended.get();) {
    read = co_await term->shared.store.read(msg::consistency::linear);
    if (!read.view)
      co_return std::nullopt;
    if (read.view->last_change("preferences") != prefs_at) // they may keep these jobs now
      break;
    std::vector batch(next, next + std::min<std::ptrdiff_t>(most_purged, due.end() - next));
    next += std::ssize(batch);
    remaining -= batch.size();
    auto plan = [view = std::move(read.view), jobs = std::move(batch)] { return plan_job_purge(view, jobs); };
    auto purge = co_await term->auth.run_blocking(std::move(plan));
    if (purge.plan.tx.mutations.empty())
      continue;
    const bool written = co_await write_as_system(term->shared, std::move(purge.plan.tx));
    if (!written)
      co_return std::nullopt;
    remaining += purge.remaining;
    msg::log_line("jobs_purged").with("deleted", purge.deleted).with("remaining", remaining).info();
  }
  co_return remaining;
}

} // namespace

/// Runs as long as this node is active. Times are those of the log's clock, which may jump either way and
/// goes on while a host sleeps.
awaitable<void> purge_jobs(std::shared_ptr<active_term> term) {
  std::optional<std::int64_t> last;
  for (;;) {
    co_await term->rest(term->purge_interval);
    if (term->ended.get())
      co_return;
    const auto now = term->shared.now().ms;
    if (last && std::abs(now - *last) < purge_interval_ms)
      continue;
    try {
      auto remaining = co_await purge_some_jobs(term);
      while (remaining.value_or(0) > 0 && !term->ended.get())
        remaining = co_await purge_some_jobs(term);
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

} // namespace holdfast::api
