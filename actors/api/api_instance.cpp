#include "actors/api/api_instance.hpp"

#include "actors/api/access/foreign_page.hpp"
#include "actors/api/access/owner_token.hpp"
#include "actors/api/all_routes.hpp"
#include "actors/api/events/event_routes.hpp"
#include "actors/api/files/file_routes.hpp"
#include "actors/api/forward/forward_rules.hpp"
#include "actors/api/forward/inner_exchange.hpp"
#include "actors/api/keys/key_expiry.hpp"
#include "actors/api/locks/lock_waits.hpp"
#include "actors/api/objects/object_routes.hpp"
#include "actors/api/system/metrics.hpp"
#include "actors/api/system/open_routes.hpp"
#include "actors/api/system/readiness.hpp"
#include "actors/protocol/health_json.hpp"
#include "actors/api/stopping/stop_routes.hpp"
#include "actors/api/system/backup_job_routes.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/inspection/task_list.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/serving/port_metrics.hpp"
#include "objects/bootstrap.hpp"
#include "objects/keys/key_quota.hpp"
#include "objects/model/model.hpp"
#include "util/http_status.hpp"
#include "util/log_line.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

bool opens_events(const net::http_head& head) {
  return head.wants_websocket && head.path == "/api/v3/ws";
}

serving::need need_of(const net::http_head& head) {
  if (!answered_here(head))
    return serving::need::current_data;
  return reads_own_copy(head) ? serving::need::local_data : serving::need::accounts;
}

} // namespace

api_instance::own_services::own_services(api_instance& owner)
    : first_loop_services(*owner.parts_.store, *owner.parts_.files, owner.parts_.state, owner.parts_.directory,
                          owner.parts_.now),
      of(owner) {}

awaitable<msg::content_copies> api_instance::own_services::spread(msg::blob what) {
  if (!node.is_paired())
    co_return msg::content_copies::enough;
  co_return co_await of.system_.node.spread(what);
}

void api_instance::own_services::announce(std::string_view action, std::string_view user, std::string_view principal) {
  if (held()) // the subscribers' permissions may be outdated
    return;
  event e;
  e.time = now();
  e.type = "users";
  e.action = action;
  e.key = user;
  e.principal = principal;
  of.events_.publish(e);
}

api_instance::api_instance(instance_parts parts)
    : parts_(std::move(parts)), auth_(shared_, parts_.node->facts().remote_default_password),
      router_(shared_, auth_, find_object_key), system_{shared_, auth_, *parts_.node}, events_(shared_.changes) {
  parts_.forwarding.routing = parts_.state.routing;
  parts_.forwarding.writes = &shared_.writes;
  add_user_routes(router_, system_);
  add_crash_routes(router_, parts_.crashes);
  add_certificate_routes(router_, system_, parts_.certificates);
  add_status_routes(router_, system_);
  add_consensus_routes(router_, system_);
  add_stop_routes(router_, system_);
  add_verify_routes(router_, system_);
  add_trust_routes(router_, system_);
  add_standby_routes(router_, system_);
  add_backup_routes(router_, system_);
  add_backup_job_routes(router_, system_);
  add_key_routes(router_, key_expiry_);
  add_system_routes(router_, system_);
  console_.client_waits = lock_waits;
  add_console_routes(router_, console_);
  add_file_status_routes(router_, [this] { return system_.node.ha_state()->consensus_id; });
  parts_.add_routes(router_, system_);
  add_all_routes(router_, events_, parts_.ring);
  add_event_relay_route(router_, events_);
  refuse_unlisted(router_);
  auto here = [this](std::shared_ptr<net::http_exchange> exchange) {
    return router_.handle(std::move(exchange));
  };
  parts_.forwarding.cluster_token = [this] { return system_.node.ha_state()->token; };
  forwarder_ = std::make_shared<request_forwarder>(parts_.forwarding, auth_, std::move(here));
  relay_.emplace(events_, *forwarder_, shared_);
  // Events that are no changes of objects come from the active alone: a stream that stayed would miss them.
  forwarder_->on_role_changed([this](bool active) {
    constexpr std::uint16_t restarting = 1012;
    end_term();
    fast_.end_sessions();
    if (active) {
      events_.hear_own_events(true);
      const auto term = std::make_shared<active_term>(
          active_term{shared_from_this(), shared_, auth_, loop_, parts_.purge_look});
      term_ = term;
      key_expiry_ = key_expiry::start(term);
      parts_.activate(term);
    } else {
      events_.close_all(restarting, "this node is no longer active: reconnect");
    }
  });
}

api_instance::~api_instance() = default;

void api_instance::open(const boost::asio::any_io_executor& loop) {
  loop_ = loop;
  alarm_.emplace(loop);

  forwarder_->open(loop);
  reads_.open(loop, weak_from_this());
  events_.open(loop);
  if (parts_.ring)
    publish_log_lines(*parts_.ring, events_, loop);
  runtime::spawn(loop, "built-in objects and default password", keep_house());
}

