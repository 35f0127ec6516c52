// The base of every actor in this house: it counts messages and the time they take, keeps the actor's card up
// to date, can be suspended, and lets no exception out unnamed. Works the same for actors on the event loop
// and for detached ones.
//
//   class replay_impl : public runtime::counting_actor<msg::replay_actor::base> { ... };
//   auto handle = system.spawn<replay_impl>(card, ...);
//
// Cost: two reads of the steady clock and a few relaxed atomics a message.
#pragma once

#include "actors/runtime/actor_directory.hpp"
#include "util/wall_clock.hpp"

#include <caf/all.hpp>

#include <atomic>
#include <chrono>
#include <exception>
#include <string>
#include <utility>

namespace holdfast::runtime {

/// Sent by `resume_actor` so that a suspended actor looks at the messages it left in its mailbox.
using wake_atom = caf::atom_constant<caf::atom("wake")>;

/// Follows the messages that waited during a suspension (task_actor.hpp).
using caught_up_atom = caf::atom_constant<caf::atom("caught_up")>;
/// Asks the actor to publish its state.
using describe_atom = caf::atom_constant<caf::atom("describe")>;

/// The elements of a message that waits in a mailbox.
using message_content = caf::type_erased_tuple;

/// The name of an actor, or of the one that a relay or door stands for. Null for none.
[[nodiscard]] inline label label_of(const caf::strong_actor_ptr& actor) {
  return actor ? static_cast<const caf::monitorable_actor*>(actor->get())->name() : nullptr;
}

/// What an exception has to say.
[[nodiscard]] inline std::string describe(const std::exception_ptr& thrown) {
  try {
    std::rethrow_exception(thrown);
  } catch (const std::exception& error) {
    return error.what();
  } catch (...) {
    return "an exception without a text";
  }
}

/// Lets a suspended actor go on. Any thread.
template <class Handle>
void resume_actor(actor_card& card, const Handle& actor) {
  card.suspend(false);
  caf::anon_send(caf::actor_cast<caf::actor>(actor), wake_atom::value);
}

template <class Base>
class counting_actor : public Base {
public:
  counting_actor(caf::actor_config& cfg, card_ptr card)
      : Base(cfg), card_(std::move(card)), unit_(card_->unit()) {
    card_->born(this->id(), msg::wall_ms());
    // CAF ends an actor whose handler threw, whatever is returned here; the requester gets the text.
    this->set_exception_handler([this](caf::scheduled_actor*, std::exception_ptr& thrown) {
      const auto text = describe(thrown);
      card_->set_last_error(text);
      return caf::make_error(caf::sec::runtime_error, text);
    });
  }

  [[nodiscard]] const char* name() const override { return card_->name_label(); }

  void initialize() override {
    Base::initialize();
    card_->on_state_request([self = this->address()] {
      if (const auto alive = caf::actor_cast<caf::actor>(self))
        caf::anon_send(alive, describe_atom::value);
    });
    publish_state();
  }

  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit* unit) override {
    // CAF drops messages for an actor that has ended. The card may belong to the next life by then, which
    // would seem to have a message that it never handles.
    if (!over_.load(std::memory_order_relaxed)) {
      const auto word = word_of(*element);
      card_->arrived(is_control(word) ? nullptr : element.get());
      if (!is_control(word))
        card_->enqueued(word, label_of(element->sender));
    }
    Base::enqueue(std::move(element), own_unit(unit));
  }

  void launch(caf::execution_unit* unit, bool lazy, bool hide) override {
    Base::launch(own_unit(unit), lazy, hide);
  }

