#include "actors/api/api_actor.hpp"

#include "actors/runtime/tasks.hpp"
#include "util/base64.hpp"

namespace holdfast::api {

namespace {

/// Lets writes in progress report their outcome, and streams send their close frame.
constexpr auto request_grace = std::chrono::seconds(1);

boost::asio::awaitable<msg::login_result> check_login(api_auth& auth, msg::login_request_ptr login) {
  net::http_head head;
  head.peer = login->peer;
  head.headers.emplace_back("authorization", "Basic " + net::to_base64(login->user + ':' + login->password));
  msg::login_result out{msg::outcome::done};
  try {
    co_await auth.authenticate(head, false);
  } catch (const api_error& refusal) {
    const auto& error = refusal.body();
    out.status = error.code == http_status::too_many_requests     ? msg::outcome::throttled
                 : error.code == http_status::service_unavailable ? msg::outcome::unavailable
                                                                  : msg::outcome::unauthenticated;
    if (out.status != msg::outcome::unauthenticated || auth.refuses_default_password(head, {login->user, login->password}))
      out.advice = error.messages.back();
  }
  co_return out;
}

} // namespace

api_impl::api_impl(caf::actor_config& cfg, runtime::card_ptr card, api_config config)
    : task_actor(cfg, card, config.listener->executor(), request_grace), config_(std::move(config)) {}

api_impl::behavior_type api_impl::make_behavior() {
  auto parts = config_.make_parts();
  parts.tasks = tasks();
  parts.send_marker = [self = address()] { // weak: requests may outlive this actor
    if (const auto alive = caf::actor_cast<caf::actor>(self))
      caf::anon_send(alive, marker_atom::value);
  };
  if (config_.listener->certificates())
    parts.certificates = config_.listener->certificates();
  instance_ = std::make_shared<api_instance>(std::move(parts));
  // Subscribed before the first request, so that no cached right outlives a change.
  this->send(config_.replay, msg::changes_atom::value, caf::actor_cast<caf::actor>(this));
  if (const auto previous = config_.listener->port().current())
    previous->close();
  config_.listener->port().attach(instance_, tasks());
  instance_->open(tasks()->executor());
  return {[this](msg::notice_atom, const msg::notice_ptr& notice) { instance_->on_notice(*notice); },
          [this](msg::changes_atom, const msg::changes_ptr& batch) { instance_->on_changes(batch); },
          [this](marker_atom) { instance_->on_marker(); },
          [this](msg::login_atom, const msg::login_request_ptr& login) {
            return respond(instance_, check_login(instance_->auth(), login));
          },
          [this](msg::health_atom) { return respond(instance_, instance_->report()); }};
}

void api_impl::abandon() {
  config_.listener->port().detach(instance_);
  if (instance_)
    instance_->close();
  instance_.reset();
}

api_handle start_api(caf::actor_system& system, runtime::card_ptr card, api_config config) {
  return system.spawn<api_impl>(std::move(card), std::move(config));
}

} // namespace holdfast::api