awaitable<void> api_instance::handle(std::shared_ptr<net::http_exchange> exchange) {
  const auto self = shared_from_this();
  const auto& head = exchange->head();
  const auto* found = router_.find(head.method, head.path).found;
  runtime::name_task(found != nullptr ? found->name : "unknown route", head.peer);
  if (!head.wants_websocket && head.header("prefer").empty())
    runtime::expect_data();
  // Checked on the member that the browser talks to. A member that gets the request from there is asked under
  // another host name.
  if (head.peer_node.empty() && forged_by_page(head)) {
    auto refusal = to_response(
        error_body{"",
                   "",
                   "AUTH",
                   {"Cannot access " + head.target, "Cross-origin requests cannot use credentials cached by "
                                                    "the browser: use a token (Authorization: Bearer)"},
                   http_status::forbidden});
    co_await exchange->respond(std::move(refusal));
    co_return;
  }
  if (names_a_member(head)) {
    const bool answered = co_await answered_by_member(console_, *exchange);
    if (answered)
      co_return;
  }
  // A request that needs no data waits when it is authenticated, so that health checks and calls of members never do.
  const auto wanted = need_of(head);
  auto how = wanted == serving::need::accounts ? serving::decision::serve : shared_.node.decide(wanted);
  if (how == serving::decision::wait)
    how = co_await shared_.node.await_decision(wanted);
  if (auto refusal = refusal_of(how, head)) {
    auto answer = to_response(*refusal);
    co_await exchange->respond(std::move(answer));
    co_return;
  }
  if (!filled_) {
    const auto loop = exchange->executor();
    const bool may_proceed = co_await await_builtins(shared_, head, loop);
    if (!may_proceed) {
      auto refusal = unavailable(head.method_name, "This node is still starting: try again");
      refusal.not_done = true;
      auto answer = to_response(refusal);
      co_await exchange->respond(std::move(answer));
      co_return;
    }
  }
  if (opens_events(head) && head.peer_node.empty()) {
    std::shared_ptr<void> owner = self;
    const auto relayed = co_await relay_->hold(std::move(owner));
    if (relayed)
      co_return co_await forwarder_->handle_here(std::move(exchange));
  }
  const auto arrived = runtime::clock::now();
  const bool is_for_active = how == serving::decision::ask_active;
  bool read_here = false;
  if (is_for_active && found != nullptr && found->reads_store && is_immediate_read(head) && reads_.is_usable())
    read_here = co_await reads_.answer(router_, exchange);
  auto* const latencies = latencies_of(head, is_for_active && !read_here);
  if (!read_here)
    co_await forwarder_->handle(std::move(exchange));
  if (latencies != nullptr)
    latencies->add(runtime::clock::now() - arrived);
}

/// Null for a request that lasts as long as its client likes, or waits for members on purpose.
runtime::latency_buckets* api_instance::latencies_of(const net::http_head& head, bool forwarded) {
  if (!head.path.starts_with("/api/v3/") || head.path.starts_with("/api/v3/system/") ||
      head.wants_websocket || moves_content(head) || !head.header("prefer").empty())
    return nullptr;
  auto& port = serving::api_port_metrics;
  if (forwarded && !head.peer_node.empty()) // refused: its sender tries another member
    return nullptr;
  auto& times = forwarded ? port.forwarded : head.peer_node.empty() ? port.direct : port.for_member;
  return only_reads(head) ? &times.read : &times.write;
}

std::optional<error_body> api_instance::refusal_of(serving::decision how, const net::http_head& head) const {
  using serving::decision;
  const auto own = shared_.node.role();
  // A standby serves the events of its own log and asks the active node for a backup's position, but cannot name an upload.
  if (serving::follows_in_pair(own) && moves_content(head) && !only_reads(head))
    how = decision::redirect;
  else if (how == decision::redirect && (opens_events(head) || head.path == "/api/v3/system/backup/position" ||
                                         head.path == "/api/v3/system/backup/report"))
    how = decision::serve;
  if (how == decision::serve || how == decision::ask_active)
    return std::nullopt;
  if (how == decision::wait)
    return still_starting(head);
  const auto bar = shared_.gate.bar();
  const auto why = own == serving::role::removed
                       ? why_no_active(*shared_.routing())
                   : own == serving::role::forming
                       ? serving::forming_reason(*shared_.routing())
                       : std::string(to_string(bar == msg::write_bar::none ? msg::write_bar::passive : bar));
  auto refusal = unavailable(head.method_name, (how == decision::redirect ? "Not serving here: " : "Not serving: ") + why);
  refusal.not_done = true;
  refusal.cause = how == decision::redirect ? "standby" : "";
  return naming_active(shared_.node, head, std::move(refusal));
}

