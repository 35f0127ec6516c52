#include "actors/api/objects/long_poll.hpp"

#include "actors/api/http/first_loop.hpp"
#include "actors/runtime/clock.hpp"
#include "objects/etag.hpp"
#include "objects/name_rules.hpp"
#include "objects/object_records.hpp"
#include "objects/write_plans.hpp"
#include "util/http_status.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace holdfast::api {
namespace {

namespace asio = boost::asio;

/// Wakes one sleeping request; shared with callbacks that may outlive it.
struct bell {
  explicit bell(asio::any_io_executor executor) : timer(std::move(executor)) {}
  void ring() {
    rung = true;
    timer.cancel();
  }
  runtime::timer timer;
  bool rung = false;
};

object_state look(const msg::view_ptr& view, const kind& desc, const std::string& asked) {
  object_state out;
  out.view = view;
  if (auto key = locate(desc, asked, *view)) {
    out.key = std::move(*key);
    out.object = view->get(desc.name, out.key);
  }
  return out;
}

/// True while the reader should be kept waiting.
bool same_as_known(const object_state& state, std::string_view known) {
  return state.object ? etag_matches(known, etag_of(state.object->rev)) : known.empty();
}

[[noreturn]] void refuse_header(const request_context& ctx, const kind& desc, std::string why) {
  throw api_error(
      {std::string(desc.name), "", ctx.head().method_name, {std::move(why)}, http_status::bad_request});
}

asio::awaitable<void> sleep(std::shared_ptr<bell> alarm, std::chrono::steady_clock::time_point until) {
  if (alarm->rung)
    co_return;
  boost::system::error_code woken;
  alarm->timer.expires_at(until);
  runtime::note_wait("a change of its objects");
  co_await alarm->timer.async_wait(asio::redirect_error(asio::use_awaitable, woken));
}

} // namespace

asio::awaitable<object_state> await_change(request_context& ctx, const kind& desc, std::string asked) {
  const std::string known(ctx.head().header("if-none-match"));
  if (!valid_if_none_match(known))
    refuse_header(ctx, desc, "If-None-Match must contain quoted entity tags, as returned in ETag");
  const auto preference = preferred_wait(ctx.head().header("prefer"));
  if (preference.unreadable)
    refuse_header(ctx, desc, "Prefer: wait must be a duration such as 30 or 5m");
  const auto& wait = preference.wait;
  if (!wait) {
    auto view = ctx.view_at_once();
    if (!view)
      view = co_await ctx.view();
    auto state = look(view, desc, asked);
    state.unchanged = state.object && !known.empty() && same_as_known(state, known);
    co_return state;
  }
  ctx.long_poll = true;
  const auto deadline = runtime::clock::now() + *wait;
  const auto alarm = std::make_shared<bell>(ctx.exchange->executor());
  ctx.exchange->on_gone([alarm] { alarm->ring(); });
  const auto follow = [&](std::string_view prefix, std::string_view key) {
    return ctx.first_loop().changes.subscribe_to(prefix, key, [alarm] { alarm->ring(); });
  };
  // Subscriptions come before the view that they belong to, so no change falls in between.
  auto followed = stored_key(desc, asked);
  const auto own_key = follow(desc.name, followed);
  const auto row = index_row(desc, asked);
  const auto index_entry = row ? follow(row->prefix, row->key) : nullptr;
  change_hub::subscription found_object;
  for (;;) {
    if (ctx.first_loop().changes.ended())
      throw api_error(unavailable(ctx.head().method_name, "The API is restarting; try again"));
    alarm->rung = ctx.exchange->gone();
    {
      const auto view = co_await ctx.view();
      auto state = look(view, desc, asked);
      const bool over = ctx.exchange->gone() || runtime::clock::now() >= deadline;
      if (over || !same_as_known(state, known)) {
        state.unchanged = state.object && same_as_known(state, known);
        co_await ctx.still_admitted();
        co_return state;
      }
      if (state.object && state.key != followed) { // an index named it
        followed = state.key;
        found_object = follow(desc.name, followed);
        continue;
      }
    } // who sleeps with a view keeps everything in memory that was replaced since
    co_await sleep(alarm, deadline);
  }
}

} // namespace holdfast::api
