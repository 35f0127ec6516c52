#include "actors/etcd/etcd_actor.hpp"

#include "actors/etcd/server.hpp"
#include "actors/etcd/transport.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/task_actor.hpp"

#include <google/protobuf/stubs/logging.h>

namespace holdfast::api {

namespace {

class etcd_impl final : public runtime::task_actor<msg::etcd_actor::base> {
public:
  etcd_impl(caf::actor_config& cfg, const runtime::card_ptr& card, std::shared_ptr<etcd_listener> listener,
            etcd::etcd_parts parts)
      : task_actor(cfg, card, listener->executor), listener_(std::move(listener)), parts_(std::move(parts)) {}

  behavior_type make_behavior() override {
    // A failure ends the actor, so that the supervisor starts one with a new state.
    server_ =
        std::make_shared<etcd::server>(std::move(parts_), listener_->budgets, tasks(), [self = address()] {
          if (const auto alive = caf::actor_cast<caf::actor>(self))
            caf::anon_send_exit(alive, caf::exit_reason::unhandled_exception);
        });
    server_->open();
    listener_->actor.attach(server_, tasks());
    return {[this](msg::changes_atom, const msg::changes_ptr&) { server_->note_change(); },
            [this](msg::status_atom) {
              return msg::etcd_counters{listener_->budgets->watches.bytes(), listener_->requests};
            },
            [this](msg::import_atom, const msg::etcd_request_ptr& step) {
              return respond(server_, server_->run_as_system(*step));
            }};
  }

protected:
  void describe_state(runtime::actor_state& out) const override { server_->describe_state(out); }

  void abandon() override {
    listener_->actor.detach(server_);
    server_.reset();
  }

private:
  std::shared_ptr<etcd_listener> listener_;
  etcd::etcd_parts parts_;
  std::shared_ptr<etcd::server> server_;
};

net::http_response etcd_http_error(unsigned number, std::string_view message,
                                   const net::http_head* /*head*/) {
  const auto what =
      number == http_status::service_unavailable ? etcd::code::unavailable : etcd::code::invalid_argument;
  // The others arise after the call has run.
  const bool outcome_unknown =
      number == http_status::gateway_timeout || number == http_status::internal_server_error;
  net::http_response out;
  out.status = number;
  out.body = etcd::json_error(outcome_unknown ? etcd::status(etcd::errors::timed_out)
                                              : etcd::status(what, std::string(message)),
                              false);
  return out;
}

runtime::task serve_forwarded(std::shared_ptr<etcd_listener> listener,
                              std::shared_ptr<net::http_exchange> exchange) {
  const auto interrupted = [] { return etcd::forward_refusal(http_status::gateway_timeout); };
  const auto server = listener->actor.running();
  auto work = server ? listener->actor.run(server->receive_forwarded(exchange), interrupted)
                     : exchange->respond(etcd::forward_refusal(http_status::service_unavailable));
  co_await std::move(work);
}

} // namespace

etcd_listener::etcd_listener(boost::asio::any_io_executor loop)
    : executor(std::move(loop)), budgets(std::make_shared<etcd::client_budgets>()) {
  google::protobuf::SetLogHandler(nullptr); // it would write a line for each malformed request
}

std::shared_ptr<net::http_server> etcd_listener::make_port(std::shared_ptr<net::tls_slot> tls,
                                                           net::http_server_options options, std::string user,
                                                           std::uint16_t local_port) {
  const auto state = std::make_shared<etcd::port_state>();
  state->local_user = std::move(user);
  state->local_port = local_port;
  state->start = [self = shared_from_this()](const etcd::rpc_ptr& call) {
    ++self->requests;
    if (const auto server = self->actor.running())
      server->start(call);
    else
      call->finish(
          {etcd::code::unavailable,
           "the etcd actor of this member is not running: try another member, or run holdfast doctor"});
  };
  options.make_error = etcd_http_error;
  options.http2 = [state](net::http2_connection connection) {
    return etcd::make_http2_session(state, std::move(connection));
  };
  options.on_stop = [state] { state->stop(); };
  return std::make_shared<net::http_server>(
      executor, std::move(tls),
      [state](std::shared_ptr<net::http_exchange> exchange) {
        return etcd::serve_http1(state, std::move(exchange));
      },
      std::move(options));
}

std::shared_ptr<net::http_server>
etcd_listener::make_server(std::shared_ptr<net::tls_slot> tls, net::http_limits limits,
                           std::shared_ptr<const net::client_authority> client_ca) {
  net::http_server_options options;
  options.limits = limits;
  options.client_ca = std::move(client_ca);
  return make_port(std::move(tls), std::move(options), {}, 0);
}

std::shared_ptr<net::http_server> etcd_listener::make_local_server(net::http_limits limits, std::string user,
                                                                   std::uint16_t local_port) {
  net::http_server_options options;
  options.limits = limits;
  return make_port(nullptr, std::move(options), std::move(user), local_port);
}

net::http_handler etcd_listener::forward_handler() {
  return [self = shared_from_this()](std::shared_ptr<net::http_exchange> exchange) {
    return serve_forwarded(self, std::move(exchange));
  };
}

msg::etcd_actor start_etcd(caf::actor_system& system, const runtime::card_ptr& card,
                           std::shared_ptr<etcd_listener> listener, etcd::etcd_parts parts) {
  return system.spawn<etcd_impl>(card, std::move(listener), std::move(parts));
}

} // namespace holdfast::api
