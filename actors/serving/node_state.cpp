#include "actors/serving/node_state.hpp"

#include "actors/runtime/inspection/waits.hpp"
#include "store/enrolment_state.hpp"
#include "store/virtual_ip.hpp"

namespace holdfast::serving {

// The phase changes on another thread, so it is polled. The pauses grow, because all clients return at once.
boost::asio::awaitable<decision> node_state::await_decision(need wanted) const {
  using namespace std::chrono_literals;
  const auto deadline = runtime::clock::now() + 4s; // etcdctl gives up after 5 s, and should learn why
  const runtime::waiting_for waiting("the store to catch up", "replay");
  // NOLINTBEGIN(clang-analyzer-core.CallAndMessage): the analyzer does not model coroutine promises
  for (auto pause = 2ms; decide(wanted) == decision::wait && runtime::clock::now() < deadline;
       pause = std::min(2 * pause, 100ms))
    co_await runtime::sleep_for(pause);
  // NOLINTEND(clang-analyzer-core.CallAndMessage)
  co_return decide(wanted);
}

msg::node_status node_state::status(const std::optional<msg::consensus_status>& consensus) const {
  const auto state = settings->get();
  return derive_status({consensus ? &*consensus : nullptr, routing->get().get(), place->get().get(),
                        gate->bar(), store->phase(),
                        msg::awaits_enrolment(*state) || (joins_unattended && !state->consensus_enabled)});
}

api::server_facts node_state::facts_for(const net::http_head& request) const {
  auto out = server;
  const auto state = settings->get();
  out.ha_id = state->ha_id.empty() ? out.id : state->ha_id;
  out.hostname = configured_hostname(*state);
  out.reached_at = reached_address(request, server.reached_at);
  if (state->enabled)
    for (const auto& text : msg::all_virt_addrs(*state))
      out.virtual_ips.push_back(msg::virtual_ip::parse(text).cidr);
  return out;
}

std::string reached_address(const net::http_head& request, const std::string& fallback) {
  constexpr std::string_view mapped = "::ffff:"; // IPv4 on a socket that listens for both
  const auto& ip = request.local_ip;
  return ip.empty() ? fallback : ip.substr(ip.starts_with(mapped) ? mapped.size() : 0);
}

std::string configured_hostname(const msg::ha_state& state) {
  // The state file is older than this key, so the key is kept among the unknown ones, as its JSON text.
  for (const auto& [name, value] : state.unknown) {
    if (name == "ServerHostname" && value.size() > 2 && value.front() == '"' &&
        value.find('\\') == std::string::npos)
      return value.substr(1, value.size() - 2);
  }
  return {};
}

} // namespace holdfast::serving
