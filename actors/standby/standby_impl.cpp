#include "actors/standby/standby_impl.hpp"

#include "actors/runtime/tasks.hpp"

#include <chrono>
#include <utility>

namespace holdfast::standby {

namespace {

constexpr auto standby_look_interval = std::chrono::milliseconds(500);

} // namespace

standby_impl::standby_impl(caf::actor_config& cfg, runtime::card_ptr card, standby_config config)
    : task_actor(cfg, card, config.executor), log_writer_(config.log_writer) {
  config.executor = tasks()->executor();
  work_ = std::make_shared<standby>(std::move(config));
}

standby_impl::behavior_type standby_impl::make_behavior() {
  using namespace msg;
  send(this, caf::tick_atom::value);
  return {
      [this](changes_atom, const changes_ptr& batch) { work_->on_changes(batch); },
      [this](caf::tick_atom) {
        work_->poke();
        if (work_->wants_syncs())
          send(log_writer_, synced_atom::value, caf::actor_cast<caf::actor>(this));
        delayed_send(this, standby_look_interval, caf::tick_atom::value);
      },
      [this](call_atom, const standby_call_ptr& what) { return respond(work_, work_->call(what)); },
      [this](stream_atom, const stream_offer_ptr& offer) { work_->on_stream(offer); },
      [this](status_atom) { return respond(work_, work_->status()); },
      [this](spread_atom, const blob& what) { return respond(work_, work_->spread(what)); },
      [this](synced_atom, std::uint64_t index, const log_piece_ptr& added) {
        work_->on_synced(index, added);
      },
      [this](sink_atom, const sink_news_ptr& news) { work_->on_sink(news); },
  };
}

msg::standby_actor start_standby(caf::actor_system& system, runtime::card_ptr card, standby_config config) {
  return system.spawn<standby_impl>(std::move(card), std::move(config));
}

} // namespace holdfast::standby
