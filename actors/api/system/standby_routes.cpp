// system/standby and what lies below it: the state of a synchronous pair, and the stream of the log. Every node answers for
// itself. Requirements: PRE-03, SYN-05.
#include "actors/api/access/owner_token.hpp"
#include "actors/api/access/standby_access.hpp"
#include "actors/api/events/object_stream.hpp"
#include "actors/api/http/first_loop.hpp"
#include "actors/api/system/actor_calls.hpp"
#include "actors/api/system/system_services.hpp"
#include "actors/protocol/standby_json.hpp"
#include "actors/runtime/tasks.hpp"
#include "net/http/stream_socket.hpp"
#include "net/tls/signature.hpp"
#include "store/cluster_records.hpp"
#include "store/entry_kinds.hpp"
#include "util/base64.hpp"
#include "util/limit_values.hpp"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <atomic>
#include <chrono>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

/// For the open routes: a node proves itself with what it sends.
const std::size_t standby_body = msg::limit_of::member_call_bytes;
/// How soon the end of a stream is seen, and a change of rights ends one.
constexpr auto stream_look = std::chrono::milliseconds(500);
/// How soon a stream ends whose token has expired, or whose standby was removed: neither changes any rights.
constexpr auto admission_look = std::chrono::minutes(1);
constexpr auto cleaning_limit = std::chrono::seconds(3);
constexpr auto cleaning_look = std::chrono::milliseconds(20);
constexpr std::uint16_t connect_again = 1012; // "service restart" in the registry of RFC 6455

awaitable<net::http_response> ask_standby(request_context& ctx, system_services& with,
                                          msg::standby_call call) {
  const std::string name(name_of(call));
  auto answer = co_await with.node.standby(std::move(call));
  co_return render(ctx, name, answer);
}

awaitable<net::http_response> post_fence(request_context& ctx, system_services& with) {
  auto call = parse_call<msg::ask_epoch>(ctx, co_await ctx.json_body(standby_body));
  if (with.shared.node.is_paired())
    call.fingerprint = net::pem_fingerprint(with.node.certificate().cert);
  co_return co_await ask_standby(ctx, with, std::move(call));
}

awaitable<net::http_response> post_contact(request_context& ctx, system_services& with) {
  auto call = parse_call<msg::meet_standby>(ctx, co_await ctx.json_body(standby_body));
  call.fingerprint = net::pem_fingerprint(with.node.certificate().cert);
  co_return co_await ask_standby(ctx, with, std::move(call));
}

/// Finds out who asks, as the router does for other routes.
awaitable<void> log_in(request_context& ctx, system_services& with) {
  ctx.admitted_at = ctx.first_loop().rights_changes;
  const auto& head = ctx.head();
  auto who = with.auth.cached(head);
  if (!who)
    who = co_await with.auth.authenticate(head, true);
  if (!who)
    throw api_error(credentials_missing());
  if (!ctx.exchange->belongs_to(who->name()))
    throw api_error(too_many_connections(head.method_name, who->name()));
  ctx.who = std::move(who);
}

/// A passive node that waits for its first copy has no users yet: there whoever sets the pair up sees why it waits.
awaitable<net::http_response> get_standby(request_context& ctx, system_services& with) {
  const bool waits = with.shared.node.role() == serving::role::pair_empty;
  if (!waits)
    co_await log_in(ctx, with);
  if (!waits && !ctx.who->superuser())
    ctx.require("system", "list", "");
  const auto status = co_await with.node.standby_status();
  if (!status)
    throw api_error(unavailable(ctx.head().method_name, "the standby actor of this node does not respond"));
  co_return json_response(protocol::to_json(*status));
}

/// Lets in whoever may have the whole log: a registered standby, a superuser, or who holds `system backup`. Throws the refusal.
awaitable<void> admit_to_log(request_context& ctx, system_services& with) {
  ctx.admitted_at = ctx.first_loop().rights_changes;
  const bool standby = co_await comes_from_standby(ctx);
  if (standby)
    co_return;
  co_await log_in(ctx, with);
  // The node's own backup account belongs to the daemon's user, who can read unsealed secrets on disk anyway.
  if (ctx.who->superuser() || ctx.who->name() == backup_account_name)
    co_return;
  ctx.require("system", "backup", "");
  const auto view = co_await stored_view(ctx);
  const auto facts = msg::read_cluster_facts(*view);
  if (facts.format() >= msg::member_keys_format)
    co_return;
  const std::string open =
      "The log still contains secrets that are not sealed, so only superusers may read it: ";
  const std::string remedy =
      facts.global ? "when all members run this version, run `holdfast system ha upgrade --finish`"
                   : "this node is standalone, so use an unrestricted superuser token";
  throw api_error({"system", "stream", ctx.head().method_name, {open + remedy}, http_status::conflict});
}

void refuse_plain_request(const request_context& ctx) {
  if (!ctx.head().wants_websocket)
    throw api_error({"system",
                     "stream",
                     ctx.head().method_name,
                     {"This is a stream: open it as a websocket"},
                     http_status::bad_request});
}

