#include "actors/api/api_listener.hpp"

#include "actors/api/forward/agent_exchange.hpp"
#include "actors/api/forward/forward_rules.hpp"
#include "actors/api/http/agent_proxy.hpp"
#include "actors/api/web/page.hpp"
#include "actors/api/web/portal.hpp"
#include "actors/serving/amended_exchange.hpp"
#include "actors/serving/port_metrics.hpp"

namespace holdfast::api {

namespace {

/// These run outside the actor, so that an operator can see, resume and restart it.
bool controls_actors(const net::http_head& head) {
  return head.path.starts_with("/api/v3/system/actors") || head.path == "/api/v3/system/console";
}

/// What the CLI and the web UI request before they can control an actor.
bool opens_session(const net::http_head& head) {
  return head.method == net::http_method::get &&
         (head.path == "/api/v3/system/consensus/peers" ||
          (head.path.starts_with("/api/v3/users/") && head.path.ends_with("/token")));
}

/// The errors of probes and of system/ report the state of the cluster. A member counts what it forwards itself.
bool is_counted(const net::http_head& head) {
  return head.peer_node.empty() && head.path.starts_with("/api/v3/") && !head.path.starts_with("/api/v3/system/");
}

net::http_response count_response(const net::http_head&, net::http_response response, bool) {
  // The 503 with which a standby names the active node is no fault of the server.
  const bool misdirected = response.status == http_status::service_unavailable &&
                           std::ranges::any_of(response.headers, [](const auto& one) { return one.first == "Location"; });
  serving::api_port_metrics.count(misdirected ? http_status::bad_request : response.status);
  return response;
}

net::http_response interrupted_response(const net::http_head& head) {
  auto response = to_response(only_reads(head) ? unavailable(head.method_name, "The API is restarting; try again")
                                               : outcome_unknown(head.method_name));
  if (is_counted(head))
    serving::api_port_metrics.count(response.status);
  return connected_to_agent_proxy(head) ? retried_by_agent(head, std::move(response)) : response;
}

/// The caller keeps `instance` and `exchange`.
runtime::task serve_as_actor(const api_port& port, api_instance& instance,
                             const std::shared_ptr<net::http_exchange>& exchange) {
  const auto& head = exchange->head();
  const bool held = instance.shared().held();
  if (held && !controls_actors(head) && !opens_session(head)) {
    auto error =
        unavailable(head.method_name,
                    "The api actor is suspended: try another member, or run holdfast actors resume api");
    error.not_done = true;
    error.cause = "suspended";
    return exchange->respond(to_response(error));
  }
  // A join restarts the actor, and its client must still get the response.
  if (held || controls_actors(head) || head.path.starts_with("/api/v3/system/consensus/enroll"))
    return instance.handle(exchange);
  return port.run(instance.handle(exchange), [&head] { return interrupted_response(head); });
}

/// True in a cluster or pair, and while there is no instance to ask.
bool can_fail_over(api_instance* instance) {
  return instance == nullptr || instance->shared().node.role() != serving::role::standalone;
}

net::http_handler make_handler(std::shared_ptr<api_port> slot,
                               std::shared_ptr<listener_extensions> extensions, browser_options browsers) {
  return [slot = std::move(slot), extensions = std::move(extensions), browsers = std::move(browsers)](
             std::shared_ptr<net::http_exchange> exchange) -> boost::asio::awaitable<void> {
    if (const auto other = extensions->paths.find(exchange->head().path); other != extensions->paths.end())
      co_return co_await other->second(std::move(exchange));
    for (const auto& [folder, handler] : extensions->folders)
      if (exchange->head().path.starts_with(folder) && only_reads(exchange->head()))
        co_return co_await handler(std::move(exchange));
    if (is_counted(exchange->head()))
      exchange = with_amended_responses(std::move(exchange), count_response);
    if (connected_to_agent_proxy(exchange->head()))
      exchange = adapted_to_agent(std::move(exchange), can_fail_over(slot->current().get()));
    auto own = browsers.page ? page_answer(exchange->head()) : std::nullopt;
    if (!own && comes_from_portal(exchange->head(), browsers.portal)) {
      own = preflight_answer(exchange->head());
      exchange = readable_by_portal(std::move(exchange));
    }
    if (own) {
      co_await exchange->respond(std::move(*own));
      co_return;
    }
    // Copied: the slot may be emptied while this request is on its way.
    const auto instance = slot->current();
    if (instance) {
      co_await serve_as_actor(*slot, *instance, exchange);
      co_return;
    }
    auto refusal = to_response(unavailable(exchange->head().method_name, "The API is restarting; try again"));
    co_await exchange->respond(std::move(refusal));
  };
}

net::http_server_options completed(net::http_server_options options,
                                   std::shared_ptr<api_port> slot) {
  options.fast_path = [slot = std::move(slot)](const net::http_head& last, bool steady) {
    const auto instance = slot->current();
    return instance ? instance->offer_fast_path(last, steady) : nullptr;
  };
  options.make_error = server_error;
  return options;
}

} // namespace

net::http_response server_error(unsigned status, std::string_view message, const net::http_head* head) {
  error_body error;
  error.type = head == nullptr ? std::string() : head->method_name;
  error.messages = {std::string(message)};
  error.code = status;
  return to_response(error);
}

api_listener::api_listener(boost::asio::any_io_executor executor, std::shared_ptr<net::tls_slot> tls,
                           net::http_server_options options, browser_options browsers)
    : executor_(executor), tls_(tls),
      server_(std::make_shared<net::http_server>(std::move(executor), std::move(tls),
                                                 make_handler(port_, extensions_, std::move(browsers)),
                                                 completed(std::move(options), port_))) {}

} // namespace holdfast::api
