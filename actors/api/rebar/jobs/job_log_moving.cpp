// The active node moves long logs of jobs, and those of ended ones, out of the store into files (jobs/log_parts.hpp).
#include "actors/api/files/commit_rules.hpp"
#include "actors/api/files/receive_body.hpp"
#include "actors/api/rebar/maintenance.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/serving/file_client.hpp"
#include "crypto/random.hpp"
#include "rebar/jobs/job_log.hpp"
#include "rebar/jobs/log_parts.hpp"
#include "util/log_line.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <chrono>

namespace holdfast::api {

enum class log_step : std::uint8_t { idle, moved, refused };

/// What one look at the logs leaves for the next one.
struct log_round {
  std::string last;                             ///< job whose log was moved last: the others come first
  std::pair<msg::revision, msg::revision> seen; ///< changes of logs and jobs when none was due
};

namespace {

/// Writes the pieces of one log as a file that a majority holds, and then names it in place of them.
boost::asio::awaitable<log_step> move_next_log(std::shared_ptr<active_term> term, log_round& round) {
  constexpr int most_tries = 5;
  const auto read = co_await term->shared.store.read(msg::consistency::local);
  if (!read.view)
    co_return log_step::idle;
  const std::pair changes(read.view->last_change(job_logs_prefix), read.view->last_change("jobs"));
  if (changes == round.seen)
    co_return log_step::idle;
  auto look = [view = read.view, last = round.last] {
    auto next = next_log_move(*view, last);
    return next || last.empty() ? next : next_log_move(*view, {});
  };
  const auto due = co_await term->auth.run_blocking(std::move(look));
  if (!due) {
    round.seen = changes;
    co_return log_step::idle;
  }
  round.last = due->job;
  msg::upload_wish wish;
  wish.id = net::random_text(24);
  wish.principal = "system";
  wish.superuser = true;
  wish.prefix = job_logs_prefix;
  wish.key = log_parts_key(due->job);
  wish.length = due->text.size();
  const auto kept = co_await keep_text(term->shared.files, std::move(wish), due->text);
  if (kept.why) {
    if (kept.why.status != msg::outcome::unsupported)
      msg::log_line("job_log_stays").with("job", due->job).with("reason", kept.why.text).warn();
    co_return log_step::refused;
  }
  file_commit held;
  held.holders = kept.holders;
  const auto copies = co_await term->shared.spread(kept.what);
  if (copies == msg::content_copies::refused)
    co_return log_step::refused;
  // New lines of the agent come between; they do not touch what is moved.
  for (int tries = 0; tries < most_tries; ++tries) {
    const auto now = co_await term->shared.store.read(msg::consistency::linear);
    if (const auto members = term->shared.routing()) // they may be others than when it was written
      require_majority(held, *members);
    auto plan = now.view ? plan_log_part(now.view, *due, kept.what) : write_plan();
    if (plan.tx.mutations.empty())
      break;
    const bool written = co_await write_as_system(term->shared, std::move(plan.tx));
    if (written)
      co_return log_step::moved;
  }
  co_return log_step::idle; // it changed too much: what was written goes by itself, having no name
}

} // namespace

/// Runs as long as this node is active.
boost::asio::awaitable<void> move_job_logs(std::shared_ptr<active_term> term) {
  using namespace std::chrono_literals;
  constexpr std::chrono::milliseconds calm = 500ms;
  constexpr std::chrono::milliseconds after_refusal = 10s;
  constexpr int share = 20; // looking takes at most a twentieth of the time
  log_round round;
  std::chrono::milliseconds pause = calm;
  while (!term->ended.get()) {
    co_await term->rest(pause);
    if (term->ended.get())
      co_return;
    const auto began = runtime::clock::now();
    auto step = log_step::refused;
    try {
      step = co_await move_next_log(term, round);
    } catch (const api_error&) { // too many wait for the worker
    } catch (const std::exception& failure) {
      runtime::rethrow_cancellation(failure);
      msg::log_line("job_log_moving").with("reason", failure.what()).error();
    }
    const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(runtime::clock::now() - began);
    pause = step == log_step::moved     ? std::chrono::milliseconds(0)
            : step == log_step::refused ? after_refusal
                                        : std::max(calm, took * share);
  }
}

} // namespace holdfast::api
