#include "actors/api/rebar/jobs/job_routes.hpp"

#include "actors/api/files/upload_body.hpp"
#include "actors/api/http/agent_proxy.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/router.hpp"
#include "actors/api/objects/object_routes.hpp"
#include "actors/api/objects/run_write.hpp"
#include "actors/api/rebar/jobs/log_reader.hpp"
#include "actors/api/rebar/render/render_routes.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/tasks.hpp"
#include "objects/access/ownership.hpp"
#include "rebar/jobs/job_log.hpp"
#include "rebar/jobs/job_rules.hpp"
#include "rebar/jobs/log_parts.hpp"
#include "rebar/tokens/machine_tokens.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"
#include "util/json_texts.hpp"
#include "util/work_meter.hpp"

#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <charconv>

namespace holdfast::api {
namespace {

using boost::asio::awaitable;
using net::http_method;
using net::http_response;

constexpr std::string_view log_size_header = "X-Holdfast-Log-Size";

/// Refuses a job that the asker may not see or touch.
void check_job(const request_context& ctx, const msg::object_view& view, std::string_view action,
               const std::string& key) {
  require_job(view, key);
  if (ctx.who && ctx.who->hidden("jobs", key))
    throw api_error(
        {"", "", "ValidationError", {"Job " + key + " does not exist"}, http_status::unprocessable_content});
  ctx.require("jobs", action, key);
  refuse_foreign_object(ctx.who.get(), *view.get("jobs", key));
}

/// The bytes to skip for `?offset=N`. A negative N counts from the end.
std::uint64_t log_offset(const request_context& ctx, std::uint64_t size) {
  const auto text = ctx.head().query_value("offset").value_or("0");
  std::int64_t offset = 0;
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), offset);
  if (failure != std::errc() || end != text.data() + text.size())
    throw api_error(undecodable(ctx.head().method_name, "offset must be a number of bytes"));
  const auto last = static_cast<std::int64_t>(size);
  return static_cast<std::uint64_t>(std::clamp<std::int64_t>(offset < 0 ? last + offset : offset, 0, last));
}

awaitable<void> get_log(request_context& ctx) {
  const std::string key(ctx.param("key"));
  auto view = co_await ctx.view();
  check_job(ctx, *view, "get", key);
  auto read = [&] { return job_log_pieces(*view, key); };
  auto pieces = co_await ctx.made(std::move(read));
  auto parts = log_extents(*view, key);
  view.reset(); // a slow reader would keep all that is replaced meanwhile
  auto answer = empty_response(http_status::ok);
  answer.content_type = "application/octet-stream"; // the client streams it; the bytes need not be text
  if (parts.empty()) {
    answer.body = job_log_heading(key) + pieces;
    answer.headers.emplace_back(log_size_header, std::to_string(answer.body.size()));
    answer.body.erase(0, log_offset(ctx, answer.body.size()));
    co_await ctx.exchange->respond(std::move(answer));
    co_return;
  }
  // The end of the log stays in memory until a client has read all before it, however slowly.
  const auto piece_of_part =
      std::min<std::size_t>(std::size_t{256} << 10, std::ranges::max(parts, {}, &log_extent::size).size);
  net::byte_budget::share held(ctx.first_loop().memory.streamed, ctx.who->name());
  if (!held.resize(pieces.size() + piece_of_part))
    throw api_error(unavailable("GET", "Too many log responses are waiting for slow clients; read them or "
                                       "close those connections, then try again"));
  const auto reader = std::make_shared<log_reader>(ctx.first_loop().files, key, job_log_heading(key),
                                                   std::move(parts), std::move(pieces));
  answer.headers.emplace_back(log_size_header, std::to_string(reader->size()));
  reader->skip(log_offset(ctx, reader->size()));
  std::function<awaitable<std::string>()> next = [reader] { return reader->next(); };
  co_await ctx.exchange->respond_stream(std::move(answer), reader->size(), std::move(next));
}

/// Agents may write faster than logs leave the store. They wait without a timeout, but after any error they close the
/// task's output, which fails it. False: there is still no room, and a forwarding member would soon give up.
awaitable<bool> wait_for_log_room(request_context& ctx, const std::string& key, std::size_t bytes) {
  const auto until = runtime::clock::now() + std::chrono::seconds(90);
  constexpr std::chrono::milliseconds pause{100};
  runtime::timer alarm(ctx.exchange->executor());
  while (runtime::clock::now() < until) {
    {
      const auto view = co_await ctx.view(msg::consistency::local);
      if (bytes == 0 || !must_append_wait(*view, key, bytes, ctx.shared.now()))
        co_return true;
    }
    alarm.expires_after(pause);
    co_await alarm.async_wait(boost::asio::use_awaitable);
    if (ctx.exchange->gone())
      throw api_error(unavailable(ctx.head().method_name, "The client disconnected"));
    co_await ctx.still_admitted();
  }
  co_return false;
}

