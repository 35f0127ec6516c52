// Passes a websocket on to the active member: two sockets, and each gets what the other one sends. Also notes
// to which user a connection through this node belongs.
#include "actors/api/forward/request_forwarder.hpp"
#include "actors/runtime/tasks.hpp"
#include "crypto/api_token.hpp"
#include "objects/access/authorization.hpp"
#include "util/http_status.hpp"

namespace holdfast::api {

using boost::asio::awaitable;
using namespace std::chrono_literals;

namespace {

constexpr auto open_time = 3s;
constexpr std::uint16_t restarting = 1012; ///< connect again (IANA registry of close codes)
constexpr std::uint16_t went_away = 1001;

using socket_ptr = std::shared_ptr<net::websocket>;

/// Copies messages until one side ends, then tells the other side why. It holds one part at a time, so that a
/// thousand streams of large events cost one part each. The rest waits on the member that made it, where all
/// streams share it.
awaitable<void> pump(socket_ptr from, socket_ptr to, std::uint16_t when_lost, std::string why_lost) {
  for (;;) {
    const auto part = co_await from->receive_part();
    if (!part)
      break;
    const bool taken = co_await to->send_part(*part);
    if (!taken) {
      from->close_with(restarting, "the peer disconnected or is too slow: reconnect");
      co_return;
    }
  }
  const auto heard = from->goodbye();
  to->close_with(close_code_to_send(heard.code, when_lost), heard.code == 0 ? why_lost : heard.reason);
}

} // namespace

void request_forwarder::note_user(net::http_exchange& exchange) {
  const auto& head = exchange.head();
  auto given = parse_authorization(head.header("authorization"));
  if (const auto token = head.query_value("token"); !given && token)
    given = parse_query_token(*token);
  if (!given)
    return;
  const auto* pair = std::get_if<basic_credential>(&*given);
  const auto user =
      pair != nullptr ? pair->user : net::claimed_user(std::get<bearer_credential>(*given).token);
  if (!user.empty())
    static_cast<void>(exchange.belongs_to(user)); // without a place it is closed after this answer
}

awaitable<socket_ptr> request_forwarder::open_on_active(std::string target) {
  const auto self = shared_from_this();
  const auto now = view();
  const auto where = closed_ || now->active_id.empty() || now->active_silent
                         ? std::nullopt
                         : prepare(*now, std::move(target));
  if (!where)
    co_return nullptr;
  const header_list none;
  const auto opened = co_await client_->connect_websocket(*where, none, open_time);
  co_return opened.socket;
}

awaitable<request_forwarder::attempt> request_forwarder::join_sockets(kept_ptr exchange,
                                                                      msg::routing_view_ptr view) {
  const auto where = prepare(*view, exchange->head().target);
  if (!where)
    co_return attempt{attempt::outcome::retry, why_no_active(*view), false};
  const auto headers = forwarded_request_headers(exchange->head());
  const auto url = *where;
  const auto opened = co_await client_->connect_websocket(url, headers, open_time);
  if (!opened.socket && (opened.status == 0 || opened.status == http_status::service_unavailable))
    co_return attempt{attempt::outcome::retry, "member " + view->active_id + ": " + opened.failure.message,
                      false};
  if (!opened.socket) {
    net::http_response declined;
    declined.status = opened.status;
    declined.body = opened.body;
    co_await exchange->behind().respond(std::move(declined));
    co_return attempt{};
  }
  note_user(*exchange);
  const auto upstream = opened.socket;
  const auto client = co_await exchange->upgrade();
  if (!client) {
    upstream->close_with(went_away, "the client disconnected");
    co_return attempt{};
  }
  // The next active member has other events. The client must connect again to get them.
  const auto cancel = std::make_shared<net::client_cancel>();
  cancel->arm([upstream, client] {
    client->close_with(restarting, "the active node changed: reconnect");
    upstream->close_with(went_away, "another member is active");
  });
  const auto flying = take_off(view->active_id, cancel);
  runtime::spawn(loop_, "forward_socket.pump", pump(client, upstream, went_away, "the client disconnected"));
  co_await pump(upstream, client, restarting, "the active node is gone: reconnect");
  co_return attempt{};
}

} // namespace holdfast::api
