// What one actor handled lately: its last messages, how many of each word, and how long they waited and took. A word is the
// atom that a message begins with. Contents are never kept, for they hold passwords and keys.
//
// The actor's own thread writes, and senders call arrived(). Any thread reads; everything is a relaxed atomic, so a reader may see a
// message that is being overwritten half old and half new. Times are nanoseconds of the steady clock.
#pragma once

#include "actors/runtime/inspection/label.hpp"
#include "actors/runtime/time_histogram.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::runtime {

struct recorded_message {
  std::uint64_t number = 0; ///< counts from 1 over all lives of the actor
  std::uint64_t word = 0;   ///< see word_text()
  label sender = nullptr;
  std::int64_t began_ns = 0;
  std::int64_t waited_ns = -1; ///< in the mailbox; negative: not sampled
  std::int64_t took_ns = 0;
  label task = nullptr;    ///< null: it is a message, not the step of a task
  label awaited = nullptr; ///< by the task before this step; null: this is its first
  std::int64_t awaited_ns = 0;
};

class message_trace;

/// The text of an atom; "answer" for a message without one.
[[nodiscard]] std::string word_text(std::uint64_t word);
/// The same without an allocation, for signal handlers. The result may point into `buffer`.
[[nodiscard]] std::string_view word_text(std::uint64_t word, std::array<char, 10>& buffer);

class message_recorder {
public:
  static constexpr std::size_t kept = 32;

  void arrived(const void* message);
  void begins(const void* message, std::uint64_t word, label sender, std::int64_t now_ns);
  /// Before handled(): takes the task, the sender and both waits from `step`.
  void describe_step(const recorded_message& step);
  /// `client` replaces the sender in traces, unless it is empty.
  void handled(std::uint64_t took_ns, std::string_view client = {});
  /// Offers `to` the messages that are kept, and each later one for as long as it exists. Any thread, as the next two.
  void subscribe(const std::shared_ptr<message_trace>& to);
  [[nodiscard]] bool traced() const { return traced_.load(std::memory_order_relaxed); }
  void offer(const recorded_message& message, std::string_view from);
  void skipped() { busy_.store(false, std::memory_order_relaxed); }
  /// The mailbox is gone, and the message that was being timed with it.
  void forget_mailbox();

  [[nodiscard]] std::int64_t began_ns() const { return present().began_ns.load(std::memory_order_relaxed); }
  /// The message that is being handled now; its number is 0 while there is none.
  [[nodiscard]] recorded_message now() const;
  [[nodiscard]] std::uint64_t count() const { return count_.load(std::memory_order_relaxed); }
  /// Those that are still kept and have a number above `after`, the oldest first.
  [[nodiscard]] std::vector<recorded_message> last(std::uint64_t after = 0) const;
  /// One of the last `kept` messages. Async-signal-safe, as are now() and count().
  [[nodiscard]] recorded_message read(std::uint64_t number) const;
  /// Word and count. An actor with more than 24 words has the rest left out.
  [[nodiscard]] std::vector<std::pair<std::uint64_t, std::uint64_t>> words() const;
  [[nodiscard]] const time_histogram& times() const { return times_; }
  /// Of the messages whose wait was sampled.
  [[nodiscard]] const time_histogram& waits() const { return waits_; }
  /// How long the last sampled message waited, or the one that is sampled has waited until `now_ns`, whichever is longer.
  [[nodiscard]] std::int64_t waits_ns(std::int64_t now_ns) const;

private:
  static constexpr std::size_t cache_line = 64; ///< bytes
  struct slot {
    std::atomic<std::uint64_t> word{0};
    std::atomic<label> sender{nullptr};
    std::atomic<std::int64_t> began_ns{0};
    std::atomic<std::int64_t> waited_ns{0};
    std::atomic<std::int64_t> took_ns{0};
    std::atomic<label> task{nullptr};
    std::atomic<label> awaited{nullptr};
    std::atomic<std::int64_t> awaited_ns{0};
  };
  struct word_count {
    std::atomic<std::uint64_t> word{0};
    std::atomic<std::uint64_t> count{0};
  };

  [[nodiscard]] const slot& present() const { return slots_[(count() + 1) % slots_.size()]; }
  void count_word(std::uint64_t word);

  std::array<slot, kept * 2> slots_; ///< more than are given out, so that the writer stays clear of readers
  std::array<word_count, 24> words_;
  time_histogram times_;
  time_histogram waits_;
  std::mutex traces_mutex_;
  std::vector<std::weak_ptr<message_trace>> traces_;
  alignas(cache_line) std::atomic<std::uint64_t> count_{0};
  std::atomic<bool> busy_{false};
  std::atomic<bool> traced_{false};
  std::int64_t last_began_ns_ = 0; ///< the actor's own thread
  std::size_t last_word_ = 0;      ///< its place in `words_`; the actor's own thread
  /// Senders of other threads read these for each message, so nothing beside them changes as often.
  alignas(cache_line) std::atomic<bool> sample_next_{true};
  std::atomic<const void*> sampled_{nullptr};
  std::atomic<std::int64_t> sampled_ns_{0};
  std::atomic<std::int64_t> waited_ns_{0};
};

} // namespace holdfast::runtime
