#include "actors/api/system/metrics.hpp"
#include "actors/api/system/openapi_text.hpp"
#include "actors/api/system/readiness.hpp"
#include "actors/api/system/system_json.hpp"
#include "actors/api/system/system_services.hpp"
#include "actors/serving/file_client.hpp"
#include "util/http_status.hpp"

namespace holdfast::api {

namespace {

using boost::asio::awaitable;

/// A view of what this node has applied, or null: status calls answer either way.
awaitable<msg::view_ptr> local_view(system_services& with) {
  auto result = co_await with.shared.store.read(msg::consistency::local);
  co_return std::move(result.view);
}

awaitable<net::http_response> get_info(request_context& ctx, system_services& with) {
  const auto view = co_await local_view(with);
  co_return json_response(co_await collect_info(ctx, with, view));
}

/// Load balancers and scripts ask this.
awaitable<net::http_response> get_ready(request_context&, system_services& with) {
  const auto view = co_await local_view(with);
  const auto status = co_await with.node.status();
  const auto pair = co_await pair_status(with);
  const bool ready = is_ready(with.shared.node.status(status), status, view.get(), pair.get()) && is_replicating(*status);
  co_return json_response(ready ? R"({"ready":true})" : R"({"ready":false})",
                          ready ? http_status::ok : http_status::service_unavailable);
}

/// 200 on the active node alone (architecture §7, LoadBalanced). A node that is to be enrolled first is none:
/// a balancer would part the clients between it and the cluster. Nor is one of a synchronous pair that heard of a newer
/// epoch, or asks for it. Requirement: VIP-13.
awaitable<net::http_response> get_active(request_context&, system_services& with) {
  const auto status = co_await with.node.status();
  const bool active = with.shared.node.status(status).serves_clients();
  co_return json_response(active ? R"({"active":true})" : R"({"active":false})",
                          active ? http_status::ok : http_status::service_unavailable);
}

awaitable<net::http_response> get_metrics(request_context&, system_services& with) {
  auto text = co_await collect_metrics(with);
  auto answer = json_response(std::move(text));
  answer.content_type = metrics_content_type;
  co_return answer;
}

awaitable<net::http_response> get_openapi(request_context&) {
  static const auto text = std::make_shared<const std::string>(openapi_json());
  auto answer = json_response({});
  answer.shared = text;
  co_return answer;
}

} // namespace

awaitable<std::string> collect_info(const request_context& ctx, system_services& with, msg::view_ptr view) {
  const auto status = co_await with.node.status();
  const auto node = with.shared.node.status(status);
  const auto vip = co_await with.node.vip();
  const auto pair = co_await pair_status(with);
  const auto license = co_await with.node.license(view);
  co_return info_json(as_reached(with.node.facts(), ctx.head()), *with.node.ha_state(), node,
                      status.value_or(msg::consensus_status{}), vip, view.get(), license, pair.get());
}

awaitable<std::string> collect_metrics(system_services& with) {
  metrics_input input;
  const auto view = co_await local_view(with);
  input.view = view.get();
  input.status = co_await with.node.status();
  input.node = with.shared.node.status(input.status);
  input.actors = co_await with.node.actors();
  input.vip = co_await with.node.vip();
  if (input.status) // else the store does not answer either, which has the roots
    input.trust = co_await with.node.trust();
  input.standby = co_await with.node.standby_status();
  input.member_trust = with.node.member_trust();
  input.api_certificate_ends_s = certificate_end(with.node.certificate());
  input.files = co_await with.shared.files.status();
  const msg::health_query nothing;
  if (const auto seen = co_await with.node.health(nothing))
    input.findings = seen->standing;
  input.http = with.node.http();
  if (with.fast)
    input.fast = with.fast();
  input.auth = with.auth.stats();
  input.resident_bytes = resident_bytes();
  input.figures = with.node.figures();
  auto text = metrics_text(input);
  for (const auto& more : with.more_metrics)
    if (view)
      text += co_await more(view);
  co_return text;
}

awaitable<msg::standby_status_ptr> pair_status(system_services& with) {
  if (!with.shared.node.is_paired())
    co_return nullptr;
  co_return co_await with.node.standby_status();
}

void add_status_routes(router& into, system_services& with) {
  using net::http_method;
  into.add(http_method::get, "info", admit::every_account(), bind_handler(get_info, with));
  into.add(http_method::get, "/swagger.json", admit::every_account(), get_openapi);
  into.add(http_method::get, "/metrics", admit::every_account(), bind_handler(get_metrics, with));
  into.add(http_method::get, "/health/ready", admit::anybody(), bind_handler(get_ready, with));
  into.add(http_method::get, "/health/active", admit::anybody(), bind_handler(get_active, with));
}

} // namespace holdfast::api
