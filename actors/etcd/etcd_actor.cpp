#include "actors/etcd/etcd_actor.hpp"

#include "actors/etcd/server.hpp"
#include "actors/etcd/transport.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/runtime/inspection/task_list.hpp"
#include "actors/runtime/task_actor.hpp"

#include <google/protobuf/stubs/logging.h>

namespace holdfast::api {

namespace {

class etcd_impl final : public runtime::task_actor<msg::etcd_actor::base> {
public:
  /// `parent` is null on the primary loop.
  etcd_impl(caf::actor_config& cfg, const runtime::card_ptr& card, std::shared_ptr<etcd::loop_set> loops,
            etcd::io_loop* loop, etcd::etcd_parts parts, caf::actor parent)
      : task_actor(cfg, card, loop->context.get_executor()), loops_(std::move(loops)), loop_(*loop),
        parts_(std::move(parts)), parent_(std::move(parent)) {}

  behavior_type make_behavior() override {
    const auto parent = std::exchange(parent_, nullptr);
    if (parent) {
      self_ = caf::actor_cast<caf::actor>(this);
      link_to(parent);
    }
    // A failure ends the actor, so that the supervisor starts one with a new state.
    server_ = std::make_shared<etcd::server>(std::move(parts_), loops_, tasks(), [self = address()] {
      if (const auto alive = caf::actor_cast<caf::actor>(self))
        caf::anon_send_exit(alive, caf::exit_reason::unhandled_exception);
    });
    server_->open(!parent);
    loop_.actor.attach(server_, tasks());
    return {[this](msg::changes_atom, const msg::changes_ptr&) { server_->note_change(); },
            [this](msg::status_atom) {
              return msg::etcd_counters{loops_->budgets.watches.bytes(), loops_->requests};
            },
            [this](msg::import_atom, const msg::etcd_request_ptr& step) {
              return respond(server_, server_->run_as_system(*step));
            }};
  }

protected:
  void describe_state(runtime::actor_state& out) const override { server_->describe_state(out); }

  void abandon() override {
    loop_.actor.detach(server_);
    server_.reset();
    self_ = nullptr;
  }

private:
  std::shared_ptr<etcd::loop_set> loops_;
  etcd::io_loop& loop_;
  etcd::etcd_parts parts_;
  caf::actor parent_; ///< until it has started
  caf::actor self_;   ///< keeps a child alive, because links and the change feed do not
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

} // namespace

etcd_listener::etcd_listener(caf::actor_system& system, runtime::directory_ptr directory,
                             boost::asio::io_context& first,
                             const std::vector<boost::asio::io_context*>& own_loops,
                             const serving::node_state& node, const std::shared_ptr<void>& life)
    : system_(system), directory_(std::move(directory)),
      loops_(std::make_shared<etcd::loop_set>(first, directory_->open("etcd", "node"))) {
  for (auto* context : own_loops)
    loops_->loops.emplace_back(*context).lane =
        std::make_unique<runtime::lane>(*context, *system.dummy_execution_unit());
  if (own_loops.empty())
    loops_->loops.emplace_back(first);
  loops_->life = life;
  loops_->follow(node);
  google::protobuf::SetLogHandler(nullptr); // it would write a line for each malformed request
}

std::shared_ptr<net::http_server> etcd_listener::make_port(std::shared_ptr<net::tls_slot> tls,
                                                           net::http_server_options options, std::string user,
                                                           std::uint16_t local_port) {
  const auto state =
      std::make_shared<const etcd::port_state>(etcd::port_state{loops_, std::move(user), local_port});
  options.make_error = etcd_http_error;
  options.http2 = [state](net::http2_connection connection) {
    return etcd::serve_http2(state, std::move(connection));
  };
  options.on_stop = [state] { state->loops->stop(); };
  return std::make_shared<net::http_server>(
      loops_->first_loop.get_executor(), std::move(tls),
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
  return [loops = loops_](std::shared_ptr<net::http_exchange> exchange) {
    return etcd::serve_forwarded(loops, std::move(exchange));
  };
}

std::vector<msg::etcd_actor>
etcd_listener::start_actors(const std::function<etcd::etcd_parts(boost::asio::io_context&)>& parts_for) {
  std::vector<msg::etcd_actor> actors;
  for (auto& loop : loops_->loops) {
    auto card = directory_->open("etcd", "node");
    caf::actor parent;
    if (!actors.empty()) {
      const auto name = "etcd:" + std::to_string(actors.size() + 1);
      directory_->drop(name); // the previous child may still be exiting
      card = directory_->open(name, "etcd");
      parent = caf::actor_cast<caf::actor>(actors.front());
    }
    card->run_in(loop.lane.get());
    card->tasks().own_loop = loop.lane ? &loop.context : nullptr;
    auto parts = parts_for(loop.context);
    parts.node.routing = std::make_shared<runtime::watched_value<msg::routing_view_ptr>>();
    parts.node.place = std::make_shared<runtime::watched_value<msg::standby_place_ptr>>();
    actors.push_back(system_.spawn<etcd_impl>(card, loops_, &loop, std::move(parts), std::move(parent)));
  }
  return actors;
}

} // namespace holdfast::api
