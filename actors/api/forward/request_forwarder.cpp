#include "actors/api/forward/request_forwarder.hpp"

#include "actors/api/access/owner_token.hpp"
#include "actors/api/http/request_audit.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/inspection/waits.hpp"
#include "actors/runtime/tasks.hpp"
#include "objects/etag.hpp"
#include "util/http_status.hpp"
#include "util/log_line.hpp"

#include <charconv>

namespace holdfast::api {

using boost::asio::awaitable;
using namespace std::chrono_literals;

namespace {

constexpr auto look_again = 50ms; ///< at least that often while something is awaited
constexpr auto ask_time = 1s;     ///< for the active to vouch for a credential
constexpr auto learn_time = 1s;   ///< for a credential the active knows to arrive here
/// A member that is silent for so long is gone. The time is longer than a client may take for a part of an
/// event, because nothing more is read from the member meanwhile.
constexpr auto websocket_idle = 30s;
constexpr std::size_t small_answer = std::size_t{64} * 1024;
constexpr int most_renewals = 3; ///< of a request's patience

net::http_response no_active(const net::http_head& head, const std::string& why) {
  auto body = unavailable(head.method_name, "No active node to forward the request to: " + why);
  body.not_done = true;
  return to_response(body);
}

net::http_response outcome_lost(const net::http_head& head, const std::string& why) {
  auto body = outcome_unknown(head.method_name);
  body.messages.push_back("The active node was lost while it was handling the request: " + why);
  return to_response(body);
}

/// How long a member may keep a request on purpose: what a long poll asked for.
std::chrono::milliseconds asked_to_wait(const net::http_head& head) {
  return preferred_wait(head.header("prefer")).wait.value_or(0ms);
}

using body_source = std::function<awaitable<std::string>()>;

/// The body whose first piece was taken from `rest` already.
body_source after_first(std::string first, body_source rest) {
  return
      [first = std::optional(std::move(first)), rest = std::move(rest)]() mutable -> awaitable<std::string> {
        if (first)
          co_return *std::exchange(first, std::nullopt);
        co_return co_await rest();
      };
}

/// A forwarded request counts as its user's only once it is answered. A long poll would be a stranger's all its life.
awaitable<void> count_for_user(authenticator& auth, net::http_exchange& exchange) {
  try {
    auto who = auth.cached(exchange.head());
    if (!who)
      who = co_await auth.authenticate(exchange.head(), false);
    if (who)
      static_cast<void>(exchange.belongs_to(who->name()));
  } catch (const api_error&) { // the active member decides
  }
}

/// Thrown out of a body's source to end the call: the client is gone.
class client_left : public std::exception {
public:
  [[nodiscard]] const char* what() const noexcept override { return "the client left"; }
};

} // namespace

request_forwarder::request_forwarder(forwarder_config config, authenticator& auth, local_handler local)
    : config_(std::move(config)), auth_(auth), local_(std::move(local)) {}

request_forwarder::~request_forwarder() = default;

msg::routing_view_ptr request_forwarder::view() const {
  return config_.routing ? config_.routing->get() : nullptr;
}

void request_forwarder::open(const boost::asio::any_io_executor& loop) {
  loop_ = loop;
  if (!config_.routing)
    return;
  runtime::spawn(loop, "request_forwarder.watch_active", watch_active());
  runtime::spawn(loop, "request_forwarder.watch_role", watch_role());
}

void request_forwarder::close() {
  closed_ = true;
  for (const auto& one : flights_)
    one.cancel->cancel();
  if (config_.routing)
    config_.routing->wake();
}

/// Apart from watch_active(), which waits for a grace to pass and would miss a role that comes and goes
/// meanwhile.
awaitable<void> request_forwarder::watch_role() {
  const auto self = shared_from_this();
  const auto watched = config_.routing;
  for (bool was_active = false; !closed_;) {
    const auto seen = watched->version();
    const bool active = view() && view()->active;
    if (std::exchange(was_active, active) != active && role_changed_)
      role_changed_(active);
    co_await watched->changed(seen, clock::time_point::max());
  }
}

/// Ends calls to a member that is no longer active, because it may never answer them. A member that was still
/// heard when it was replaced has the grace to say what became of them. A member that had fallen silent has
/// none.
awaitable<void> request_forwarder::watch_active() {
  const auto self = shared_from_this();
  const auto watched = config_.routing;
  while (!closed_) {
    const auto seen = watched->version();
    const auto until = end_late_flights(clock::now());
    co_await watched->changed(seen, until);
  }
}

/// Returns when to look again.
request_forwarder::clock::time_point request_forwarder::end_late_flights(clock::time_point now) {
  auto next = clock::time_point::max();
  const auto stand = view();
  for (auto& one : flights_) {
    if (stand && one.target == stand->active_id) {
      one.late.reset();
      const bool heard = stand->leader_id == stand->active_id;
      one.silent = stand->active_silent || (one.silent && !heard);
      continue;
    }
    const auto end = one.late.emplace(one.late.value_or(now)) + config_.grace;
    if (one.silent || now >= end)
      one.cancel->cancel();
    else
      next = std::min(next, end);
  }
  return next;
}

awaitable<void> request_forwarder::handle(std::shared_ptr<net::http_exchange> exchange) {
  const auto self = shared_from_this();
  const auto now = view();
  if (!now || !now->clustered)
    co_await local_(std::move(exchange));
  else if (answered_here(exchange->head()))
    co_await answer_here(std::move(exchange), now);
  else if (!exchange->head().peer_node.empty())
    co_await answer_member(std::move(exchange), now);
  else if (names_content(exchange->head())) // passed on, it would look like this member's own word
    co_await local_(std::move(exchange));
  else
    co_await answer_somewhere(std::move(exchange));
}

awaitable<void> request_forwarder::ask_active(std::shared_ptr<net::http_exchange> exchange) {
  const auto self = shared_from_this();
  const auto now = view();
  if (!now || !now->clustered)
    co_await local_(std::move(exchange));
  else
    co_await answer_somewhere(std::move(exchange));
}

/// For a request that another member passed on. It is answered here or refused, so that no request goes in
/// circles.
awaitable<void> request_forwarder::answer_member(std::shared_ptr<net::http_exchange> exchange,
                                                 msg::routing_view_ptr view) {
  const auto& head = exchange->head();
  if (!view->members.contains(head.peer_node)) { // TLS-11
    const error_body why{
        "", "", head.method_name, {"The sender is not a member of this cluster"}, http_status::forbidden};
    auto refusal = to_response(why);
    co_await exchange->respond(std::move(refusal));
  } else if (view->active) {
    co_await local_(std::move(exchange));
  } else {
    auto refusal = no_active(head, why_no_active(*view));
    co_await exchange->respond(std::move(refusal));
  }
}

/// A credential that was just made on the active node may not have arrived here yet. This node then asks the
/// active one, and waits for the credential when that one knows it.
awaitable<void> request_forwarder::answer_here(std::shared_ptr<net::http_exchange> exchange,
                                               msg::routing_view_ptr view) {
  const auto& head = exchange->head();
  const bool judge = !view->active && head.peer_node.empty() && (only_reads(head) || moves_content(head)) &&
                     !head.header("authorization").empty() && head.path.starts_with("/api/v3/") &&
                     !auth_.cached(head);
  std::optional<net::http_response> refusal;
  const auto deadline = clock::now() + learn_time;
  for (bool vouched = false; judge;) {
    refusal.reset();
    try {
      co_await auth_.authenticate(head, false);
    } catch (const api_error& error) {
      if (error.body().code == http_status::forbidden || error.body().code == http_status::too_many_requests ||
          error.body().not_done)
        refusal = to_response(error.body());
    }
    if (!refusal || refusal->status != http_status::forbidden || clock::now() > deadline)
      break;
    // Root's CLI only tries the default password, which the active member would log as a failed login.
    if (!vouched && head.header("x-holdfast-owner-digest").empty())
      vouched = co_await vouched_for(exchange, view);
    if (!vouched)
      break;
    runtime::timer timer(exchange->executor(), look_again / 2);
    co_await timer.async_wait(boost::asio::use_awaitable);
  }
  if (refusal)
    co_await exchange->respond(std::move(*refusal));
  else
    co_await local_(std::move(exchange));
}

awaitable<bool> request_forwarder::vouched_for(std::shared_ptr<net::http_exchange> exchange,
                                               msg::routing_view_ptr view) {
  const auto& head = exchange->head();
  const auto where = prepare(*view, "/api/v3/info");
  if (!where || view->active)
    co_return false;
  net::client_request request;
  request.method = "HEAD";
  request.target = where->target;
  request.headers.emplace_back("authorization", head.header("authorization"));
  request.headers.emplace_back(client_header, head.peer);
  const auto url = *where;
  const auto answer = co_await client_->send(url, request, ask_time, small_answer);
  co_return !answer.failure && answer.status == http_status::ok;
}

awaitable<void> request_forwarder::answer_somewhere(std::shared_ptr<net::http_exchange> exchange) {
  const auto kept = std::make_shared<repeatable_exchange>(std::move(exchange));
  const auto& head = kept->head();
  if (!view()->active && asked_to_wait(head) > 0ms)
    co_await count_for_user(auth_, *kept);
  auto deadline = clock::now() + config_.patience;
  net::http_response refusal;
  // A successor can learn of its role a moment after this member does, so the first retries come quickly.
  auto pause = 1ms;
  for (int renewals = 0;;) {
    const auto seen = config_.routing->version();
    const auto now = view();
    if (now->active && now->hold.empty()) { // the hold may have begun while the request waited for an election
      const bool done = co_await tried_here(kept, deadline);
      if (done)
        co_return;
      continue;
    }
    auto last = co_await try_member(kept, now);
    if (last.what == attempt::outcome::answered)
      co_return;
    if (last.what == attempt::outcome::unknown) {
      co_await audit_lost_request(auth_, head, kept->kept());
      auto lost = outcome_lost(head, last.reason);
      co_await kept->behind().respond(std::move(lost));
      co_return;
    }
    refusal = last.refusal ? std::move(*last.refusal) : no_active(head, last.reason);
    // A member that worked on the request for a while has used up the patience, so the client gets a new one.
    if (last.waited && renewals++ < most_renewals)
      deadline = clock::now() + config_.patience;
    // A removed node hears of no successor, and a client that gave up waiting would never learn the reason.
    if (closed_ || now->removed || clock::now() >= deadline || !kept->rewindable() || kept->gone())
      break;
    const runtime::waiting_for waiting("an active member", "consensus");
    co_await config_.routing->changed(seen, std::min(deadline, clock::now() + pause));
    pause = config_.routing->version() == seen ? std::min(2 * pause, look_again) : 1ms;
    kept->rewind();
  }
  co_await kept->behind().respond(std::move(refusal));
}

awaitable<request_forwarder::attempt> request_forwarder::try_member(kept_ptr exchange,
                                                                    msg::routing_view_ptr view) {
  if (!view->hold.empty())
    co_return attempt{attempt::outcome::retry, view->hold, false};
  // A silent member may never answer. A request that is not sent has a known outcome: nothing was done.
  if (view->active_id.empty() || view->active_url.empty() || !view->credentials || view->active_silent)
    co_return attempt{attempt::outcome::retry, why_no_active(*view), false};
  if (exchange->head().wants_websocket)
    co_return co_await join_sockets(std::move(exchange), std::move(view));
  co_return co_await send_on(std::move(exchange));
}

std::shared_ptr<void> request_forwarder::take_off(std::string target,
                                                  std::shared_ptr<net::client_cancel> cancel) {
  const auto place =
      flights_.insert(flights_.end(), flight{.target = std::move(target), .cancel = std::move(cancel)});
  if (place->target != view()->active_id)
    config_.routing->wake(); // it changed since the caller looked
  return {nullptr, [self = shared_from_this(), place](void*) { self->flights_.erase(place); }};
}

/// False when nothing was done and the request can go on to the next active member.
awaitable<bool> request_forwarder::tried_here(kept_ptr exchange, clock::time_point deadline) {
  const auto watched = config_.routing;
  co_await local_(exchange);
  auto withheld = exchange->take_withheld();
  if (!withheld)
    co_return true;
  // The write was refused because this node is not active any more. The news of that comes in a moment. Until
  // then the request is tried again, because a hand-over that fails leaves this node active.
  auto now = view();
  while (now->active && !now->disk_full && !closed_ && clock::now() < deadline) {
    exchange->rewind();
    co_await watched->changed(watched->version(), std::min(deadline, clock::now() + look_again));
    now = view();
    if (!now->active)
      break;
    co_await local_(exchange);
    auto again = exchange->take_withheld();
    if (!again)
      co_return true;
    withheld = std::move(again);
  }
  exchange->rewind();
  if (!now->active && !closed_ && clock::now() < deadline)
    co_return false;
  co_await exchange->behind().respond(std::move(*withheld));
  co_return true;
}

std::optional<net::http_url> request_forwarder::prepare(const msg::routing_view& view, std::string target) {
  std::string why;
  auto url = net::parse_url(view.active_url, 443, why);
  if (!url || !view.credentials)
    return std::nullopt;
  url->node = view.active_raft;
  url->target = std::move(target);
  if (credentials_ != view.credentials) {
    auto options = options_for_members(view);
    options.websocket_idle = websocket_idle;
    options.idle_per_host = 64;
    configure_client(client_, loop_, std::move(options));
    credentials_ = view.credentials;
  }
  return url;
}

net::client_request request_forwarder::make_request(const kept_ptr& exchange, bool whole) const {
  const auto& head = exchange->head();
  net::client_request request;
  request.method = head.method_name;
  request.target = head.target;
  request.headers = forwarded_request_headers(head);
  if (config_.cluster_token && is_relayed_backup_call(head)) {
    std::erase_if(request.headers, [](const auto& header) { return header.first == "authorization"; });
    request.headers.emplace_back("authorization", "Bearer " + config_.cluster_token());
  }
  request.cancel = std::make_shared<net::client_cancel>();
  const auto watch = [exchange, cancel = request.cancel] {
    exchange->on_gone([cancel] { cancel->cancel(); });
  };
  if (whole) {
    request.body = exchange->kept();
    watch();
    return request;
  }
  request.length = head.content_length;
  request.body_source = [exchange, watch]() -> awaitable<std::string> {
    std::string piece(small_answer, '\0');
    const auto n = co_await exchange->read_some(std::as_writable_bytes(std::span(piece)));
    if (!n)
      throw client_left();
    if (*n == 0)
      watch();
    piece.resize(*n);
    co_return piece;
  };
  return request;
}

awaitable<request_forwarder::attempt> request_forwarder::send_on(kept_ptr exchange) {
  const auto arrived = clock::now();
  const auto state = co_await exchange->preload();
  if (state == repeatable_exchange::body_state::lost)
    co_return attempt{}; // the connection words what was wrong with the body, if anybody is there to hear it
  const auto view = this->view(); // the client may have taken its time
  const auto where = prepare(*view, exchange->head().target);
  if (!where || view->active || view->active_silent)
    co_return attempt{attempt::outcome::retry, why_no_active(*view), false};
  auto request = make_request(exchange, state == repeatable_exchange::body_state::whole);
  auto flying = take_off(view->active_id, request.cancel);
  const auto began = clock::now();
  unanswered_since_ = unanswered_since_.value_or(began);
  if (config_.on_unreached && !std::exchange(watches_reach_, true))
    runtime::spawn(loop_, "request_forwarder.watch_reach", watch_reach(shared_from_this()));
  const bool read = only_reads(exchange->head());
  net::client_stream_result result;
  const auto url = *where;
  const auto limit = config_.answer_time + (read ? asked_to_wait(exchange->head()) : 0ms);
  bool left = false;
  try {
    std::optional<runtime::waiting_for> waiting;
    if (limit == config_.answer_time) // a long poll is not late
      waiting.emplace("the forwarded request", "api", view->active_id, "", runtime::current_task_name());
    result = co_await client_->open(url, request, limit);
  } catch (const client_left&) {
    left = true;
  }
  if (left || exchange->gone())
    co_return attempt{};
  attempt out;
  out.waited = clock::now() - began > config_.grace;
  if (result.failure) {
    out.reason = "member " + view->active_id + ": " + result.failure.message;
    out.what = after_failure(result.failure, read) == next_step::retry ? attempt::outcome::retry
                                                                       : attempt::outcome::unknown;
    co_return out;
  }
  unanswered_since_.reset();
  flying.reset(); // a member that began to answer may finish, even when it is active no more
  std::shared_ptr<net::client_stream> stream = std::move(result.stream);
  note_forwarded(exchange->head(), stream->head(), arrived, began);
  auto passed = co_await pass_answer(exchange, stream, view->active_id);
  passed.waited = clock::now() - began > config_.grace;
  co_return passed;
}

awaitable<request_forwarder::attempt>
request_forwarder::pass_answer(kept_ptr exchange, std::shared_ptr<net::client_stream> stream,
                               std::string from_id) {
  const auto& from = stream->head();
  const bool head_request = exchange->head().method == net::http_method::head;
  net::http_response answer;
  answer.status = from.status;
  answer.content_type.clear(); // it is among the headers
  answer.headers = forwarded_response_headers(from.headers, head_request);
  answer.headers.emplace_back(answered_by_header, std::move(from_id));
  std::optional<std::uint64_t> length;
  if (const auto text = from.header("content-length"); !text.empty()) {
    std::uint64_t value = 0;
    if (std::from_chars(text.data(), text.data() + text.size(), value).ec == std::errc{})
      length = value;
  }
  if (!http_status::is_error(from.status) || from.status == http_status::not_found)
    note_user(*exchange);
  const bool refused = says_not_done(from.status, from.headers);
  const bool read = only_reads(exchange->head());
  const auto idle = config_.piece_time;
  const auto room = static_cast<std::size_t>(std::clamp<std::uint64_t>(length.value_or(small_answer), 1, small_answer));
  const auto next = [stream, idle, exchange, room]() -> awaitable<std::string> {
    std::string piece(room, '\0');
    const auto n = co_await stream->read_some(std::as_writable_bytes(std::span(piece)), idle);
    if (!n && exchange->gone())
      co_return std::string(); // nobody is left to be told
    if (!n)
      throw std::runtime_error("the active node was lost during its response");
    piece.resize(*n);
    co_return piece;
  };
  const bool bodyless =
      head_request || from.status == http_status::no_content || from.status == http_status::not_modified;
  const bool streamed = !bodyless && !refused && !(length && *length <= small_answer);
  // A short answer is sent in one piece, a long one once its first piece is here. When the member is lost
  // before that, the request can still be refused or tried elsewhere.
  bool broken = false;
  try {
    for (bool more = true; more;) {
      const std::string piece = co_await next();
      answer.body += piece;
      more = !streamed && !piece.empty();
    }
  } catch (const std::runtime_error&) {
    broken = true;
  }
  if (refused) {
    attempt out{attempt::outcome::retry, "the contacted member is not active", false};
    if (!broken)
      out.refusal = std::move(answer);
    co_return out;
  }
  if (broken)
    co_return attempt{read ? attempt::outcome::retry : attempt::outcome::unknown,
                      "the response was interrupted", false};
  if (streamed) {
    auto body = after_first(std::exchange(answer.body, {}), next);
    co_await exchange->behind().respond_stream(std::move(answer), length, std::move(body));
  } else {
    co_await exchange->behind().respond(std::move(answer));
  }
  co_return attempt{};
}

} // namespace holdfast::api
