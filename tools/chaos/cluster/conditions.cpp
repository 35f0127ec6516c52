#include "tools/chaos/cluster/conditions.hpp"

#include "tools/chaos/cluster/json_edit.hpp"

namespace holdfast::chaos {

using namespace std::chrono_literals;

bool any_is_down(cluster& on) {
  const auto all = on.enrolled();
  return std::any_of(all.begin(), all.end(), [](auto* one) { return !one->process.running(); });
}

asio::awaitable<bool> all_serve(cluster& on) {
  for (auto* one : on.enrolled()) {
    const auto got = co_await on.ask(*one, "GET", "/health/ready", "", on.poll_limit(1s));
    if (!got.ok())
      co_return false;
  }
  co_return true;
}

asio::awaitable<bool> all_have_snapshots(cluster& on) {
  constexpr std::uint64_t empty = 200; // bytes; the base a member starts with is shorter
  for (auto* one : on.enrolled()) {
    const auto got = co_await on.ask(*one, "GET", "/api/v3/system/consensus/verify", "", on.poll_limit(1s));
    if (std::stoull("0" + member_of(got.body, "BaseBytes").value_or("")) <= empty)
      co_return false;
  }
  co_return true;
}

asio::awaitable<bool> address_answers(cluster& on) {
  api_call what;
  what.target = "/health/active";
  what.time = on.poll_limit(500ms);
  const auto got = co_await on.client().call(on.virtual_place(), std::move(what));
  co_return got.ok();
}

} // namespace holdfast::chaos