/// Ends the stream when whoever has it may not have it any more, and when the API restarts: it would wait for this request.
awaitable<void> watch_rights(request_context& ctx, system_services& with, net::websocket& socket, bool due) {
  if (ctx.first_loop().changes.ended())
    socket.close_with(connect_again, "the API is restarting: reconnect");
  const bool changed = ctx.rights_changed();
  if (ctx.first_loop().changes.ended() || !(changed || due))
    co_return;
  bool still = true;
  try {
    co_await admit_to_log(ctx, with);
  } catch (const api_error& refusal) { // a store that is just starting takes nobody's rights away
    still = !changed && refusal.body().code == http_status::service_unavailable;
  }
  if (!still)
    socket.close_with(connect_again, "your permissions changed: reconnect");
}

/// The log of a new pair or cluster begins with the secrets that its first node wrote while it stood alone, and they still sign
/// tokens. So whoever is no standby waits until those files are cut off. Only the active node cuts: it is asked the same.
awaitable<void> require_clean_log(request_context& ctx, system_services& with) {
  const auto until = runtime::clock::now() + cleaning_limit;
  runtime::timer pause(ctx.exchange->executor());
  for (bool first = true; runtime::clock::now() < until; first = false) {
    const bool clean = co_await with.node.clean_log();
    if (clean)
      co_return;
    if (first && ctx.head().wants_websocket) {
      inner_request same;
      same.method = "GET";
      same.target = "/api/v3/system/standby/stream";
      co_await ctx.first_loop().ask_active(ctx.head(), std::move(same));
    }
    pause.expires_after(cleaning_look);
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
  throw api_error(
      unavailable(ctx.head().method_name,
                  "The log still has files with secrets that are not sealed. The active node compacts them "
                  "when a backup is requested: try again, or connect to that node or to another member"));
}

/// Runs outside the actor: `standby` keeps sending while `api` is suspended, so permissions must still be checked.
awaitable<void> watch_stream(request_context& ctx, system_services& with, net::websocket& socket,
                             const std::atomic<bool>& ended) {
  runtime::timer look(ctx.exchange->executor());
  auto next_check = runtime::clock::now() + admission_look;
  while (!ended) {
    look.expires_after(stream_look);
    boost::system::error_code woken;
    runtime::note_wait("the end of the stream");
    co_await look.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, woken));
    const auto now = runtime::clock::now();
    const bool due = now >= next_check || ctx.first_loop().held();
    if (due)
      next_check = now + admission_look;
    co_await watch_rights(ctx, with, socket, due);
  }
}

awaitable<void> serve_log(request_context& ctx, system_services& with) {
  co_await admit_to_log(ctx, with);
  // A plain request asks for the compaction. Its sender may be a member that is still registered as a standby.
  if (ctx.who || !ctx.head().wants_websocket)
    co_await require_clean_log(ctx, with);
  refuse_plain_request(ctx);
  const auto socket = co_await ctx.exchange->upgrade();
  if (!socket)
    co_return;
  const auto& head = ctx.head();
  const auto ended = std::make_shared<std::atomic<bool>>(false);
  // Also set when nobody takes the offer, because the room is just restarting: it is dropped on any thread then.
  std::shared_ptr<void> dropped(nullptr, [ended](void*) { *ended = true; });
  msg::stream_offer offer;
  const auto& own = with.node.facts();
  offer.socket =
      net::make_stream_socket(socket, own.address + ":" + std::to_string(own.api_port) + "->" + head.peer);
  offer.principal = ctx.who ? ctx.who->name() : head.peer_node;
  offer.public_key = head.peer_key.empty() ? std::string() : net::to_base64(head.peer_key);
  offer.ended = [ended, dropped = std::move(dropped)] { *ended = true; };
  offer.reports_capacity = !head.header("x-holdfast-capacity").empty();
  if (offer.reports_capacity) {
    const msg::stream_frame invitation = msg::stream::capacity{};
    co_await offer.socket->send(invitation);
  }
  with.node.offer_stream(std::move(offer));
  const auto loop = ctx.exchange->executor();
  auto watcher = watch_stream(ctx, with, *socket, *ended);
  co_await runtime::run_on(loop, std::move(watcher));
  socket->close("the stream ended: reconnect");
}

awaitable<void> get_stream(request_context& ctx, system_services& with, log_reading& log) {
  const auto content = ctx.head().query_value("content").value_or("log");
  if (content == "log")
    co_return co_await serve_log(ctx, with);
  co_await log_in(ctx, with);
  if (content != "objects")
    throw api_error({"system",
                     "stream",
                     ctx.head().method_name,
                     {"content must be log or objects, not " + std::string(content)},
                     http_status::not_acceptable});
  refuse_plain_request(ctx);
  ctx.admission = [&ctx, &with] { return log_in(ctx, with); };
  auto own_id = with.node.ha_state()->consensus_id;
  co_await serve_object_stream(ctx, log, std::move(own_id));
}

} // namespace

void add_standby_routes(router& into, system_services& with) {
  using net::http_method;
  into.add(http_method::get, "system/standby", admit::anybody(), bind_handler(get_standby, with));
  into.add(http_method::post, "system/standby/fence", admit::anybody(), bind_handler(post_fence, with));
  into.add(http_method::post, "system/standby/contact", admit::anybody(), bind_handler(post_contact, with));
  const auto log = std::make_shared<log_reading>(
      [&with](std::uint64_t from, std::uint64_t bytes) { return with.node.entries(from, bytes); });
  into.add(route{http_method::get, "system/standby/stream", admit::anybody(),
                 raw_handler{[&with, log](request_context& ctx) { return get_stream(ctx, with, *log); }},
                 true});
}

} // namespace holdfast::api
