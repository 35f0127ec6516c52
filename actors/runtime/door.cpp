#include "actors/runtime/door.hpp"

#include "actors/runtime/counting_actor.hpp"

#include <boost/asio/post.hpp>
#include <caf/actor_system.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/make_actor.hpp>
#include <caf/monitorable_actor.hpp>

#include <utility>
#include <vector>

namespace holdfast::runtime {

namespace {

class door_actor final : public caf::monitorable_actor {
public:
  door_actor(caf::actor_config& cfg, boost::asio::io_context& loop, lane& core, caf::strong_actor_ptr target)
      : monitorable_actor(cfg), loop_(loop), core_(core), target_(std::move(target)) {}

  [[nodiscard]] const char* name() const override { return label_of(target_); }

  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit*) override {
    if (gathered_.empty())
      boost::asio::post(loop_, [this, keep = caf::strong_actor_ptr{ctrl()}] { hand_over(); });
    gathered_.push_back(std::move(element));
  }

private:
  void hand_over() {
    const lane::visit visit(&core_, gathered_.size() == 1);
    for (auto& element : gathered_)
      target_->enqueue(std::move(element), nullptr);
    gathered_.clear();
  }

  boost::asio::io_context& loop_;
  lane& core_;
  caf::strong_actor_ptr target_;
  std::vector<caf::mailbox_element_ptr> gathered_;
};

} // namespace

caf::strong_actor_ptr make_door_actor(boost::asio::io_context& loop, lane& core,
                                      caf::strong_actor_ptr target) {
  auto& system = core.system();
  caf::actor_config cfg{system.dummy_execution_unit()};
  return caf::make_actor<door_actor, caf::strong_actor_ptr>(system.next_actor_id(), system.node(), &system,
                                                            cfg, loop, core, std::move(target));
}

} // namespace holdfast::runtime
