#include "actors/api/http/first_loop.hpp"

#include "crypto/random.hpp"
#include "objects/proposed/proposed_writes.hpp"
#include "objects/query/value_index.hpp"

#include <algorithm>

namespace holdfast::api {

services::services(store_client& loop_store, const msg::apply_gate& pair_gate,
                   std::function<msg::log_time()> clock)
    : store(loop_store), gate(pair_gate), now(std::move(clock)),
      proposed(std::make_shared<proposed_writes>()) {}

first_loop_services::first_loop_services(store_client& loop_store, file_client& file_store,
                                         const serving::node_state& state, runtime::directory_ptr actors,
                                         std::function<msg::log_time()> clock)
    : services(loop_store, *state.gate, std::move(clock)), node(state), files(file_store),
      instance(net::random_text(16)), writes(*state.writes),
      indexes(std::make_shared<value_indexes>(msg::budgets().filter_indexes)) {
  writes.reset(std::move(actors)); // a join replaces the log, and its indexes then name other writes
}

error_body still_starting(const net::http_head& head) {
  auto refusal = unavailable(head.method_name, "Not serving: " + std::string(serving::starting_reason));
  refusal.not_done = true;
  return refusal;
}

error_body naming_active(const serving::node_state& node, const net::http_head& head, error_body refusal) {
  const auto place = node.place->get();
  if (!place || !serving::follows_in_pair(node.role()) || place->active_url.empty())
    return refusal;
  auto url = place->active_url;
  while (url.ends_with('/'))
    url.pop_back();
  refusal.messages.push_back("The active node is " + place->active_id +
                             (place->active_id.empty() ? "at " : " at ") + url);
  if (std::ranges::none_of(place->others,
                           [](const msg::pair_node& one) { return one.reachable && one.active; }))
    refusal.messages.emplace_back("This node does not reach an active node now: see holdfast status");
  refusal.location = url + head.target;
  return refusal;
}

} // namespace holdfast::api
