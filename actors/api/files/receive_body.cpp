#include "actors/api/files/receive_body.hpp"

#include "actors/api/files/archive_commit.hpp"
#include "actors/api/files/upload_body.hpp"
#include "actors/api/files/upload_conditions.hpp"
#include "actors/api/files/upload_relay.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/protocol/outcome_status.hpp"
#include "actors/runtime/clock.hpp"
#include "crypto/digest.hpp"
#include "objects/file_lists.hpp"
#include "store/file_path.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

namespace holdfast::api {

using boost::asio::awaitable;

namespace {

constexpr std::size_t upload_piece = std::size_t{256} << 10;
constexpr std::chrono::milliseconds piece_patience{30};

enum class body_end : std::uint8_t {
  more,
  ended,
  lost, ///< the client is gone, or what it sends is no body: the connection words that
};

/// Reads until `into` holds `most` bytes, the body is over, or something is there and `patience` is: what a slow client sent
/// is on its way to the other members while he sends more.
awaitable<body_end> fill_piece(net::http_exchange& from, std::string& into, std::size_t most,
                               std::chrono::nanoseconds patience = std::chrono::nanoseconds::max()) {
  const auto began = runtime::clock::now();
  auto have = into.size();
  into.resize(most);
  auto end = body_end::more;
  while (have < most && end == body_end::more) {
    const auto n = co_await from.read_some(std::as_writable_bytes(std::span(into)).subspan(have));
    if (!n)
      end = body_end::lost;
    else if (*n == 0)
      end = body_end::ended;
    else
      have += *n;
    if (have > 0 && runtime::clock::now() - began > patience)
      break;
  }
  into.resize(have);
  co_return end;
}

/// The first bytes of a body: all of a small one. As with other bodies, they count as memory of the user once they are
/// here, and an announced length costs nothing.
awaitable<body_end> read_begin(request_context& ctx, std::string& into, std::size_t most) {
  constexpr std::size_t counted = std::size_t{16} << 10;
  ctx.held = net::byte_budget::share(ctx.first_loop().memory.bodies, ctx.who->name());
  auto end = body_end::more;
  while (into.size() < most && end == body_end::more) {
    end = co_await fill_piece(*ctx.exchange, into, std::min(most, into.size() + counted));
    if (into.size() >= counted && !ctx.held.resize(into.size()))
      throw api_error(unavailable(ctx.head().method_name, "Too many large bodies at once; try again"));
  }
  co_return end;
}

/// One upload on its way into a landing.
struct incoming {
  received_upload what;
  upload_headers said;
  std::string id;
  upload_body body;
  preconditions conditions{};
  std::uint64_t offset = 0;              ///< what arrived so far
  std::optional<std::uint64_t> length{}; ///< of the whole file, if announced
  [[nodiscard]] bool whole() const { return said.complete.value_or(true); }
};

/// `reached` bytes of the file have been sent or announced; `final`: no more will follow.
void check_length(const request_context& ctx, const incoming& upload, std::uint64_t reached, bool final) {
  if (upload.length && (final ? reached != *upload.length : reached > *upload.length))
    throw api_error(file_error(
        {http_status::bad_request, "The upload was announced with " + std::to_string(*upload.length) +
                                       " bytes, but this request makes it " + std::to_string(reached) +
                                       "; the file was not changed"},
        upload.what.prefix, upload.what.path, ctx.head().method_name));
}

/// Takes the length from the request's headers, which must agree with each other and with earlier requests.
void learn_length(const request_context& ctx, incoming& upload) {
  if (upload.said.length) {
    check_length(ctx, upload, *upload.said.length, true);
    upload.length = upload.said.length;
  }
  if (const auto sent = ctx.head().content_length; sent && !upload.body.is_form()) {
    check_length(ctx, upload, upload.offset + *sent, upload.whole());
    if (upload.whole())
      upload.length = upload.offset + *sent;
  }
}

/// `piece`: what was read before. Throws what the room refuses.
awaitable<body_end> stream_into(request_context& ctx, msg::landing& to, incoming& upload, std::string piece) {
  // A form's decoder also returns what it held back from the previous piece.
  const auto most = upload.body.is_form() ? upload_piece / 2 : upload_piece;
  auto end = body_end::more;
  while (end == body_end::more) {
    end = co_await fill_piece(*ctx.exchange, piece, most, piece_patience);
    upload.body.decode(piece, end == body_end::ended);
    check_length(ctx, upload, upload.offset + piece.size(), end == body_end::ended && upload.whole());
    if (piece.empty())
      continue;
    upload.offset += piece.size();
    const auto why = co_await write_piece(to, std::exchange(piece, {}));
    if (why)
      throw api_error(file_error(why, upload.what.prefix, upload.what.path, ctx.head().method_name));
  }
  co_return end;
}

file_commit commit_for(const incoming& upload, const msg::blob& content) {
  file_commit out;
  out.prefix = upload.what.prefix;
  out.names.push_back({upload.what.path, content});
  out.if_match = upload.conditions.if_match;
  out.if_none_match = upload.conditions.if_none_match;
  return out;
}

/// The client's own key also tells a repeat that was sent as a new upload.
std::string key_of_commit(const request_context& ctx, const std::string& id) {
  auto own = ctx.idempotency_key();
  return own.empty() ? "upload-" + id : own;
}

/// The body rides in the commit: it is an object of the store until a majority has it as a file.
awaitable<void> name_small(request_context& ctx, const incoming& upload, std::string body) {
  const msg::blob content{{net::sha256(body)}, body.size()};
  if (upload.said.expected && *upload.said.expected != content.id) {
    const file_failure why{http_status::unprocessable_content,
                           "The SHA-256 of the received content is " + to_string(content.id) + ", not " +
                               to_string(*upload.said.expected) + ": nothing was changed"};
    throw api_error(file_error(why, upload.what.prefix, upload.what.path, ctx.head().method_name));
  }
  auto commit = commit_for(upload, content);
  commit.body = std::move(body);
  auto answer = co_await commit_on_active(ctx, commit, key_of_commit(ctx, upload.id));
  if (upload.said.complete)
    answer.headers.emplace_back("Upload-Complete", "?1");
  co_await ctx.exchange->respond(std::move(answer));
}

awaitable<void> finish_and_name(request_context& ctx, const incoming& upload, msg::landing& to) {
  const auto arrived = co_await finish_upload(to);
  if (arrived.why)
    throw api_error(file_error(arrived.why, upload.what.prefix, upload.what.path, ctx.head().method_name));
  auto commit = commit_for(upload, arrived.what);
  commit.holders = arrived.holders;
  const auto key = key_of_commit(ctx, upload.id);
  auto publish = upload.what.explode ? commit_archive(ctx, commit, key) : commit_on_active(ctx, commit, key);
  auto answer = co_await std::move(publish);
  if (upload.said.complete)
    answer.headers.emplace_back("Upload-Complete", "?1");
  co_await ctx.exchange->respond(std::move(answer));
}

/// Says how far a part of an upload has come, once it is synced.
awaitable<void> answer_part(request_context& ctx, const incoming& upload, msg::landing& to, unsigned status) {
  const auto why = co_await pause_upload(to);
  if (why)
    throw api_error(file_error(why, upload.what.prefix, upload.what.path, ctx.head().method_name));
  auto answer = empty_response(status);
  msg::upload_state state;
  state.offset = upload.offset;
  answer.headers = describe_upload(state, 0);
  answer.headers.emplace_back("Location", "/api/v3/uploads/" + upload.id);
  co_await ctx.exchange->respond(std::move(answer));
}

/// The rest of an upload, from the first byte that its landing gets.
awaitable<void> take_upload(request_context& ctx, incoming upload, msg::landing_ptr to, std::string begin,
                            unsigned status_of_part) {
  auto end = body_end::lost;
  std::exception_ptr corrupt;
  try {
    end = co_await stream_into(ctx, *to, upload, std::move(begin));
  } catch (const api_error& error) {
    if (error.body().code != http_status::unprocessable_content)
      throw;
    corrupt = std::current_exception();
  }
  if (corrupt) { // nobody may resume from bytes that failed their digest
    co_await ctx.first_loop().files.abandon(upload.id);
    std::rethrow_exception(corrupt);
  }
  if (end == body_end::lost) {
    if (upload.said.complete) // whoever goes on with it is told what is synced
      co_await pause_upload(*to);
  } else if (upload.whole()) {
    co_await finish_and_name(ctx, upload, *to);
  } else {
    co_await answer_part(ctx, upload, *to, status_of_part);
  }
}

/// Tells a client that knows the draft where it can go on, before it sends anything.
awaitable<void> announce_resumption(request_context& ctx, const incoming& upload) {
  if (!upload.said.speaks_draft || !upload.said.complete)
    co_return;
  const std::vector<std::pair<std::string, std::string>> headers = {
      {"Location", "/api/v3/uploads/" + upload.id},
      {"Upload-Draft-Interop-Version", std::to_string(upload_interop_version)}};
  co_await ctx.exchange->respond_interim(http_status::upload_resumption_supported, headers);
}

} // namespace

error_body file_error(const file_failure& why, std::string_view prefix, std::string_view path,
                      std::string_view method) {
  error_body out{std::string(prefix), shown_key(prefix, path), std::string(method), {why.text}, why.status};
  out.not_done = why.status == http_status::service_unavailable;
  out.cause = why.root_failed ? "file-root" : "";
  return out;
}

void require_new_members(const request_context& ctx, std::string_view prefix, std::string_view path) {
  const auto stand = ctx.first_loop().routing();
  if (!stand || stand->without_files.empty())
    return;
  const file_failure why{
      http_status::not_implemented,
      "Member " + stand->without_files +
          " runs a version that does not store files: upgrade it first; nothing was stored"};
  throw api_error(file_error(why, prefix, path, ctx.head().method_name));
}

awaitable<msg::upload_state> find_upload(request_context& ctx, std::string id) {
  auto state = co_await ctx.first_loop().files.upload(id);
  const bool own = ctx.who->superuser() || state.wish.principal == ctx.who->name();
  if (!state.why && !own)
    state.why = {msg::outcome::not_found, "Not Found"};
  if (state.why)
    throw api_error(
        {"uploads", id, ctx.head().method_name, {state.why.text}, protocol::to_status(state.why.status)});
  co_return state;
}

awaitable<net::http_response> commit_on_active(request_context& ctx, const file_commit& commit,
                                               std::string key) {
  inner_request request;
  request.target = "/api/v3/uploads/commit";
  request.body = encode_commit(commit);
  request.idempotency_key = std::move(key);
  co_return co_await ctx.first_loop().ask_active(ctx.head(), std::move(request));
}

awaitable<void> receive_upload(request_context& ctx, received_upload what) {
  require_new_members(ctx, what.prefix, what.path);
  const auto& head = ctx.head();
  static_cast<void>(ctx.scoped_idempotency_key()); // a bad one is refused now, and not when all has arrived
  incoming upload{std::move(what), read_upload_headers(head), {}, upload_body(head)};
  if (upload.said.offset.value_or(0) != 0)
    throw api_error(
        undecodable(head.method_name, "Upload-Offset belongs in a PATCH of the upload's Location"));
  learn_length(ctx, upload);
  upload.conditions = co_await resolve_upload_conditions(ctx, upload.what.prefix, upload.what.path);
  upload.id = make_upload_id({upload.conditions, upload.what.explode});
  std::string begin;
  if (upload.whole() && !upload.what.explode && head.content_length.value_or(0) <= msg::small_body) {
    const auto length = static_cast<std::size_t>(head.content_length.value_or(msg::small_body));
    const auto end = co_await read_begin(ctx, begin, length + 1);
    if (end == body_end::lost)
      co_return;
    if (end == body_end::ended) {
      upload.body.decode(begin, true);
      check_length(ctx, upload, begin.size(), true);
      co_await name_small(ctx, upload, std::move(begin));
      co_return;
    }
  }
  msg::upload_wish wish;
  wish.id = upload.id;
  wish.principal = ctx.who->name();
  wish.superuser = ctx.who->superuser();
  wish.prefix = msg::store_prefix(upload.what.prefix);
  wish.key = upload.what.path;
  wish.length = upload.length;
  wish.expected = upload.said.expected;
  wish.resumable = upload.said.complete.has_value();
  const auto opened = co_await ctx.first_loop().files.receive(std::move(wish));
  if (opened.why) {
    auto relayed = co_await relay_upload(ctx, std::move(begin));
    if (!relayed)
      throw api_error(file_error(opened.why, upload.what.prefix, upload.what.path, head.method_name));
    co_await ctx.exchange->respond(std::move(*relayed));
    co_return;
  }
  co_await announce_resumption(ctx, upload);
  co_await take_upload(ctx, std::move(upload), opened.to, std::move(begin), http_status::created);
}

awaitable<void> resume_upload(request_context& ctx, std::string id) {
  const auto& head = ctx.head();
  const auto said = read_upload_headers(head);
  static_cast<void>(ctx.scoped_idempotency_key());
  if (!said.offset || !said.complete)
    throw api_error(undecodable(head.method_name, "Upload-Offset and Upload-Complete are needed"));
  auto state = co_await find_upload(ctx, id);
  const auto prefix = msg::public_name(state.wish.prefix);
  auto wish = std::move(state.wish);
  // He who began it may have lost the right since.
  ctx.require(prefix, wish.prefix == msg::providers_prefix ? "create" : "post", shown_key(prefix, wish.key));
  const auto first = options_of_upload(id);
  incoming upload{{std::string(prefix), wish.key, ctx.query_flag("explode") || first.explode},
                  said,
                  id,
                  upload_body(head),
                  {},
                  *said.offset,
                  wish.length};
  if (upload.offset == state.offset) // a wrong offset gets 409 below
    learn_length(ctx, upload);
  if (said.expected && wish.expected && said.expected != wish.expected)
    throw api_error(
        undecodable(head.method_name, "The digest differs from the one that the upload began with"));
  upload.conditions = co_await resolve_upload_conditions(ctx, upload.what.prefix, upload.what.path);
  if (upload.conditions.if_match.empty() || first.conditions.if_match.size() > 1) // a tag is stricter than *
    upload.conditions.if_match = first.conditions.if_match;
  if (!first.conditions.if_none_match.empty())
    upload.conditions.if_none_match = first.conditions.if_none_match;
  wish.principal = ctx.who->name();
  wish.superuser = ctx.who->superuser();
  wish.offset = *said.offset;
  if (said.expected)
    wish.expected = said.expected;
  wish.length = upload.length;
  const auto opened = co_await ctx.first_loop().files.receive(std::move(wish));
  if (opened.why) {
    auto refusal =
        to_response(file_error(opened.why, upload.what.prefix, upload.what.path, head.method_name));
    if (opened.why.status == msg::outcome::conflict)
      refusal.headers.emplace_back("Upload-Offset", std::to_string(opened.offset));
    co_await ctx.exchange->respond(std::move(refusal));
    co_return;
  }
  co_await take_upload(ctx, std::move(upload), opened.to, {}, http_status::no_content);
}

awaitable<msg::landed> keep_text(file_client& files, msg::upload_wish wish, std::string_view text) {
  const auto opened = co_await files.receive(std::move(wish));
  msg::landed out;
  out.why = opened.why;
  for (std::size_t at = 0; at < text.size() && !out.why; at += upload_piece)
    out.why = co_await write_piece(*opened.to, std::string(text.substr(at, upload_piece)));
  if (!out.why)
    out = co_await finish_upload(*opened.to);
  co_return out;
}

} // namespace holdfast::api
