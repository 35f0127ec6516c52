#include "actors/api/objects/run_write.hpp"

#include "net/http/http_status.hpp"

#include <variant>

namespace holdfast::api {
namespace {

constexpr int most_write_attempts = 16;

using attempt = std::variant<write_plan, error_body>;

/// A client that asked for `Name:bob` finds that in the refusal, not the object's key. The texts of a
/// ValidationError name the key, so it keeps it. Requirement: API-27.
error_body with_key_as_asked(const request_context& ctx, error_body refusal) {
  const auto asked = ctx.param("key");
  const auto prefix =
      ctx.param("prefix").empty() ? ctx.path.substr(0, ctx.path.find('/')) : ctx.param("prefix");
  if (asked.find(':') != std::string_view::npos && refusal.model == prefix &&
      refusal.type != "ValidationError")
    refusal.key = asked;
  return refusal;
}

attempt try_plan(const request_context& ctx, const planner& plan, const msg::view_ptr& view) {
  try {
    return plan(view);
  } catch (const api_error& refused) {
    return with_key_as_asked(ctx, refused.body());
  }
}

/// A refusal as a transaction that changes nothing, so that it too is remembered under the key.
write_plan remembered_refusal(const error_body& refused) {
  write_plan plan;
  plan.status = refused.code;
  plan.body = to_json(refused);
  return plan;
}

} // namespace

boost::asio::awaitable<net::http_response> run_write(request_context& ctx, planner plan) {
  const std::string idempotency = ctx.scoped_idempotency_key();
  auto how = msg::consistency::local;
  for (int n = 0; n < most_write_attempts; ++n) {
    const auto view = co_await ctx.view(how);
    attempt tried;
    const auto work = [&tried, &ctx, &plan, &view] { tried = try_plan(ctx, plan, view); };
    if (!ctx.done_here(work)) {
      std::function<void()> again = work;
      co_await ctx.do_elsewhere(std::move(again));
    }
    if (auto* refused = std::get_if<error_body>(&tried)) {
      if (how == msg::consistency::local) {
        how = msg::consistency::linear;
        continue;
      }
      if (idempotency.empty())
        throw api_error(*refused);
      tried = remembered_refusal(*refused);
    }
    auto& made = std::get<write_plan>(tried);
    if (made.tx.mutations.empty() && idempotency.empty()) {
      if (how == msg::consistency::linear)
        co_return json_response(std::move(made.body), made.status);
      how = msg::consistency::linear;
      continue;
    }
    if (!idempotency.empty()) {
      made.tx.idempotency_key = idempotency;
      made.tx.answer = {static_cast<std::uint16_t>(made.status), made.body};
    }
    auto result = co_await ctx.write(std::move(made.tx), view);
    if (result.status == msg::write_status::repeated)
      co_return json_response(std::move(result.answer.body), result.answer.status);
    if (result.status == msg::write_status::applied)
      co_return json_response(std::move(made.body), made.status);
    how = msg::consistency::linear;
  }
  throw api_error(
      {"", "", ctx.head().method_name, {"Too many concurrent changes, try again"}, http_status::conflict});
}

} // namespace holdfast::api
