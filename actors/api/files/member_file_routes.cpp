// Content on its way from one member to another, and to a backup. These routes know digests and uploads, and no names that
// rights could be judged by: so no client gets it here but one that may have everything.
#include "actors/api/access/standby_access.hpp"
#include "actors/api/files/file_routes.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/router.hpp"
#include "actors/protocol/outcome_status.hpp"
#include "actors/serving/file_client.hpp"

#include <charconv>
#include <stdexcept>
#include <utility>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

constexpr std::size_t member_piece = std::size_t{256} << 10;
constexpr unsigned partial_answer = 206;
constexpr unsigned no_such_range = 416;

[[noreturn]] void refuse_member(const request_context& ctx, unsigned status, std::string text) {
  throw api_error({"files", std::string(ctx.param("id")), ctx.head().method_name, {std::move(text)}, status});
}

/// Of "bytes=N-", all that members send. 0 without such a header.
std::uint64_t first_byte(const request_context& ctx) {
  auto range = ctx.head().header("range");
  if (range.empty())
    return 0;
  constexpr std::string_view unit = "bytes=";
  std::uint64_t from = 0;
  if (range.starts_with(unit) && range.ends_with('-')) {
    range = range.substr(unit.size(), range.size() - unit.size() - 1);
    const auto read = std::from_chars(range.data(), range.data() + range.size(), from);
    if (read.ec == std::errc{} && read.ptr == range.data() + range.size())
      return from;
  }
  refuse_member(ctx, no_such_range, "Range must have the form bytes=N-");
}

/// A certificate outlives its member's place in the cluster, and so does a connection.
bool is_from_member(const request_context& ctx) {
  const auto stand = ctx.first_loop().routing();
  const auto& caller = ctx.head().peer_node;
  return !caller.empty() && (!stand || stand->members.contains(caller));
}

void admit_members_alone(const request_context& ctx) {
  if (!is_from_member(ctx))
    refuse_member(ctx, http_status::forbidden, "Only members of this cluster get content by its digest");
}

/// Asked before each piece: whoever gets the content may lose his place or his rights meanwhile.
using still_allowed = std::function<awaitable<bool>()>;

awaitable<void> send_content(request_context& ctx, msg::source_result found, still_allowed allowed) {
  if (found.why)
    refuse_member(ctx, protocol::to_status(found.why.status), found.why.text);
  const auto from = first_byte(ctx);
  if (found.size && from > *found.size)
    refuse_member(ctx, no_such_range, "it has " + std::to_string(*found.size) + " bytes");
  net::http_response head;
  head.content_type = "application/octet-stream";
  if (found.finished_as)
    head.headers.emplace_back("X-Holdfast-Finished-As", msg::to_string(*found.finished_as));
  if (from > 0) {
    head.status = partial_answer;
    const auto size = found.size ? std::to_string(*found.size) : std::string("*");
    const auto last = found.size && *found.size > from ? *found.size - 1 : from;
    head.headers.emplace_back("Content-Range",
                              "bytes " + std::to_string(from) + "-" + std::to_string(last) + "/" + size);
  }
  std::optional<std::uint64_t> length;
  if (found.size)
    length = *found.size - from;
  std::function<awaitable<std::string>()> next =
      [&ctx, source = found.from, at = from, allowed = std::move(allowed), piece = std::string(),
       sent = std::size_t{0}]() mutable -> awaitable<std::string> {
    if (sent == piece.size()) {
      const bool still = co_await allowed();
      if (!still)
        throw std::runtime_error("the client is no longer authorized");
      auto read = co_await read_piece(*source, at, member_piece);
      if (read.why)
        throw std::runtime_error(read.why.text); // breaks the transfer off
      piece = std::move(read.bytes);
      at += piece.size();
      sent = 0;
    }
    auto bytes = piece.size() - sent;
    if (bytes > 0 && !ctx.head().peer_node.empty())
      bytes = co_await ctx.first_loop().files.may_send(ctx.head().peer_node, bytes);
    if (bytes == piece.size())
      co_return std::exchange(piece, {});
    co_return piece.substr(std::exchange(sent, sent + bytes), bytes);
  };
  co_await ctx.exchange->respond_stream(std::move(head), length, std::move(next));
}

/// A standby holds the same content as its active node.
awaitable<bool> may_have_content(request_context& ctx) {
  if (is_from_member(ctx))
    co_return true;
  co_return co_await comes_from_standby(ctx);
}

awaitable<void> get_blob(request_context& ctx) {
  const bool admitted = co_await may_have_content(ctx);
  if (!admitted)
    admit_members_alone(ctx);
  const auto id = msg::parse_blob_id(ctx.param("id"));
  if (!id)
    refuse_member(ctx, http_status::not_found, "Invalid digest");
  const msg::blob what{*id, 0};
  auto found = co_await ctx.first_loop().files.open(what, true);
  still_allowed allowed = [&ctx] { return may_have_content(ctx); };
  co_await send_content(ctx, std::move(found), std::move(allowed));
}

/// 0 without one: then only what is whole on this node can be had.
std::uint64_t size_in_query(const request_context& ctx) {
  const auto text = ctx.head().query_value("size").value_or("");
  std::uint64_t size = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), size);
  return read.ec == std::errc{} && read.ptr == text.data() + text.size() ? size : 0;
}

/// For `holdfast backup run`: what another member holds comes through this one.
awaitable<void> get_backed_up(request_context& ctx) {
  const auto id = msg::parse_blob_id(ctx.param("id"));
  if (!id)
    refuse_member(ctx, http_status::not_found, id ? "This server does not store files" : "Invalid digest");
  const msg::blob what{*id, size_in_query(ctx)};
  const bool here = what.size == 0;
  auto found = co_await ctx.first_loop().files.open(what, here);
  still_allowed allowed = [&ctx]() -> awaitable<bool> {
    co_await ctx.still_admitted(); // throws
    co_return true;
  };
  co_await send_content(ctx, std::move(found), std::move(allowed));
}

awaitable<void> get_growing_upload(request_context& ctx) {
  admit_members_alone(ctx);
  auto found = co_await ctx.first_loop().files.open_upload(std::string(ctx.param("id")));
  // It may end at another length than its client announced.
  found.size.reset();
  still_allowed allowed = [&ctx]() -> awaitable<bool> { co_return is_from_member(ctx); };
  co_await send_content(ctx, std::move(found), std::move(allowed));
}

} // namespace

void add_member_file_routes(router& routes) {
  routes.add({net::http_method::get, "system/consensus/files/{id}", admit::anybody(), raw_handler{get_blob}});
  routes.add({net::http_method::get, "system/consensus/files/in/{id}", admit::anybody(),
              raw_handler{get_growing_upload}});
  routes.add({net::http_method::get, "system/standby/content/{id}", admit::right("system", "backup"),
              raw_handler{get_backed_up}});
}

} // namespace holdfast::api
