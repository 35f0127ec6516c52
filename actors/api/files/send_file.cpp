#include "actors/api/files/send_file.hpp"

#include "actors/api/access/signed_link.hpp"
#include "actors/api/files/receive_body.hpp"
#include "actors/serving/download_rules.hpp"
#include "actors/serving/file_client.hpp"
#include "net/http/http_target.hpp"
#include "objects/file_lists.hpp"
#include "util/base64.hpp"
#include "util/json_value.hpp"

#include <algorithm>
#include <charconv>
#include <stdexcept>
#include <utility>

namespace holdfast::api {

using boost::asio::awaitable;

namespace {

[[noreturn]] void refuse_no_file(const request_context& ctx, const std::string& prefix,
                                 const std::string& path) {
  const file_failure none{http_status::not_found, "Not a regular file"};
  throw api_error(file_error(none, prefix, path, ctx.head().method_name));
}

/// Header of an answer that was made here or came from a member: names are in either case.
std::string_view header_in(const net::http_response& answer, std::string_view lower_name) {
  const auto same = [](char a, char b) { return (a >= 'A' && a <= 'Z' ? a + ('a' - 'A') : a) == b; };
  for (const auto& [name, text] : answer.headers) {
    if (std::equal(name.begin(), name.end(), lower_name.begin(), lower_name.end(), same))
      return text;
  }
  return {};
}

/// What the answer to HEAD says of a file.
std::optional<msg::file_record> record_in(const net::http_response& answer) {
  const auto id = msg::parse_blob_id(header_in(answer, "x-drp-sha256sum"));
  const auto length = header_in(answer, "content-length");
  std::uint64_t size = 0;
  const bool sized = length.empty() || // an empty file's answer may leave it out
                     std::from_chars(length.data(), length.data() + length.size(), size).ec == std::errc{};
  if (answer.status != http_status::ok || !id || !sized)
    return std::nullopt;
  const auto time = parse_http_date(header_in(answer, "last-modified"));
  return msg::file_record{{*id, size}, time.value_or(msg::log_time{})};
}

/// A current view on the active node; null elsewhere, and when this node is active no more.
awaitable<msg::view_ptr> read_as_active(first_loop_services& shared) {
  if (shared.node.role() != serving::role::active)
    co_return nullptr;
  auto now = co_await shared.store.read(msg::consistency::linear);
  co_return std::move(now.view);
}

awaitable<msg::file_record> find_name(request_context& ctx, const std::string& prefix,
                                      const std::string& path) {
  const bool alone = stands_alone(ctx.first_loop());
  const bool local = ctx.head().query_value("consistency") == "local";
  if (!alone && !local && ctx.head().method == net::http_method::get) {
    const auto now = co_await read_as_active(ctx.first_loop());
    if (!now)
      co_return co_await ask_for_name(ctx, prefix, path);
    const auto known = find_file(*now, prefix, path);
    if (!known)
      refuse_no_file(ctx, prefix, path);
    co_return *known;
  }
  auto view = co_await ctx.view();
  auto found = find_file(*view, prefix, path);
  if (!found && alone) {
    // Somebody may have put it into the tree by hand.
    co_await ctx.first_loop().files.control(msg::file_operation::look, prefix + '/' + path);
    view = co_await ctx.view();
    found = find_file(*view, prefix, path);
  }
  if (!found)
    refuse_no_file(ctx, prefix, path);
  co_return *found;
}

awaitable<std::optional<std::string>> find_small_body(request_context& ctx, const msg::blob& content) {
  if (content.size > msg::small_body)
    co_return std::nullopt;
  const auto now = co_await ctx.shared.store.read(msg::consistency::local);
  co_return now.view ? small_body_in(*now.view, content) : std::nullopt;
}

/// False: the first piece could not be read, and nothing was sent.
awaitable<bool> stream_file(request_context& ctx, download_plan plan, msg::source_ptr from) {
  const auto end = plan.from + plan.length;
  auto* const shared = &ctx.first_loop().memory;
  ++shared->downloads;
  const std::shared_ptr<void> over(nullptr, [shared](void*) { --shared->downloads; });
  const auto wanted = std::min<std::uint64_t>(plan.length, piece_of_download(shared->downloads));
  auto first = co_await read_piece(*from, plan.from, wanted);
  if (first.why || first.bytes.empty())
    co_return false;
  auto next = [from, shared, at = plan.from, end,
               first = std::optional(std::move(first.bytes))]() mutable -> awaitable<std::string> {
    std::string out;
    if (first) {
      out = *std::exchange(first, std::nullopt);
    } else if (at < end) {
      const auto most = std::min<std::uint64_t>(end - at, piece_of_download(shared->downloads));
      auto piece = co_await read_piece(*from, at, most);
      if (piece.why) // the client sees a broken transfer, and never a wrong file
        throw std::runtime_error(piece.why.text);
      out = std::move(piece.bytes);
    }
    at += out.size();
    co_return out;
  };
  std::function<awaitable<std::string>()> body = std::move(next);
  co_await ctx.exchange->respond_stream(std::move(plan.head), plan.length, std::move(body));
  co_return true;
}

/// Conditions that do not hold are refusals like others, with the headers of the file.
net::http_response refused_condition(const request_context& ctx, const std::string& prefix,
                                     const std::string& path, net::http_response head) {
  const std::string text = head.status == http_status::range_not_satisfiable
                               ? "The range starts beyond the end of the file"
                               : "The file does not match the request's precondition";
  auto out = to_response(file_error({head.status, text}, prefix, path, ctx.head().method_name));
  for (auto& one : head.headers)
    out.headers.push_back(std::move(one));
  return out;
}

} // namespace

awaitable<msg::file_record> ask_for_name(request_context& ctx, const std::string& prefix,
                                         const std::string& path) {
  inner_request request;
  request.method = "HEAD";
  const bool provider = msg::store_prefix(prefix) == msg::providers_prefix;
  request.target = net::encode_path("/api/v3/" + prefix + '/' + path + (provider ? "/binary" : ""));
  if (const auto signature = link_signature(ctx.head()))
    request.target += "?signature=" + net::encode_query(*signature);
  const auto answer = co_await ctx.first_loop().ask_active(ctx.head(), std::move(request));
  const auto found = record_in(answer);
  if (found)
    co_return *found;
  if (answer.status == http_status::not_found)
    refuse_no_file(ctx, prefix, path);
  if (answer.status == http_status::forbidden)
    throw api_error(claim_missing(ctx.head().target, prefix, "get", shown_key(prefix, path)));
  const file_failure silent{http_status::service_unavailable,
                            "The active node did not report the current version of the file (status " +
                                std::to_string(answer.status) +
                                "); use ?consistency=local to read this node's copy"};
  throw api_error(file_error(silent, prefix, path, ctx.head().method_name));
}

bool stands_alone(const first_loop_services& shared) {
  const auto stand = shared.routing();
  return !stand || !stand->clustered;
}

namespace {

/// Returns why the content could not be read; nothing was sent then.
awaitable<msg::file_refusal> try_send_file(request_context& ctx, const std::string& prefix,
                                           const std::string& path) {
  const auto file = co_await find_name(ctx, prefix, path);
  auto plan = plan_download(ctx.head(), file);
  if (http_status::is_error(plan.head.status)) {
    auto refusal = refused_condition(ctx, prefix, path, std::move(plan.head));
    co_await ctx.exchange->respond(std::move(refusal));
    co_return msg::file_refusal{};
  }
  if (plan.head.status == http_status::not_modified || (plan.length == 0 && file.content.size == 0)) {
    co_await ctx.exchange->respond(std::move(plan.head));
    co_return msg::file_refusal{};
  }
  if (ctx.head().method == net::http_method::head) {
    auto now = co_await ctx.shared.store.read(msg::consistency::local);
    if (const auto stored =
            now.view ? now.view->get(msg::store_prefix(prefix), path) : nullptr) // for `ha diverged --apply`
      plan.head.headers.emplace_back("X-Holdfast-Revision", std::to_string(stored->rev.value));
    now.view.reset();
    std::function<awaitable<std::string>()> nothing = []() -> awaitable<std::string> {
      co_return std::string();
    };
    co_await ctx.exchange->respond_stream(std::move(plan.head), plan.length, std::move(nothing));
    co_return msg::file_refusal{};
  }
  auto small = co_await find_small_body(ctx, file.content);
  if (small) {
    plan.head.body = small->substr(plan.from, plan.length);
    co_await ctx.exchange->respond(std::move(plan.head));
    co_return msg::file_refusal{};
  }
  const auto opened = co_await ctx.first_loop().files.open(file.content, false);
  if (opened.why) {
    if (opened.why.status == msg::outcome::not_found)
      co_return opened.why;
    throw api_error(file_error(opened.why, prefix, path, ctx.head().method_name));
  }
  const msg::file_refusal unreadable{msg::outcome::unavailable,
                                     "The content of the file cannot be read at this moment"};
  const bool sent = co_await stream_file(ctx, std::move(plan), opened.from);
  co_return sent ? msg::file_refusal{} : unreadable;
}

} // namespace

/// A copy that turns out corrupt is quarantined, so the second attempt reads from another member or finds an edited file.
awaitable<void> send_file(request_context& ctx, std::string prefix, std::string path) {
  auto why = co_await try_send_file(ctx, prefix, path);
  if (why && stands_alone(ctx.first_loop()))
    co_await ctx.first_loop().files.control(msg::file_operation::reload, prefix + '/' + path);
  if (why)
    why = co_await try_send_file(ctx, prefix, path);
  if (why)
    throw api_error(file_error(why, prefix, path, ctx.head().method_name));
}

} // namespace holdfast::api
