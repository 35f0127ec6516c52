// What the handlers of a request loop share. Every loop has its own, which outlives its requests.
#pragma once

#include "actors/api/http/costly_kinds.hpp"
#include "actors/runtime/shared/apply_gate.hpp"
#include "actors/serving/metered_work.hpp"
#include "actors/serving/store_client.hpp"

#include <functional>

namespace holdfast::api {

class first_loop_services;
class proposed_writes;

/// Ends a request on the fast path that has changed nothing and needs the first loop; it is then done again there.
class needs_first_loop : public std::exception {};

class services {
public:
  services(store_client& loop_store, const msg::apply_gate& pair_gate, std::function<msg::log_time()> clock);
  services(const services&) = delete;
  virtual ~services() = default;

  /// Throws needs_first_loop on any other loop.
  [[nodiscard]] virtual first_loop_services& first_loop() = 0;
  /// Whether this loop may propose a transaction that was planned over `view`. It is `dependent` if it must see
  /// the plans of other loops.
  [[nodiscard]] virtual bool may_propose(const msg::transaction& tx, const msg::object_view& view,
                                         bool dependent) const = 0;
  /// A write has had several conflicts, so the writers of its objects should share one loop.
  virtual void note_contention(const msg::transaction& tx, bool costly_plan) = 0;

  store_client& store;
  const msg::apply_gate& gate;
  const std::function<msg::log_time()> now;  ///< wall clock
  std::shared_ptr<proposed_writes> proposed; ///< this loop's pending writes, over which plans are made
  std::chrono::microseconds work_budget = serving::loop_budget();
  costly_kinds costly; ///< requests that have recently exceeded the budget
};

} // namespace holdfast::api
