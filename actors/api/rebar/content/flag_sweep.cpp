#include "actors/api/rebar/maintenance.hpp"

#include "rebar/content/feature_flags.hpp"

namespace holdfast::api {

/// Runs each time this node becomes active, because a member of an earlier release may have been active
/// before.
runtime::task add_missing_flags(std::shared_ptr<active_term> term) {

  for (flag_sweep sweep; !term->ended.get() && !sweep.done();) {
    const auto read = co_await term->shared.store.read(msg::consistency::linear);
    auto next = sweep;
    auto tx = read.view ? plan_missing_flags(*read.view, next) : std::nullopt;
    if (read.view && (!tx || co_await write_as_system(term->shared, std::move(*tx)))) {
      sweep = std::move(next);
      co_await boost::asio::post(term->executor,
                                 boost::asio::use_awaitable); // lets other work on the loop run first
      continue;
    }
    co_await term->rest(std::chrono::milliseconds(100));
  }
}

} // namespace holdfast::api
