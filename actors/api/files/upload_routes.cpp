#include "actors/api/files/file_routes.hpp"
#include "actors/api/files/receive_body.hpp"
#include "actors/api/files/send_file.hpp"
#include "actors/api/files/upload_relay.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/http/router.hpp"
#include "actors/api/objects/run_write.hpp"
#include "actors/protocol/outcome_status.hpp"
#include "actors/serving/download_rules.hpp"
#include "crypto/digest.hpp"
#include "objects/file_lists.hpp"
#include "util/json_text.hpp"

#include <algorithm>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;
using net::http_method;
using net::http_response;

void check_rights(const request_context& ctx, const file_commit& commit) {
  const bool provider = msg::store_prefix(commit.prefix) == msg::providers_prefix;
  for (const auto& one : commit.names) {
    ctx.require(commit.prefix, provider ? "create" : "post", shown_key(commit.prefix, one.path));
    require_writable_name(commit.prefix, one.path, "POST");
  }
  if (commit.move)
    require_writable_name(commit.prefix, commit.from, "POST");
  if (!commit.from.empty())
    ctx.require(commit.prefix, "get", shown_key(commit.prefix, commit.from));
  if (commit.move)
    ctx.require(commit.prefix, "delete", shown_key(commit.prefix, commit.from));
}

/// Two commits are the same request when they name the same content, whoever holds it: an upload that is finished a
/// second time may have other holders. The digest in its name stands for a small body.
std::string digest_of_commit(file_commit commit) {
  commit.holders.clear();
  commit.body.reset();
  return net::sha256_hex(encode_commit(commit));
}

/// Small bodies stand in the memory of every member until a majority has them on its disks. Where those are full they
/// would never end.
awaitable<void> require_room_in_store(request_context& ctx, const file_commit& commit) {
  constexpr std::uint64_t most_waiting = std::uint64_t{512} << 20;
  const auto now = co_await ctx.shared.store.read(msg::consistency::local);
  const std::uint64_t waiting = now.view ? now.view->count(msg::bodies_prefix) : 0;
  if (waiting * commit.body->size() <= most_waiting)
    co_return;
  const auto room = co_await ctx.first_loop().files.status();
  const bool full = room && room->own.full;
  const file_failure why{full ? http_status::insufficient_storage : http_status::service_unavailable,
                         std::to_string(waiting) +
                             " small files wait for a majority of the members to write them" +
                             (full ? ", and the disk of this one is full: delete files" : "")};
  throw api_error(file_error(why, commit.prefix, commit.names.front().path, ctx.head().method_name));
}

/// Votes change while a majority of the voters has what was named before the last change, because what was named later was
/// held by a majority of these. So content that gets a new name has to be, like that of an upload.
awaitable<void> require_spread(request_context& ctx, const file_commit& commit) {
  if (commit.from.empty() || stands_alone(ctx.first_loop()))
    co_return;
  const auto now = co_await ctx.shared.store.read(msg::consistency::local);
  const auto source = now.view ? find_file(*now.view, commit.prefix, commit.from) : std::nullopt;
  // Without a source the plan refuses; a small body in the store is on all members.
  if (!source || now.view->get(msg::bodies_prefix, to_string(source->content.id)))
    co_return;
  const auto why =
      co_await ctx.first_loop().files.control(msg::file_operation::held, to_string(source->content.id));
  if (!why)
    co_return;
  const file_failure refusal{http_status::service_unavailable, why.text};
  throw api_error(file_error(refusal, commit.prefix, commit.names.front().path, ctx.head().method_name));
}

/// Content is on the standbys before its name is in the log, so that no other write waits for a large file.
awaitable<void> spread_to_standbys(request_context& ctx, const file_commit& commit) {
  if (commit.body || !commit.from.empty())
    co_return;
  for (const auto& one : commit.names) {
    if (one.path.ends_with('/'))
      continue;
    const auto copies = co_await ctx.first_loop().spread(one.content);
    ctx.content_alone = ctx.content_alone || copies == msg::content_copies::alone;
    if (copies != msg::content_copies::refused)
      continue;
    auto refusal =
        unavailable(ctx.head().method_name,
                    "The standbys did not receive the content in time; check `holdfast system standby`");
    refusal.not_done = true;
    throw api_error(std::move(refusal));
  }
}