awaitable<msg::api_report> api_instance::report() {
  const auto self = shared_from_this();
  msg::api_report out;
  out.health = co_await health_of_api(system_);
  const auto read = co_await shared_.store.read(msg::consistency::local);
  if (read.view)
    report_key_quota(*read.view);
  if (read.view && shared_.node.store->phase() == msg::store_phase::ready)
    report_backup_jobs(*read.view, static_cast<std::uint64_t>(shared_.now().ms));
  out.reads = shared_.writes.reads();
  out.write_times = shared_.writes.times().take();
  out.connections = system_.node.http().open;
  out.resident_bytes = resident_bytes();
  co_return out;
}

void api_instance::on_changes(const msg::changes_ptr& batch) {
  // A snapshot was installed, or the log replayed: nobody tells these changes one by one.
  if (!batch || batch->empty()) {
    auth_.forget();
    look_at_password_again();
    shared_.changes.missed();
    return;
  }
  const bool password_changed = std::any_of(batch->begin(), batch->end(), [](const msg::change& change) {
    return change.prefix == passwords_prefix && change.key == default_user;
  });
  if (password_changed)
    look_at_password_again();
  shared_.deleted_files.note(*batch, shared_.now());
  events_.end_outdated(auth_.on_changes(*batch));
  shared_.changes.publish(batch);
}

void api_instance::on_notice(const msg::notice& notice) {
  event out;
  out.time = notice.time;
  out.type = notice.type;
  out.action = notice.action;
  out.key = notice.key;
  out.principal = "system";
  out.object = protocol::to_json(notice.object);
  if (notice.local)
    return events_.publish_local(out);
  events_.publish(out);
  if (notice.type == "standby" && (notice.action == "promoted" || notice.action == "diverged"))
    events_.keep(std::move(out));
}

void api_instance::end_term() {
  if (const auto term = term_.lock())
    term->ended.set(true);
}

void api_instance::close() {
  if (closed_)
    return;
  closed_ = true;
  auth_.forget();
  fast_.end_sessions();
  shared_.changes.end();
  forwarder_->close();
  if (alarm_)
    alarm_->cancel();
  end_term();
  if (parts_.ring && loop_) {
    parts_.ring->notify({});
    // Lines already on their way refer to the hub: stay until they have passed.
    boost::asio::post(loop_, [self = shared_from_this()] {});
  }
}

void api_instance::look_at_password_again() {
  ++password_changes_;
  if (alarm_)
    alarm_->cancel();
}

/// Sleeps until the span is over, the instance closes, or the default password changes.
awaitable<void> api_instance::rest(std::chrono::milliseconds span) {
  if (closed_)
    co_return;
  boost::system::error_code woken;
  alarm_->expires_after(span);
  co_await alarm_->async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, woken));
}

namespace {

/// A standby forwards no requests, so it sends this one itself, with the client's credentials. Only the status is returned.
awaitable<net::http_response> send_to_pair(member_dialler& members, const first_loop_services& shared,
                                           const net::http_head& for_whom, inner_request inner) {
  constexpr std::size_t largest_response = 4096;
  const auto loop = co_await boost::asio::this_coro::executor;
  net::http_response out;
  out.status = http_status::service_unavailable;
  const auto view = shared.routing();
  if (!view)
    co_return out;
  const auto active =
      std::ranges::find(view->known, shared.node.place->get()->active_id, &msg::routed_member::consensus_id);
  const auto url = active == view->known.end() ? std::nullopt : members.prepare(loop, *view, *active, inner.target);
  if (!url)
    co_return out;
  net::client_request request;
  request.method = inner.method;
  request.target = inner.target;
  request.body = inner.body;
  request.headers.emplace_back("content-type", "application/json");
  request.headers.emplace_back("authorization", is_relayed_backup_call(for_whom)
                                                    ? "Bearer " + shared.node.settings->get()->token
                                                    : std::string(for_whom.header("authorization")));
  const auto where = *url;
  const auto got = co_await members.client().send(where, request, std::chrono::seconds(5), largest_response);
  if (!got.failure)
    out.status = got.status;
  co_return out;
}

} // namespace

