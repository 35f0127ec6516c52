#include "actors/standby/standby_impl.hpp"

#include <boost/asio/co_spawn.hpp>

#include <chrono>
#include <utility>

namespace holdfast::standby {

namespace {

constexpr auto standby_look_interval = std::chrono::milliseconds(500);

} // namespace

template <class Answer, class Make>
caf::typed_response_promise<Answer> standby_impl::answer(Make make) {
  auto promise = make_response_promise<caf::typed_response_promise<Answer>>();
  auto work = [to = work_, make = std::move(make)]() -> boost::asio::awaitable<Answer> {
    co_return co_await make(*to);
  };
  boost::asio::co_spawn(
      executor_, std::move(work), [promise](const std::exception_ptr& failed, Answer made) mutable {
        if (failed)
          promise.deliver(caf::make_error(caf::sec::runtime_error, runtime::describe(failed)));
        else
          promise.deliver(std::move(made));
      });
  return promise;
}

standby_impl::standby_impl(caf::actor_config& cfg, runtime::card_ptr card, standby_config config)
    : counting_actor(cfg, std::move(card)), executor_(config.executor), log_writer_(config.log_writer),
      work_(std::make_shared<standby>(std::move(config))) {}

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
      [this](call_atom, const standby_call_ptr& what) {
        return answer<cluster_answer_ptr>([what](standby& to) { return to.call(what); });
      },
      [this](stream_atom, const stream_offer_ptr& offer) { work_->on_stream(offer); },
      [this](status_atom) { return answer<standby_status_ptr>([](standby& to) { return to.status(); }); },
      [this](spread_atom, const blob& what) {
        return answer<content_copies>([what](standby& to) { return to.spread(what); });
      },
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
