#include "actors/api/rebar/boot/boot_actor.hpp"

#include "actors/runtime/task_actor.hpp"
#include "messages/actors.hpp"
#include "util/limit_values.hpp"
#include "util/log_line.hpp"

namespace holdfast::api {
namespace {

using boot_handle = caf::typed_actor<caf::reacts_to<msg::changes_atom, msg::changes_ptr>>;
using boot_life_ptr = std::shared_ptr<boot_listener::current_life>;

void log_index_failure(const std::exception_ptr& thrown) {
  try {
    if (thrown)
      std::rethrow_exception(thrown);
  } catch (const std::exception& error) {
    if (!runtime::is_cancellation(error))
      msg::log_line("boot_index_failed").with("reason", error.what()).error();
  }
}

class boot_impl final : public runtime::task_actor<boot_handle::base> {
public:
  boot_impl(caf::actor_config& cfg, const runtime::card_ptr& card, const boost::asio::any_io_executor& loop,
            boot_life_ptr life, boot_parts parts)
      : task_actor(cfg, card, loop), life_(std::move(life)),
        server_(std::make_shared<boot_server>(std::move(parts))) {}

  behavior_type make_behavior() override {
    *life_ = {server_, tasks()};
    // A failure ends the actor, so that the supervisor starts one with a new index.
    runtime::spawn(
        tasks()->executor(), server_->follow_store(),
        [server = server_, self = caf::actor_cast<caf::actor>(this)](const std::exception_ptr& thrown) {
          log_index_failure(thrown);
          caf::anon_send_exit(self, caf::exit_reason::unhandled_exception);
        });
    return {[this](msg::changes_atom, const msg::changes_ptr& batch) {
      if (!batch || batch->empty())
        server_->discard_index();
    }};
  }

protected:
  void abandon() override {
    if (life_->server == server_)
      *life_ = {};
    if (server_)
      std::exchange(server_, nullptr)->close();
  }

private:
  boot_life_ptr life_;
  std::shared_ptr<boot_server> server_;
};

/// `life` is a copy, which keeps the server until the request has ended.
runtime::task serve_boot_request(boot_listener::current_life life,
                                 std::shared_ptr<net::http_exchange> exchange, bool on_api_port) {
  auto refusal =
      boot_error(http_status::service_unavailable,
                 "The boot actor of this member is not running; try again, or run holdfast doctor");
  if (!life.server || life.tasks->held())
    co_return co_await exchange->respond(std::move(refusal));
  try {
    const auto executor = life.tasks->executor();
    auto work = life.server->handle(exchange, on_api_port);
    co_await runtime::run_on(executor, std::move(work));
  } catch (const std::exception& error) {
    if (!runtime::is_cancellation(error))
      throw;
    throw net::request_cancelled{std::move(refusal)};
  }
}

} // namespace

boot_listener::boot_listener(const boost::asio::any_io_executor& loop, net::http_limits limits)
    : executor(loop) {
  net::http_server_options options;
  options.limits = limits;
  options.backlog =
      static_cast<int>(msg::limit_of::strangers); // a rack connects at once when its power returns
  options.make_error = [](unsigned status, std::string_view message, const net::http_head*) {
    return boot_error(status, message);
  };
  const auto handler = [current = life](std::shared_ptr<net::http_exchange> exchange) {
    return serve_boot_request(*current, std::move(exchange), false);
  };
  http = std::make_shared<net::http_server>(loop, nullptr, handler, std::move(options));
}

net::http_handler boot_listener::api_port_handler() const {
  return [current = life](std::shared_ptr<net::http_exchange> exchange) {
    return serve_boot_request(*current, std::move(exchange), true);
  };
}

caf::actor start_boot(caf::actor_system& system, const runtime::card_ptr& card, const boot_listener& listener,
                      boot_parts parts) {
  return caf::actor_cast<caf::actor>(
      system.spawn<boot_impl>(card, listener.executor, listener.life, std::move(parts)));
}

} // namespace holdfast::api
