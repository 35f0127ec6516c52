#include "actors/api/api_actor.hpp"
#include <boost/asio/co_spawn.hpp>

namespace holdfast::api {

api_impl::api_impl(caf::actor_config& cfg, runtime::card_ptr card, api_config config)
    : counting_actor(cfg, std::move(card)), config_(std::move(config)) {}

api_impl::behavior_type api_impl::make_behavior() {
  instance_ = std::make_shared<api_instance>(config_.make_parts());
  // Subscribed before the first request, so that no cached right outlives a change.
  this->send(config_.replay, msg::changes_atom::value, caf::actor_cast<caf::actor>(this));
  config_.listener->set_instance(instance_);
  instance_->open(config_.listener->executor());
  return {[this](msg::notice_atom, const msg::notice_ptr& notice) { instance_->on_notice(*notice); },
          [this](msg::changes_atom, const msg::changes_ptr& batch) { instance_->on_changes(batch); },
          [this](msg::listen_atom, const std::string& ip) { config_.listener->set_virtual_ip(ip); },
          [this](msg::vacate_atom) {
            auto promise = make_response_promise<caf::typed_response_promise<bool>>();
            boost::asio::co_spawn(
                config_.listener->executor(), config_.listener->vacate(),
                [promise](const std::exception_ptr& error) mutable { promise.deliver(error == nullptr); });
            return promise;
          }};
}

void api_impl::abandon() {
  // The next life may have put its own instance there already.
  if (config_.listener->instance() == instance_)
    config_.listener->set_instance(nullptr);
  else if (instance_)
    instance_->close();
  instance_.reset();
}

api_handle start_api(caf::actor_system& system, runtime::card_ptr card, api_config config) {
  return system.spawn<api_impl>(std::move(card), std::move(config));
}

} // namespace holdfast::api
