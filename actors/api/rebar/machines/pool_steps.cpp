#include "actors/api/rebar/machines/pool_steps.hpp"

#include "actors/api/events/backpressure.hpp"
#include "actors/api/objects/object_routes.hpp"
#include "actors/api/objects/run_write.hpp"
#include "util/json_texts.hpp"

#include <fmt/format.h>

namespace holdfast::api {

namespace {

boost::asio::awaitable<net::http_response> write_pool_step(request_context& ctx, const pool_order& order) {
  const auto request = write_request_of(ctx, *find_kind("machines"), order.pool, {});
  planner plan = [&](const msg::view_ptr& view) { return plan_pool_move(view, request, order); };
  co_return co_await run_write(ctx, std::move(plan));
}

/// Neither the status nor the cause may claim that nothing was changed.
api_error interrupted_move(const pool_order& order, unsigned status, std::vector<std::string> causes) {
  for (auto& cause : causes)
    for (const std::string_view claim :
         {". Nothing was changed", "Nothing was changed: ", "; nothing was changed"})
      if (const auto at = cause.find(claim); at != std::string::npos)
        cause.erase(at, claim.size());
  causes.push_back(fmt::format(
      "The move stopped after at least {} machines, up to {} in UUID order, which stay moved: check "
      "the status of the pool",
      order.moved, order.last_moved));
  return api_error({"pools", order.pool, "POST", std::move(causes),
                    status == http_status::service_unavailable ? http_status::gateway_timeout : status});
}

/// The number of machines in the response to one step, and the key of the last.
std::pair<std::size_t, std::string> step_progress(const std::string& body) {
  const auto moved = json::parse(body);
  return {moved->Size(), json::string_at((*moved)[moved->Size() - 1], "Uuid")};
}

} // namespace

boost::asio::awaitable<net::http_response> run_pool_move(request_context& ctx, pool_order& order) {
  auto response = co_await write_pool_step(ctx, order);
  if (response.status != pool_move_continues)
    co_return response;
  auto moved = response.body;
  auto warnings = response.headers; // only the first step checks the filters
  std::erase_if(warnings, [](const auto& header) { return header.first != "Warning"; });
  // A forwarding member waits two minutes for the response, so subscribers cannot have all of that time.
  const auto paced_until = runtime::clock::now() + std::chrono::seconds(45);
  try {
    while (response.status == pool_move_continues) {
      ctx.begin_next_step();
      auto read = [&response] { return step_progress(response.body); };
      const auto progress = co_await ctx.made(read);
      order.moved += progress.first;
      order.last_moved = progress.second;
      if (order.moved == progress.first) {
        const auto view = co_await ctx.view();
        auto resolve = [&] { return listed_machines(*view, order); };
        order.named_keys = co_await ctx.made(resolve);
      }
      if (runtime::clock::now() < paced_until)
        co_await wait_for_subscribers(ctx.first_loop());
      co_await ctx.still_admitted();
      response = co_await write_pool_step(ctx, order);
      if (response.body.starts_with("[{")) {
        moved.back() = ',';
        moved.append(response.body, 1);
      }
    }
  } catch (const api_error& failure) {
    throw interrupted_move(order, failure.body().code, failure.body().messages);
  }
  if (response.status != http_status::ok) // with an idempotency key, a refusal is stored and returned
    throw interrupted_move(order, response.status, json::texts_at(*json::parse(response.body), "Messages"));
  response.body = std::move(moved);
  response.headers.insert(response.headers.end(), warnings.begin(), warnings.end());
  co_return response;
}

} // namespace holdfast::api
