#include "actors/transfer/transfer_actor.hpp"

#include "actors/runtime/tasks.hpp"

#include <chrono>
#include <utility>

namespace holdfast::transfer {

namespace {

constexpr auto transfer_look_interval = std::chrono::milliseconds(500);

} // namespace

transfer_impl::transfer_impl(caf::actor_config& cfg, runtime::card_ptr card, transfer_config config)
    : task_actor(cfg, card, config.executor) {
  config.executor = tasks()->executor();
  work_ = std::make_shared<file_service>(std::move(config));
}

transfer_impl::behavior_type transfer_impl::make_behavior() {
  using namespace msg;
  send(this, caf::tick_atom::value);
  return {
      [this](changes_atom, const changes_ptr& batch) { work_->on_changes(batch); },
      [this](setup_atom, const files_setup_ptr& setup) { work_->on_setup(setup); },
      [this](frame_atom, const std::string& member, const frame_ptr& frame) {
        work_->on_frame(member, frame);
      },
      [this](caf::tick_atom) {
        work_->poke();
        delayed_send(this, transfer_look_interval, caf::tick_atom::value);
      },
      [this](receive_atom, const upload_wish_ptr& wish) { return respond(work_, work_->receive(wish)); },
      [this](upload_atom, const std::string& id) { return respond(current(), current()->state_of(id)); },
      [this](open_atom, const std::string& id) { return respond(work_, work_->open_upload(id)); },
      [this](abandon_atom, const std::string& id) { return respond(current(), current()->abandon(id)); },
      [this](open_atom, const blob& what, bool here) { return respond(work_, work_->open(what, here)); },
      [this](window_atom, const std::string& member, std::uint64_t wanted) {
        return respond(current(), current()->may_send(member, wanted));
      },
      [this](unpack_atom, const unpack_wish_ptr& wish) { return respond(current(), current()->unpack(wish)); },
      [this](drawn_atom, std::uint64_t index) { return respond(current(), current()->drawn(index)); },
      [this](handled_atom, std::uint64_t applied) { return respond(current(), current()->handled(applied)); },
      [this](status_atom) { return respond(current(), current()->status()); },
      [this](control_atom, file_operation verb, const std::string& path) {
        return respond(current(), current()->control(verb, path));
      },
      [this](holder_atom, const content_holder_ptr& holder) { work_->on_holder(holder); },
      [this](fetch_atom, const blob& what) { return respond(current(), current()->fetch(what)); },
  };
}

msg::following_files_actor start_transfer(caf::actor_system& system, runtime::card_ptr card,
                                          transfer_config config) {
  return system.spawn<transfer_impl>(std::move(card), std::move(config));
}

} // namespace holdfast::transfer