/// Near the limit on stored data, the logs that are about to move to disk may be all that is in the way.
awaitable<http_response> run_append(request_context& ctx, const planner& plan) {
  const auto until = runtime::clock::now() + std::chrono::seconds(10);
  for (runtime::timer alarm(ctx.exchange->executor());;) {
    try {
      auto response = co_await run_write(ctx, plan);
      co_return response;
    } catch (const api_error& refused) {
      if (refused.body().cause != "no-space" || runtime::clock::now() >= until)
        throw;
    }
    alarm.expires_after(std::chrono::milliseconds(250));
    co_await alarm.async_wait(boost::asio::use_awaitable);
  }
}

/// Sends the headers of a 202 at once and completes its body when the write has committed. If the write fails, or this
/// host is lost meanwhile, the body stays incomplete, which is the only failure that the agent retries.
awaitable<http_response> write_behind_headers(request_context& ctx, planner plan) {
  int pieces = 0;
  std::function<awaitable<std::string>()> next = [&]() -> awaitable<std::string> {
    if (++pieces != 2)
      co_return std::string(pieces == 1 ? "{" : "");
    try {
      co_await run_append(ctx, plan);
    } catch (const api_error&) {
      throw net::request_cancelled{};
    } catch (const std::exception& failure) {
      runtime::rethrow_cancellation(failure);
      throw net::request_cancelled{log_handler_failure(ctx.head(), failure)};
    }
    co_return std::string("}");
  };
  auto accepted = json_response({}, http_status::accepted);
  co_await ctx.exchange->respond_stream(std::move(accepted), 2, std::move(next));
  co_return json_response({}, response_already_sent);
}

awaitable<http_response> put_log(request_context& ctx) {
  const std::string key(ctx.param("key"));
  const auto& head = ctx.head();
  {
    const auto view = co_await ctx.view(msg::consistency::local);
    check_job(ctx, *view, "log", key);
  }
  upload_body body(head);
  auto bytes = co_await ctx.body(most_appended);
  body.decode(bytes, true);
  const bool admitted = co_await wait_for_log_room(ctx, key, bytes.size());
  const log_writer by{ctx.first_loop().instance, ctx.shared.now(), admitted, ctx.scoped_idempotency_key()};
  planner plan = [&](const msg::view_ptr& view) {
    return plan_log_append(view, key, head.method_name, bytes, by);
  };
  // A stored response must have the same status when it is sent again.
  if (connected_to_agent_proxy(head) && !bytes.empty() && head.header("idempotency-key").empty()) {
    {
      const auto view = co_await ctx.view(msg::consistency::local);
      require_log_room(*view, key, head.method_name, bytes.size(), admitted);
    }
    auto sent = co_await write_behind_headers(ctx, std::move(plan));
    co_return sent;
  }
  auto answer = co_await run_append(ctx, plan);
  co_return answer;
}

/// Adds the token for a job's extra claims to the response. It is never stored, so no other client sees it.
std::string with_job_token(const request_context& ctx, const msg::object_view& view, std::string body) {
  auto job = json::parse(body);
  if (!job || json::array_at(*job, "ExtraClaims").empty())
    return body;
  const auto machine = json::text_at(*job, "Machine");
  if (!read_agent(view, machine) || !can_act_as_machine(view, *ctx.who, machine))
    return body;
  const machine_token_signer signer(view, *ctx.who, machine, ctx.shared.now());
  json::set_text(*job, "Token", signer.for_job(json::text_at(*job, "Uuid")), job->GetAllocator());
  return json::compact(*job);
}