/// A request with a key is done once however often it is sent. It is sent again until its outcome is known, whoever is
/// active by then: whoever waits for it may have sent a file for an hour.
awaitable<net::http_response> api_instance::ask_active(const net::http_head& for_whom,
                                                       inner_request request) {
  using namespace std::chrono_literals;
  constexpr auto patience = 30s;
  const auto self = shared_from_this();
  // A backup from a standby needs the active node to compact its log and to store its report.
  if (serving::follows_in_pair(shared_.node.role()) &&
      (request.target == "/api/v3/system/standby/stream" || request.target == "/api/v3/system/backup/report"))
    co_return co_await send_to_pair(console_.members, shared_, for_whom, request);
  const auto end = runtime::clock::now() + patience;
  for (;;) {
    const auto exchange = std::make_shared<inner_exchange>(loop_, for_whom, request, shared_.instance);
    co_await forwarder_->ask_active(exchange);
    auto answer = exchange->take_answer();
    const bool open =
        answer.status == http_status::gateway_timeout || answer.status == http_status::service_unavailable;
    if (!open || request.idempotency_key.empty() || closed_ || runtime::clock::now() > end)
      co_return answer;
    runtime::timer pause(loop_, 100ms);
    co_await pause.async_wait(boost::asio::use_awaitable);
  }
}

/// True when the store has everything that a login needs.
awaitable<bool> api_instance::fill_store() {
  const auto read = co_await shared_.store.read(msg::consistency::linear);
  if (!read.view)
    co_return false;
  // A closure that owns something is named before it goes into an await: g++ 12 destroys such a temporary
  // twice.
  auto first_fill = [view = read.view, password = parts_.first_password] {
    return plan_bootstrap(*view, password);
  };
  auto tx = co_await auth_.run_blocking(std::move(first_fill));
  auto builtins = installed_model().plan_builtins(read.view);
  if (!tx && !builtins)
    co_return true;
  if (tx && builtins) {
    const auto append = [](auto& into, auto& from) {
      into.insert(into.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
    };
    append(tx->preconditions, builtins->preconditions);
    append(tx->mutations, builtins->mutations);
  }
  msg::transaction& next = tx ? *tx : *builtins;
  co_await write_as_system(shared_, std::move(next));
  co_return false; // The next round looks again, so that the store itself says that it is full.
}

/// --admin-password-file never changes an existing user, or every restart would undo a later change of the password.
awaitable<void> api_instance::report_unused_first_password() {
  const std::string password = parts_.first_password.value_or(std::string(default_password));
  if (password == default_password)
    co_return;
  const auto read = co_await shared_.store.read(msg::consistency::local);
  if (!read.view)
    co_return;
  auto compare = [password, hash = read_password_hash(*read.view, default_user)] {
    return password_matches(password, hash);
  };
  const bool in_use = co_await auth_.run_blocking(std::move(compare));
  if (!in_use)
    msg::log_line("admin_password_file_ignored")
        .with("reason", "--admin-password-file applies only to a node without users")
        .with("advice", "remove the option, or run as root: holdfast users password rocketskates - < FILE")
        .journal("--admin-password-file was not applied, because this node already has users. To set that "
                 "password, run as root: holdfast users password rocketskates - < FILE")
        .warn();
}

/// Checks whether the default password, which everybody knows, is still in use. Then rests until there is
/// reason to check again.
awaitable<void> api_instance::watch_password() {
  using namespace std::chrono_literals;
  const auto changes = password_changes_;
  const auto read = co_await shared_.store.read(msg::consistency::local);
  if (read.view) {
    auto look = [view = read.view] { return default_password_stands(*view); };
    system_.default_password = co_await auth_.run_blocking(std::move(look));
    if (system_.default_password)
      msg::log_line("default_password")
          .with("user", default_user)
          .with("advice", "the default password is public: change it with users password")
          .warn();
    auto try_header = [header = parts_.password_header, hash = read_password_hash(*read.view, default_user)] {
      return !header.empty() && password_matches(header, hash);
    };
    const bool header_logs_in = co_await auth_.run_blocking(std::move(try_header));
    msg::log_line("admin_password_is_comment")
        .track(header_logs_in ? "the password of rocketskates is the comment in line 1 of --admin-password-file" : "");
  }
  if (changes == password_changes_)
    co_await rest(24h);
}

awaitable<void> api_instance::keep_house() {
  using namespace std::chrono_literals;
  const auto self = shared_from_this();
  while (!closed_) {
    bool again_soon = false;
    try {
      // A node that is not active cannot write. The active one fills the store then.
      if (!filled_) {
        filled_ = co_await fill_store();
        if (filled_)
          co_await report_unused_first_password();
      }
      again_soon = !filled_;
      if (filled_)
        co_await watch_password();
    } catch (const api_error&) { // too many wait for the worker
      again_soon = true;
    }
    if (again_soon)
      co_await rest(100ms);
  }
}

void api_instance::describe_state(runtime::actor_state& out) const {
  out.add("role", "{}", serving::name_of(shared_.node.role()));
  out.add("clients", "{} connections, {} event streams, {} consoles, {} downloads", system_.node.http().open,
          events_.size(), console_.open, shared_.memory.downloads);
  out.add("buffers", "{} bytes of requests, {} of unread responses", shared_.memory.bodies.bytes(),
          shared_.memory.streamed.bytes());
}

} // namespace holdfast::api