awaitable<http_response> post_commit(request_context& ctx) {
  // Who holds the content is believed from members alone.
  if (ctx.head().peer_node.empty())
    throw api_error(claim_missing(ctx.head().target, "*", "*", "*"));
  const auto body = co_await ctx.json_body();
  auto decode = [&body] { return decode_commit(body); };
  const auto commit = co_await ctx.made(std::move(decode));
  check_rights(ctx, commit);
  require_new_members(ctx, commit.prefix, commit.names.front().path);
  auto digest = [&commit] { return digest_of_commit(commit); };
  ctx.body_digest = co_await ctx.made(std::move(digest));
  constexpr std::size_t most_operations = 65'536; // msg::transaction_limits::operations
  ctx.most_changes = most_operations;
  const auto known = ctx.first_loop().routing();
  const auto members = known ? known : std::make_shared<const msg::routing_view>();
  require_majority(commit, *members);
  if (commit.body)
    co_await require_room_in_store(ctx, commit);
  co_await require_spread(ctx, commit);
  co_await spread_to_standbys(ctx, commit);
  const auto now = ctx.shared.now();
  planner plan = [&ctx, &commit, &members, now](const msg::view_ptr& view) {
    return plan_commit(view, commit, *members, now, &ctx.first_loop().deleted_files);
  };
  auto answer = co_await run_write(ctx, std::move(plan));
  if (!http_status::is_success(answer.status))
    co_return answer;
  if (commit.from.empty())
    answer.headers.emplace_back("ETag", file_etag(commit.names.front().content.id));
  // Whoever is answered finds the file in the tree: a machine may ask for it by TFTP at once.
  if (ctx.written_at != 0)
    co_await ctx.first_loop().files.drawn(ctx.written_at);
  co_return answer;
}

/// The draft asks by HEAD, which the router answers as a GET without its body.
awaitable<http_response> get_upload(request_context& ctx) {
  auto relayed = co_await relay_upload(ctx);
  if (relayed)
    co_return std::move(*relayed);
  auto state = co_await find_upload(ctx, std::string(ctx.param("id")));
  if (state.whole) { // all bytes have arrived, but the upload is complete only once it is committed
    const auto view = co_await ctx.view(msg::consistency::local);
    const auto file = find_file(*view, msg::public_name(state.wish.prefix), state.wish.key);
    state.wish.length = state.whole->size;
    if (!file || file->content != state.whole)
      state.whole.reset();
  }
  const auto room = co_await ctx.first_loop().files.status();
  auto answer = empty_response();
  answer.headers = describe_upload(state, room ? state.offset + room->own.free_bytes : 0);
  answer.headers.emplace_back("Cache-Control", "no-store");
  co_return answer;
}

/// For a client that shows its progress. get_upload() would end the request that sends the bytes.
awaitable<http_response> get_copies(request_context& ctx) {
  auto relayed = co_await relay_upload(ctx);
  if (relayed)
    co_return std::move(*relayed);
  const std::string id(ctx.param("id"));
  const auto status = co_await ctx.first_loop().files.status();
  if (!status)
    throw api_error(unavailable(ctx.head().method_name, "The file service of this node does not respond"));
  const auto found = std::ranges::find(status->receiving, id, &msg::upload_copies::id);
  if (found == status->receiving.end() || !(ctx.who->superuser() || found->principal == ctx.who->name()))
    throw api_error({"uploads", id, ctx.head().method_name, {"Not Found"}, http_status::not_found});
  co_return json_response(
      msg::json_object().number("Holders", found->holders).number("Members", found->members).take());
}

awaitable<http_response> delete_upload(request_context& ctx) {
  auto relayed = co_await relay_upload(ctx);
  if (relayed)
    co_return std::move(*relayed);
  const std::string id(ctx.param("id"));
  co_await find_upload(ctx, id);
  const auto why = co_await ctx.first_loop().files.abandon(id);
  if (why)
    throw api_error({"uploads", id, ctx.head().method_name, {why.text}, protocol::to_status(why.status)});
  co_return empty_response();
}

awaitable<void> patch_upload(request_context& ctx) {
  constexpr std::string_view wanted = "application/partial-upload";
  const auto type = ctx.head().header("content-type");
  if (type != wanted)
    throw api_error(invalid_content_type(ctx.head().method_name, type));
  auto relayed = co_await relay_upload(ctx);
  if (relayed)
    co_await ctx.exchange->respond(std::move(*relayed));
  else
    co_await resume_upload(ctx, std::string(ctx.param("id")));
}

} // namespace

void add_upload_routes(router& routes) {
  // The right is that to the file, which the handlers learn from the commit or the upload.
  const auto anybody_known = admit::every_account();
  routes.add(http_method::post, "uploads/commit", anybody_known, post_commit);
  routes.add(http_method::get, "uploads/{id}", anybody_known, get_upload);
  routes.add(http_method::get, "uploads/{id}/copies", anybody_known, get_copies);
  routes.add(http_method::del, "uploads/{id}", anybody_known, delete_upload);
  routes.add(route{http_method::patch, "uploads/{id}", anybody_known, raw_handler{patch_upload}});
}

} // namespace holdfast::api
