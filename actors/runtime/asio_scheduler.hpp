// The CAF scheduler module of this daemon: every event-based actor runs in one of three lanes (actors/runtime/lane.hpp, architecture §2).
//
//   requests   on the loop that serves clients; every actor whose card names no other
//   core       at home on the core's loop, and run on the spot by whoever brings a single job
//   links      actors that own sockets: on a loop of their own, or on the core's
//
// Without a loop for the core there is the first lane alone.
//
// Rules that come with it:
//  - an actor may not block: it would hold up every timer and every connection of its loop;
//  - actors of different lanes share nothing that changes;
//  - the actor system must not be destroyed on a loop's thread.
#pragma once

#include "actors/runtime/asio_clock.hpp"
#include "actors/runtime/lane.hpp"

#include <boost/asio/io_context.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/execution_unit.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

#include <functional>
#include <optional>

namespace holdfast::runtime {

/// Takes the lines CAF itself writes: unexpected messages and exceptions nobody handled. Any thread.
using caf_text_sink = std::function<void(caf::actor_id who, const std::string& text)>;

/// The configuration the scheduler finds its event loops in. Never parse files or arguments into it: CAF would
/// read ./caf-application.ini.
struct loop_config : caf::actor_system_config {
  loop_config(boost::asio::io_context& loop, boost::asio::io_context* core_loop,
              boost::asio::io_context* links_loop, caf_text_sink text_sink);
  boost::asio::io_context& io;
  boost::asio::io_context* core_io;  ///< may be null
  boost::asio::io_context* links_io; ///< null: the core's
  caf_text_sink sink;
};

class asio_scheduler final : public caf::scheduler::abstract_coordinator {
public:
  explicit asio_scheduler(caf::actor_system& system);

  /// CAF's module factory; see loop_config.
  static caf::actor_system::module* make(caf::actor_system& system, caf::detail::type_list<>);

  /// Call on the thread that runs that loop, before it runs it.
  void bind_thread() { clock_.bind_thread(); }
  void bind_core_thread() { core_->clock.bind_thread(); }

  /// Null without a loop for the core.
  [[nodiscard]] lane* core_lane() { return core_ ? &core_->state : nullptr; }
  [[nodiscard]] lane* links_lane() { return core_ ? &core_->links : nullptr; }

  /// The actors of the lane `requests` have a clock of their own, so no timer of the others waits for a request.
  asio_clock& clock() noexcept override;
  void enqueue(caf::resumable* job) override { requests_.exec_later(job); }

protected:
  void start() override;
  void stop() override;

private:
  /// Schedules in the lane `requests`, whichever lane the sender has.
  struct default_unit final : caf::execution_unit {
    explicit default_unit(asio_scheduler& owner) : execution_unit(&owner.system()), scheduler(owner) {}
    void exec_later(caf::resumable* job) override { scheduler.enqueue(job); }
    asio_scheduler& scheduler;
  };
  struct core_parts {
    core_parts(boost::asio::io_context& loop, boost::asio::io_context& of_links, caf::execution_unit& context)
        : clock(loop), state(loop, context), links(of_links, context) {}
    asio_clock clock;
    lane state;
    lane links;
  };

  const loop_config& config_;
  default_unit unit_;
  asio_clock clock_;
  lane requests_;
  std::optional<core_parts> core_;
};

} // namespace holdfast::runtime
