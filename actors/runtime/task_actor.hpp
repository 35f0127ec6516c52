// The base of actors that run coroutines (tasks.hpp). They must run on the loop that they are given.
#pragma once

#include "actors/runtime/counting_actor.hpp"
#include "actors/runtime/message_recorder.hpp"
#include "actors/runtime/tasks.hpp"

namespace holdfast::runtime {

template <class Base>
class task_actor : public counting_actor<Base> {
public:
  /// `grace`: how long running tasks may continue after the actor has exited.
  task_actor(caf::actor_config& cfg, const card_ptr& card, const boost::asio::any_io_executor& loop,
             clock::duration grace = {})
      : counting_actor<Base>(cfg, card), tasks_(std::make_shared<task_scope>(loop, card)), grace_(grace) {}

  caf::invoke_message_result consume(caf::mailbox_element& element) override {
    const auto word = static_cast<caf::atom_value>(this->word_of(element));
    // Tasks resume behind the messages that have waited. Otherwise they would act on state that those messages replace.
    if (word == wake_atom::get_value())
      caf::anon_send(caf::actor_cast<caf::actor>(this), caught_up_atom::value, this->card()->suspensions());
    if (word == caught_up_atom::get_value()) {
      this->card()->handled(0);
      this->card()->caught_up(element.content().template get_as<std::uint64_t>(1));
      tasks_->release();
      return caf::invoke_message_result::consumed;
    }
    const auto idle = [](task_scope* scope) { scope->busy = false; };
    const std::unique_ptr<task_scope, decltype(idle)> handling(tasks_.get(), idle);
    tasks_->busy = true;
    return counting_actor<Base>::consume(element);
  }

  bool cleanup(caf::error&& reason, caf::execution_unit* unit) override {
    tasks_->close(grace_);
    return counting_actor<Base>::cleanup(std::move(reason), unit);
  }

protected:
  [[nodiscard]] const std::shared_ptr<task_scope>& tasks() const { return tasks_; }

  /// Responds to the current request with the result of `work`, or with an error if it throws or is cancelled.
  /// `owner` lives until then. `work` must have taken its arguments by value.
  template <class Result>
  caf::typed_response_promise<Result> respond(std::shared_ptr<void> owner,
                                              boost::asio::awaitable<Result> work) {
    const auto& request = *this->current_mailbox_element();
    const task_origin origin{intern(word_text(this->word_of(request))), label_of(request.sender),
                             request.mid.request_id().integer_value()};
    auto promise = this->template make_response_promise<caf::typed_response_promise<Result>>();
    runtime::spawn(
        tasks_->executor(), deliver(promise, std::move(work)),
        [promise, owner = std::move(owner)](const std::exception_ptr& thrown) mutable {
          if (thrown)
            promise.deliver(caf::make_error(caf::sec::runtime_error, describe(thrown)));
        },
        origin);
    return promise;
  }

private:
  template <class Result>
  static task deliver(caf::typed_response_promise<Result> promise, boost::asio::awaitable<Result> work) {
    auto result = co_await std::move(work);
    promise.deliver(std::move(result));
  }

  const std::shared_ptr<task_scope> tasks_;
  const clock::duration grace_;
};

} // namespace holdfast::runtime