  caf::invoke_message_result consume(caf::mailbox_element& element) override {
    if (card_->suspended() && ends_suspension(element.content()))
      resume_actor(*card_, this);
    const auto word = word_of(element);
    if (word == static_cast<std::uint64_t>(wake_atom::get_value())) {
      holds_messages_ = false;
      card_->handled(0);
      return caf::invoke_message_result::consumed;
    }
    if (word == static_cast<std::uint64_t>(describe_atom::get_value())) {
      card_->handled(0);
      publish_state();
      return caf::invoke_message_result::consumed;
    }
    // CAF offers skipped messages again only after it has consumed another, which must therefore be the wake-up.
    if ((card_->suspended() || holds_messages_) && !is_system_message(element)) {
      holds_messages_ = true;
      return caf::invoke_message_result::skipped;
    }
    const auto began = std::chrono::steady_clock::now();
    card_->begins(&element, word, card_->dequeued(word, label_of(element.sender)),
                  began.time_since_epoch().count());
    const auto result = Base::consume(element);
    if (result == caf::invoke_message_result::skipped)
      card_->skipped();
    else
      card_->handled(static_cast<std::uint64_t>((std::chrono::steady_clock::now() - began).count()));
    if (began >= state_due_) { // so that an actor that gets stuck has a recent one
      state_due_ = began + std::chrono::seconds(1);
      publish_state();
    }
    return result;
  }

  bool cleanup(caf::error&& reason, caf::execution_unit* unit) override {
    const bool orderly = !reason || reason == caf::exit_reason::user_shutdown;
    const auto text = orderly ? std::string{} : this->system().render(reason);
    if (!std::exchange(abandoned_, true)) {
      abandon();
      over_.store(true, std::memory_order_relaxed);
      // Before the supervisor hears of it, who may give the card to the next life at once.
      card_->died(text, reason == caf::exit_reason::kill);
    }
    return Base::cleanup(std::move(reason), unit);
  }

protected:
  /// Called once when the actor ends, also by an exit that cannot be trapped. An actor that holds promises
  /// must answer them here and let go of them, because CAF never answers a promise that dies with its actor.
  virtual void abandon() {}
  /// Runs between messages, about once a second, so its cost must not grow with the stored data.
  virtual void describe_state(actor_state&) const {}

  /// Asked for each message during a suspension, for an actor that nobody else can resume.
  virtual bool ends_suspension(const message_content&) { return false; }

  [[nodiscard]] const card_ptr& card() const { return card_; }
  [[nodiscard]] bool has_waiting_messages() { return !this->mailbox().empty(); }
  /// For a request that has been answered. CAF keeps the requester alive until the timeout, even after it has exited.
  void cancel_timeout(caf::message_id request) { this->clock().cancel_request_timeout(this, request); }

  /// The atom that a message begins with; 0 for one without, as an answer is.
  static std::uint64_t word_of(const caf::mailbox_element& element) {
    const auto& content = element.content();
    return !content.empty() && content.template match_element<caf::atom_value>(0)
               ? static_cast<std::uint64_t>(content.template get_as<caf::atom_value>(0))
               : 0;
  }

private:
  void publish_state() {
    if (!abandoned_)
      card_->publish_state([this](actor_state& out) { describe_state(out); });
  }

  /// Messages of the runtime, which no handler sees.
  static bool is_control(std::uint64_t word) {
    const auto type = static_cast<caf::atom_value>(word);
    return type == wake_atom::get_value() || type == describe_atom::get_value() || type == caught_up_atom::get_value();
  }

  /// CAF would run the actor wherever its sender runs.
  [[nodiscard]] caf::execution_unit* own_unit(caf::execution_unit* of_sender) const {
    return unit_ != nullptr ? unit_ : of_sender;
  }

  // A suspended actor still hears that it should end, or that what it watches ended.
  static bool is_system_message(const caf::mailbox_element& element) {
    const auto& content = element.content();
    return content.template match_elements<caf::exit_msg>() ||
           content.template match_elements<caf::down_msg>();
  }

  card_ptr card_;
  caf::execution_unit* const unit_; ///< its lane; null: that of the requests
  std::chrono::steady_clock::time_point state_due_{};
  bool abandoned_ = false;
  bool holds_messages_ = false; ///< from the first message of a suspension until wake_atom
  std::atomic<bool> over_ = false; ///< the actor has ended; senders read it on any thread
};

} // namespace holdfast::runtime