awaitable<http_response> create_job(request_context& ctx) {
  auto body = co_await ctx.json_body();
  const auto request = write_request_of(ctx, kind_of(ctx), {}, std::move(body));
  const auto plan_with = sent_by_agent_proxy(ctx.head()) ? plan_job_for_agent : plan_create;
  planner plan = [&request, plan_with](const msg::view_ptr& view) { return plan_with(view, request); };
  auto answer = co_await run_write(ctx, std::move(plan));
  if (answer.body.find("\"ExtraClaims\"") == std::string::npos)
    co_return answer;
  try {
    const auto view = co_await ctx.view(msg::consistency::local);
    answer.body = with_job_token(ctx, *view, std::move(answer.body));
  } catch (const api_error&) { // the job exists, so the response must not say that nothing was done
    throw api_error(outcome_unknown(request.method));
  }
  co_return answer;
}

awaitable<http_response> get_actions(request_context& ctx) {
  const std::string key(ctx.param("key"));
  const auto view = co_await ctx.view();
  check_job(ctx, *view, "get", key);
  co_return co_await respond_with_actions(ctx, view, key);
}

std::optional<std::size_t> jobs_to_keep(const request_context& ctx) {
  const auto text = ctx.head().query_value("keep");
  if (!text)
    return std::nullopt;
  std::size_t count = 0;
  const auto [end, failure] = std::from_chars(text->data(), text->data() + text->size(), count);
  if (failure != std::errc() || end != text->data() + text->size())
    throw api_error(undecodable(ctx.head().method_name, "keep must be a number of jobs, 0 or more"));
  return count;
}

awaitable<due_list> find_due_jobs(request_context& ctx, std::optional<std::size_t> keep) {
  constexpr std::size_t long_history = 20'000;
  const auto view = co_await ctx.view();
  const auto may_delete = [&ctx](std::string_view key) {
    return ctx.may("jobs", "delete", key) && !ctx.who->hidden("jobs", key);
  };
  auto find = [&, now = ctx.shared.now()] { return due_jobs(*view, now, may_delete, keep); };
  due_list due;
  if (view->count("jobs") < long_history) {
    due = co_await ctx.made(find);
    co_return due;
  }
  // The CPU limit of requests would refuse the one request that shortens the history.
  const std::function<void()> work = [&] {
    msg::work_meter generous(std::chrono::minutes(1));
    due = find();
  };
  co_await ctx.do_elsewhere(work);
  ctx.begin_next_step();
  co_return due;
}

/// Makes one write, or with `all` as many as fit into a few seconds, so that one search serves them all.
awaitable<http_response> purge(request_context& ctx) {
  const bool all = ctx.query_flag("all");
  const auto keep = jobs_to_keep(ctx);
  const auto due = co_await find_due_jobs(ctx, keep);
  const auto until = runtime::clock::now() + std::chrono::seconds(5);
  std::span<const due_job> rest(due.jobs);
  const planner plan = [&](const msg::view_ptr& view) {
    const auto batch = rest.first(std::min(rest.size(), most_purged));
    return plan_job_purge(view, batch, rest.size() - batch.size() + due.unlisted).plan;
  };
  std::uint64_t deleted = 0;
  do {
    auto answer = co_await run_write(ctx, plan);
    const auto counts = json::parse(answer.body);
    if (!all || answer.status != http_status::ok || !counts)
      co_return answer;
    deleted += json::number_at(*counts, "Deleted");
    const auto view = co_await ctx.view(msg::consistency::local);
    for (; !rest.empty(); rest = rest.subspan(1))
      if (const auto job = view->get("jobs", rest.front().key); job && job->rev == rest.front().rev)
        break;
    ctx.begin_next_step();
  } while (!rest.empty() && runtime::clock::now() < until && !ctx.rights_changed());
  msg::json_object body;
  body.number("Deleted", deleted).number("Remaining", rest.size() + due.unlisted);
  if (keep) // an earlier release ignores the option, which clients can tell from this
    body.number("Keep", *keep);
  co_return json_response(body.take(), http_status::ok);
}

} // namespace

void add_job_routes(router& routes) {
  const auto get = admit::right("jobs", "get", "key");
  routes.add({http_method::get, "jobs/{key}/log", get, raw_handler{get_log}});
  routes.add(http_method::put, "jobs/{key}/log", admit::right("jobs", "log", "key"), put_log);
  routes.add(http_method::get, "jobs/{key}/actions", get, get_actions);
  // Replaces the generic route of the same pattern.
  routes.add({.method = http_method::post,
              .pattern = "jobs",
              .who = admit::part_of_right("jobs", "create"),
              .run = plain_handler(create_job),
              .fast = true});
  routes.add(http_method::del, "jobs", admit::part_of_right("jobs", "delete"), purge);
}

} // namespace holdfast::api
