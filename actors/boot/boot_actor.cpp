#include "actors/boot/boot_actor.hpp"

#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/task_actor.hpp"
#include "actors/serving/port_metrics.hpp"
#include "util/limit_values.hpp"
#include "util/log_line.hpp"

namespace holdfast::api {
namespace {

void log_index_failure(const std::exception_ptr& thrown) {
  try {
    if (thrown)
      std::rethrow_exception(thrown);
  } catch (const std::exception& error) {
    if (!runtime::is_cancellation(error))
      msg::log_line("boot_index_failed").with("reason", error.what()).error();
  }
}

class boot_impl final : public runtime::task_actor<msg::boot_actor::base> {
public:
  boot_impl(caf::actor_config& cfg, const runtime::card_ptr& card, const boost::asio::any_io_executor& loop,
            std::shared_ptr<boot_port> port, boot_parts parts)
      : task_actor(cfg, card, loop), port_(std::move(port)),
        server_(std::make_shared<boot_server>(std::move(parts))) {}

  behavior_type make_behavior() override {
    port_->attach(server_, tasks());
    // A failure ends the actor, so that the supervisor starts one with a new index.
    runtime::spawn(
        tasks()->executor(), server_->follow_store(),
        [server = server_, self = caf::actor_cast<caf::actor>(this)](const std::exception_ptr& thrown) {
          log_index_failure(thrown);
          caf::anon_send_exit(self, caf::exit_reason::unhandled_exception);
        },
        {"path index"});
    return {[this](msg::changes_atom, const msg::changes_ptr& batch) {
      if (!batch || batch->empty())
        server_->discard_index();
    }};
  }

protected:
  void describe_state(runtime::actor_state& out) const override { server_->describe_state(out); }

  void abandon() override {
    port_->detach(server_);
    if (server_)
      std::exchange(server_, nullptr)->close();
  }

private:
  std::shared_ptr<boot_port> port_;
  std::shared_ptr<boot_server> server_;
};

net::http_response boot_not_running() {
  serving::boot_port_metrics.count(http_status::service_unavailable);
  return boot_error(http_status::service_unavailable,
                    "The boot actor of this member is not running; try again, or run holdfast doctor");
}

runtime::task serve_boot_request(std::shared_ptr<boot_port> port,
                                 std::shared_ptr<net::http_exchange> exchange, bool on_api_port) {
  const auto server = port->running();
  auto work = server ? port->run(server->handle(exchange, on_api_port), boot_not_running)
                     : exchange->respond(boot_not_running());
  co_await std::move(work);
}

} // namespace

boot_listener::boot_listener(const boost::asio::any_io_executor& loop, net::http_limits limits)
    : executor(loop) {
  net::http_server_options options;
  // The clients of this port are addresses. They need no login, and each download takes two file descriptors.
  limits.places.clients = std::max(limits.places.strangers, limits.places.clients / 4);
  limits.places.guaranteed = limits.places.strangers_an_address;
  limits.idle_time = limits.short_idle_time;
  options.limits = limits;
  options.backlog =
      static_cast<int>(msg::limit_of::strangers); // a rack connects at once when its power returns
  options.make_error = [](unsigned status, std::string_view message, const net::http_head*) {
    return boot_error(status, message);
  };
  const auto handler = [current = port](std::shared_ptr<net::http_exchange> exchange) {
    return serve_boot_request(current, std::move(exchange), false);
  };
  http = std::make_shared<net::http_server>(loop, nullptr, handler, std::move(options));
}

net::http_handler boot_listener::api_port_handler() const {
  return [current = port](std::shared_ptr<net::http_exchange> exchange) {
    return serve_boot_request(current, std::move(exchange), true);
  };
}

msg::boot_actor start_boot(caf::actor_system& system, const runtime::card_ptr& card,
                           const boot_listener& listener, boot_parts parts) {
  return system.spawn<boot_impl>(card, listener.executor, listener.port, std::move(parts));
}

} // namespace holdfast::api
