// What is known of the actors of this node: one card a name, kept over restarts. The counting base writes the
// cards, the root supervisor and the API read them (architecture §9). Everything here may be called from any
// thread; counters are relaxed atomics, so a row is a snapshot good enough for people and metrics.
#pragma once

#include "actors/runtime/inspection/label.hpp"
#include "messages/actors.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::runtime {

/// `away`: the face of a member whose link is down.
enum class life_state : std::uint8_t { starting, running, suspended, restarting, failed, stopped, away };

/// How many lives an actor has had in this process.
struct life_count {
  std::uint64_t born = 0;
  std::uint64_t ended = 0;
  std::string last_end; ///< its reason; empty: it was orderly
};

[[nodiscard]] std::string_view to_string(life_state state);

class message_recorder;
class mark_ring;
class mailbox_counts;
class task_list;
struct actor_state;

/// The counters of one named actor. Times are nanoseconds of the steady clock.
class actor_card {
public:
  /// `marks`: those of the node; null: the card has a ring that nobody else reads.
  actor_card(std::string name, std::string parent, std::shared_ptr<mark_ring> marks = nullptr);
  ~actor_card();

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] const std::string& parent() const { return parent_; }
  [[nodiscard]] label name_label() const { return label_; }
  /// The lane that the actor runs in (actors/runtime/lane.hpp); null: that of the requests. A message that takes an actor of another
  /// lane more than 5 ms is logged, once a minute at most.
  [[nodiscard]] caf::execution_unit* unit() const { return unit_.load(std::memory_order_relaxed); }
  /// For the next life, and for children whose cards are opened later. The lane outlives the actors.
  void run_in(caf::execution_unit* unit) { unit_.store(unit, std::memory_order_relaxed); }

  /// A new life begins: what was queued in the last one is gone.
  void born(std::uint64_t actor_id, std::int64_t wall_ms);
  /// The actor ended. An empty reason is an orderly end.
  void died(std::string_view reason, bool killed = false);

  /// A message was put into the mailbox. `message` tells it from others and is never followed.
  void arrived(const void* message = nullptr);
  /// The actor's own thread: it begins with a message, then has handled (or dropped) it, or left it in the mailbox.
  void begins(const void* message, std::uint64_t word, label sender, std::int64_t now_ns);
  void handled(std::uint64_t busy_ns, std::string_view client = {});
  void skipped();
  /// The actor's own thread: work that did not pass through the mailbox.
  void count(std::uint64_t messages) { messages_.fetch_add(messages, std::memory_order_relaxed); }

  /// The last messages and their times (actors/runtime/message_recorder.hpp).
  [[nodiscard]] message_recorder& recorder() const { return *recorder_; }
  [[nodiscard]] mailbox_counts& queue() const { return *queue_; }
  /// First request loop only.
  [[nodiscard]] task_list& tasks() const { return *tasks_; }
  /// Counts a message in queue(), and takes it out again. `sender` is null for an anonymous one.
  void enqueued(std::uint64_t word, label sender);
  label dequeued(std::uint64_t word, label sender);

  /// The actor's own thread: says what its current step does, before a call that may block.
  void set_activity(label what) { activity_.store(what, std::memory_order_relaxed); }
  [[nodiscard]] label activity() const { return activity_.load(std::memory_order_relaxed); }
  /// The actor's own thread: replaces last_state() with what `describe` adds.
  void publish_state(const std::function<void(actor_state&)>& describe);
  /// Null until the first one. It stays when the actor exits.
  [[nodiscard]] std::shared_ptr<const actor_state> last_state() const;
  /// `request` makes the current run call publish_state().
  void on_state_request(std::function<void()> request);
  /// False if the actor is not running, or has yet to respond to an earlier request.
  bool request_state();
  [[nodiscard]] bool state_requested() const { return state_requested_; }

  /// The steps that writes took on this node (actors/runtime/mark_ring.hpp).
  [[nodiscard]] mark_ring& marks() const { return *marks_; }
  /// The actor's own thread: when it began with the present message.
  [[nodiscard]] std::int64_t began_ns() const;

  void count_restart() { restarts_.fetch_add(1, std::memory_order_relaxed); }
  void set_state(life_state state) { state_.store(state, std::memory_order_relaxed); }
  [[nodiscard]] life_state state() const { return state_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t restarts() const { return restarts_.load(std::memory_order_relaxed); }

  /// While suspended the actor leaves its messages in the mailbox (see counting_actor).
  void suspend(bool on) {
    suspensions_ += on ? 1 : 0;
    stalled_.store(false, std::memory_order_relaxed);
    suspended_.store(on, std::memory_order_relaxed);
  }
  /// Fault injection: the same, but the actor is reported as running, so that it looks stuck.
  void stall() {
    suspend(true);
    stalled_.store(true, std::memory_order_relaxed);
  }
  [[nodiscard]] bool suspended_by_operator() const {
    return suspended() && !stalled_.load(std::memory_order_relaxed);
  }
  [[nodiscard]] std::uint64_t suspensions() const { return suspensions_; }
  /// The actor has handled what arrived during its first `count` suspensions. Until then its tasks are held.
  void caught_up(std::uint64_t count) {
    if (!suspended())
      caught_up_ = count;
  }
  [[nodiscard]] bool held() const { return caught_up_ != suspensions_; }
  [[nodiscard]] bool suspended() const { return suspended_.load(std::memory_order_relaxed); }

  void set_last_error(std::string_view text, bool killed = false);
  [[nodiscard]] life_count lives() const;
  /// For row(); see msg::actor_row.
  void set_watches(std::vector<std::string> watches, std::vector<std::string> watched_by);
  [[nodiscard]] msg::actor_row row() const;

private:
  void log_slow_step(std::uint64_t busy_ns);

  const std::string name_;
  const std::string parent_;
  const std::unique_ptr<message_recorder> recorder_;
  const std::shared_ptr<mark_ring> marks_;
  const label label_;
  const std::unique_ptr<mailbox_counts> queue_;
  const std::unique_ptr<task_list> tasks_;
  std::atomic<label> activity_{nullptr};
  std::atomic<bool> state_requested_{false};
  std::atomic<caf::execution_unit*> unit_{nullptr};
  std::int64_t quiet_until_ns_ = 0; ///< about slow steps; the actor's own thread
  std::atomic<std::uint64_t> id_{0};
  std::atomic<std::uint64_t> messages_{0};
  std::atomic<std::uint64_t> earlier_messages_{0};
  std::atomic<std::uint64_t> busy_ns_{0};
  std::atomic<std::uint64_t> longest_ns_{0};
  std::atomic<std::int64_t> mailbox_{0};
  std::atomic<std::int64_t> mailbox_high_{0};
  std::atomic<std::uint64_t> restarts_{0};
  std::atomic<std::int64_t> started_ms_{0};
  std::atomic<life_state> state_{life_state::starting};
  std::atomic<bool> suspended_{false};
  std::atomic<bool> stalled_{false};
  std::atomic<std::uint64_t> suspensions_{0};
  std::atomic<std::uint64_t> caught_up_{0};
  mutable std::mutex error_mutex_;
  std::string last_error_; ///< this and what follows are guarded by error_mutex_
  bool killed_ = false;
  life_count lives_;
  std::shared_ptr<const actor_state> last_state_;
  std::function<void()> state_request_;
  std::vector<std::string> watches_;
  std::vector<std::string> watched_by_;
};
using card_ptr = std::shared_ptr<actor_card>;

class actor_directory {
public:
  actor_directory();

  /// The card of that name; made on first use. Names are unique within a node.
  [[nodiscard]] card_ptr open(std::string_view name, std::string_view parent);
  /// Null when there is none.
  [[nodiscard]] card_ptr find(std::string_view name) const;
  /// Forgets a card, for children that come and go (peers).
  void drop(std::string_view name);
  /// One row an actor, in order of names.
  [[nodiscard]] std::vector<msg::actor_row> rows() const;
  /// The cards, in order of names.
  [[nodiscard]] std::vector<card_ptr> cards() const;
  [[nodiscard]] mark_ring& marks() const { return *marks_; }

private:
  const std::shared_ptr<mark_ring> marks_;
  mutable std::mutex mutex_;
  std::map<std::string, card_ptr, std::less<>> cards_;
};
using directory_ptr = std::shared_ptr<actor_directory>;

} // namespace holdfast::runtime
