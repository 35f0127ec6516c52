#include "actors/runtime/asio_scheduler.hpp"

#include <caf/actor_system.hpp>
#include <caf/atom.hpp>
#include <caf/make_actor.hpp>
#include <caf/monitorable_actor.hpp>

namespace holdfast::runtime {

namespace {

// Stands where CAF would put its printer thread.
class text_receiver final : public caf::monitorable_actor {
public:
  text_receiver(caf::actor_config& cfg, caf_text_sink sink)
      : monitorable_actor(cfg), sink_(std::move(sink)) {}

  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit*) override {
    auto content = element->move_content_to_message();
    if (content.match_elements<caf::add_atom, caf::actor_id, std::string>() && sink_)
      sink_(content.get_as<caf::actor_id>(1), content.get_as<std::string>(2));
  }

private:
  caf_text_sink sink_;
};

} // namespace

loop_config::loop_config(boost::asio::io_context& loop, boost::asio::io_context* core_loop,
                         boost::asio::io_context* links_loop, caf_text_sink text_sink)
    : io(loop), core_io(core_loop), links_io(links_loop), sink(std::move(text_sink)) {
  load<asio_scheduler>();
}

asio_scheduler::asio_scheduler(caf::actor_system& system)
    : abstract_coordinator(system), config_(dynamic_cast<const loop_config&>(system.config())), unit_(*this),
      clock_(config_.io), requests_(config_.io, unit_) {
  if (config_.core_io != nullptr)
    core_.emplace(*config_.core_io, config_.links_io != nullptr ? *config_.links_io : *config_.core_io,
                  unit_);
}

caf::actor_system::module* asio_scheduler::make(caf::actor_system& system, caf::detail::type_list<>) {
  return new asio_scheduler(system); // CAF takes ownership
}

asio_clock& asio_scheduler::clock() noexcept {
  return core_ && lane::present() != &requests_ ? core_->clock : clock_;
}

void asio_scheduler::start() {
  caf::actor_config cfg{&unit_};
  utility_actors_[printer_id] = caf::make_actor<text_receiver, caf::actor>(
      system().next_actor_id(), system().node(), &system(), cfg, config_.sink);
}

// The loops' threads are gone by now: what is still queued runs here, on the thread that destroys the system.
void asio_scheduler::stop() {
  const auto poll = [](boost::asio::io_context* loop) -> std::size_t {
    if (loop == nullptr)
      return 0;
    loop->restart();
    return loop->poll();
  };
  bind_thread();
  if (core_)
    bind_core_thread();
  while (poll(&config_.io) + poll(config_.core_io) + poll(config_.links_io) > 0) {
  }
  clock_.cancel_all();
  if (core_)
    core_->clock.cancel_all();
  utility_actors_[printer_id] = nullptr;
}

} // namespace holdfast::runtime
