#include "actors/api/system/deferred_switchover.hpp"

#include "actors/runtime/tasks.hpp"
#include "store/virtual_ip.hpp"
#include "util/ip_text.hpp"
#include "util/json_value.hpp"
#include "util/log_line.hpp"

namespace holdfast::api {

namespace {

template <class Answer>
runtime::task log_failed_switchover(boost::asio::awaitable<Answer> change) {
  const auto outcome = co_await std::move(change);
  if (!outcome.messages.empty())
    msg::log_line("switchover_failed")
        .with("reason", outcome.messages.front())
        .journal("A switchover was accepted, but failed: " + outcome.messages.front())
        .error();
}

template <class Answer>
void run_after_response(request_context& ctx, boost::asio::awaitable<Answer> change,
                        net::http_response& response) {
  response.headers.emplace_back("X-Holdfast-Pending", "switchover");
  // On the connection's executor: the change was accepted, so an exit of this actor must not drop it.
  runtime::spawn(ctx.exchange->executor(), "switchover", log_failed_switchover(std::move(change)));
}

} // namespace

bool arrived_at_virtual_ip(const request_context& ctx, system_services& with) {
  const auto state = with.node.ha_state();
  return !state->load_balanced &&
         std::ranges::any_of(msg::all_virt_addrs(*state), [&ctx](const std::string& address) {
           return net::same_ip(ctx.head().local_ip, net::without_prefix(address));
         });
}

void start_switchover(request_context& ctx, system_services& with, msg::hand_over_role call,
                      net::http_response& response) {
  const auto body = json::parse(response.body);
  call.to = body ? json::text(*body) : "";
  call.dry_run = false;
  // By name, so that concurrent requests move the role once.
  if (call.to != with.node.ha_state()->consensus_id)
    run_after_response(ctx, with.node.cluster(std::move(call)), response);
}

void start_demotion(request_context& ctx, system_services& with, msg::change_standby_role change,
                    net::http_response& response) {
  change.dry_run = false;
  run_after_response(ctx, with.node.standby(std::move(change)), response);
}

} // namespace holdfast::api
