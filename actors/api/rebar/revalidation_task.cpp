// The active member rewrites the dependants that did not fit into the write that changed their availability.
#include "actors/api/events/backpressure.hpp"
#include "actors/api/rebar/maintenance.hpp"
#include "actors/runtime/tasks.hpp"
#include "objects/dependants/availability.hpp"
#include "objects/dependants/revalidation.hpp"
#include "util/error_table.hpp"
#include "util/log_line.hpp"

namespace holdfast::api {

namespace {

/// False if the batch has to be planned again.
boost::asio::awaitable<bool> rewrite_dependants(std::shared_ptr<active_term> term,
                                                revalidation_cursor& cursor) {
  auto read = co_await term->shared.store.read(msg::consistency::linear);
  if (!read.view)
    co_return false;
  auto plan = [view = std::move(read.view), cursor] { return plan_revalidation(view, cursor); };
  auto batch = co_await term->auth.run_blocking(std::move(plan));
  if (!batch.tx.mutations.empty()) {
    const auto began = runtime::clock::now();
    const bool applied = co_await write_as_system(term->shared, std::move(batch.tx));
    if (!applied)
      co_return false;
    // Half of the time is left to clients' writes, and to subscribers on other members.
    co_await term->rest(std::chrono::ceil<std::chrono::milliseconds>(runtime::clock::now() - began));
    co_await wait_for_subscribers(term->shared);
  }
  cursor = std::move(batch.next);
  co_return true;
}

} // namespace

runtime::task revalidate_dependants(std::shared_ptr<active_term> term) {
  revalidation_cursor cursor;
  while (!term->ended.get()) {
    auto read = co_await term->shared.store.read(msg::consistency::local);
    const bool pending = read.view && revalidation_pending(*read.view);
    read.view.reset();
    auto pause = std::chrono::milliseconds(500);
    try {
      if (pending) {
        const bool done = co_await rewrite_dependants(term, cursor);
        pause = std::chrono::milliseconds(done ? 0 : 50);
        msg::resolve_error("revalidation");
      }
    } catch (const api_error&) { // the worker's queue is full
      pause = std::chrono::milliseconds(100);
    } catch (const std::exception& failure) {
      runtime::rethrow_cancellation(failure);
      msg::log_line("revalidation").with("reason", failure.what()).raise();
    }
    co_await term->rest(pause);
  }
}

} // namespace holdfast::api
