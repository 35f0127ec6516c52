#include "actors/api/fast/fast_path.hpp"

#include "actors/api/fast/fast_session.hpp"
#include "actors/api/http/agent_proxy.hpp"
#include "actors/api/http/client_address.hpp"
#include "actors/runtime/clock.hpp"
#include "util/limit_values.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace holdfast::api {

bool is_plain(const net::http_head& head) {
  static constexpr std::array<std::string_view, 10> common = {
      "host",       "authorization", "content-type",    "content-length", "accept", "accept-encoding",
      "user-agent", "connection",    "idempotency-key", "if-none-match"};
  const auto is_common = [](const auto& field) {
    return field.first == client_header || std::ranges::find(common, field.first) != common.end();
  };
  return head.query.empty() && std::ranges::all_of(head.headers, is_common) && !connected_to_agent_proxy(head);
}

fast_path::further_services::further_services(fast_path& owner, std::shared_ptr<store_client> loop_store)
    : services(*loop_store, owner.first_.shared.gate, owner.first_.shared.now), of(owner),
      owned_store(std::move(loop_store)) {}

fast_path::fast_path(system_services& first, const router& routes, read_rounds& reads, request_loops loops)
    : first_(first), routes_(routes), reads_(reads), loops_(std::move(loops)) {
  first.fast = [this] { return figures(); };
}

std::unique_ptr<net::fast_session> fast_path::offer(const net::http_head& last, bool steady,
                                                    std::shared_ptr<void> owner) {
  if (!loops_.pool || !is_plain(last))
    return nullptr;
  const bool passive = first_.shared.node.decide(serving::need::current_data) != serving::decision::serve;
  if (passive && (last.method != net::http_method::get || !is_immediate_read(last) || !reads_.is_usable()))
    return nullptr;
  const auto* found = routes_.find(last.method, last.path).found;
  const auto* admitted = found != nullptr && found->fast ? first_.auth.known(last) : nullptr;
  if (admitted == nullptr)
    return nullptr;
  const bool adds_or_deletes = last.method == net::http_method::post || last.method == net::http_method::del;
  const bool needs_routing = passive || !last.peer_node.empty(); // only the first loop can read it
  const auto loop = steady && !adds_or_deletes && !needs_routing ? loops_.pool->choose() : 0;
  return std::make_unique<session>(*this, std::move(owner), loop, passive, last.header("authorization"),
                                   *admitted);
}

services& fast_path::services_of(std::size_t loop) {
  if (loop == 0)
    return first_.shared;
  states_.resize(std::max(states_.size(), loop + 1));
  auto& own = states_[loop].further;
  if (!own)
    own = std::make_unique<further_services>(*this, loops_.store_for(loops_.pool->context(loop)));
  return *own;
}

void fast_path::contest(const msg::transaction& lost, bool costly) {
  using namespace std::chrono_literals;
  constexpr std::size_t most_contested = 256;
  // Long enough for the next attempt, whose plan may take all that a worker allows.
  const auto until =
      runtime::clock::now() + 250ms + std::chrono::milliseconds(costly ? msg::limit_of::worker_work : 0);
  const std::span relied(lost.preconditions);
  for (const auto& one : relied.first(std::min(relied.size(), most_contested)))
    contested_.contest(one.prefix, one.key, until);
  ++contests_;
}

bool fast_path::fits_further_loop(const msg::transaction& tx, const msg::object_view& before) const {
  if (tx.mutations.size() != 1)
    return tx.mutations.empty();
  const auto& put = tx.mutations.front();
  const auto replaces = [&put](const msg::precondition& one) {
    return one.expect == msg::expectation::revision && one.key == put.key && one.prefix == put.prefix;
  };
  return put.json && std::ranges::any_of(tx.preconditions, replaces) &&
         !contested_.contested(put.prefix, put.key, runtime::clock::now()) && !changes_rights(put, before);
}

fast_figures fast_path::figures() const {
  fast_figures out;
  for (const auto& one : states_)
    out.answered.push_back(one.answered);
  out.contests = contests_;
  return out;
}

} // namespace holdfast::api
