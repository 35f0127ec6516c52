#include "actors/runtime/message_recorder.hpp"

#include "actors/runtime/inspection/message_trace.hpp"
#include "actors/runtime/recording.hpp"

#include <caf/detail/atom_val.hpp>

#include <algorithm>
#include <chrono>

namespace holdfast::runtime {

namespace {

constexpr auto relaxed = std::memory_order_relaxed;
/// The wait of a message costs a read of the clock. A busy actor pays it for one message in so many, a quiet one for each.
constexpr std::uint64_t sampled_one_in = 64;
constexpr std::int64_t quiet_after_ns = 2'000'000;

} // namespace

// An atom is the marker 0xF followed by six bits per character.
std::string_view word_text(std::uint64_t word, std::array<char, 10>& buffer) {
  std::size_t size = 0;
  bool after_marker = false;
  for (int shift = 60; shift >= 0; shift -= 6) {
    const auto code = (word >> shift) & 0x3FU;
    if (after_marker)
      buffer[size++] = caf::detail::decoding_table[code];
    after_marker = after_marker || code == 0xF;
  }
  return word == 0 ? "answer" : std::string_view(buffer.data(), size);
}

std::string word_text(std::uint64_t word) {
  std::array<char, 10> buffer{};
  return std::string(word_text(word, buffer));
}

void message_recorder::arrived(const void* message) {
  if (message == nullptr || !sample_next_.load(relaxed) || !sample_next_.exchange(false, relaxed))
    return;
  sampled_ns_.store(std::chrono::steady_clock::now().time_since_epoch().count(), relaxed);
  sampled_.store(message, relaxed);
}

void message_recorder::begins(const void* message, std::uint64_t word, label sender, std::int64_t now_ns) {
  const auto number = count() + 1;
  std::int64_t waited = -1;
  const auto* sampled = sampled_.load(relaxed);
  if (sampled == message) {
    waited = now_ns - sampled_ns_.load(relaxed);
    waited_ns_.store(waited, relaxed);
    sampled_.store(sampled = nullptr, relaxed);
  }
  if (!recording())
    return;
  const auto before = std::exchange(last_began_ns_, now_ns);
  if (sampled == nullptr && (number % sampled_one_in == 0 || traced() || now_ns - before > quiet_after_ns))
    sample_next_.store(true, relaxed);
  auto& into = slots_[number % slots_.size()];
  into.word.store(word, relaxed);
  into.sender.store(sender, relaxed);
  into.began_ns.store(now_ns, relaxed);
  into.waited_ns.store(waited, relaxed);
  into.task.store(nullptr, relaxed);
  into.awaited.store(nullptr, relaxed);
  busy_.store(true, relaxed);
}

void message_recorder::describe_step(const recorded_message& step) {
  auto& into = slots_[(count() + 1) % slots_.size()];
  into.sender.store(step.sender, relaxed);
  into.waited_ns.store(step.waited_ns, relaxed);
  into.task.store(step.task, relaxed);
  into.awaited.store(step.awaited, relaxed);
  into.awaited_ns.store(step.awaited_ns, relaxed);
}

void message_recorder::subscribe(const std::shared_ptr<message_trace>& to) {
  for (const auto& message : last())
    to->offer(message, label_text(message.sender));
  const std::lock_guard lock(traces_mutex_);
  std::erase_if(traces_, [](const auto& one) { return one.expired(); });
  traces_.push_back(to);
  traced_ = true;
}

void message_recorder::offer(const recorded_message& message, std::string_view from) {
  const std::lock_guard lock(traces_mutex_);
  std::erase_if(traces_, [&](const std::weak_ptr<message_trace>& one) {
    const auto trace = one.lock();
    if (trace)
      trace->offer(message, from);
    return !trace;
  });
  traced_ = !traces_.empty();
}

void message_recorder::handled(std::uint64_t took_ns, std::string_view client) {
  if (!busy_.load(relaxed))
    return;
  const auto number = count() + 1;
  auto& into = slots_[number % slots_.size()];
  into.took_ns.store(static_cast<std::int64_t>(took_ns), relaxed);
  busy_.store(false, relaxed);
  count_.store(number, relaxed);
  times_.add(took_ns / 1000);
  if (const auto waited = into.waited_ns.load(relaxed); waited >= 0)
    waits_.add(static_cast<std::uint64_t>(waited) / 1000);
  count_word(into.word.load(relaxed));
  if (traced())
    offer(read(number), client.empty() ? label_text(into.sender) : client);
  __builtin_prefetch(&slots_[(number + 2) % slots_.size()].took_ns, 1);
}

/// Messages of one word mostly come in runs.
void message_recorder::count_word(std::uint64_t word) {
  const auto fits = [word](const word_count& one) {
    return one.count.load(relaxed) == 0 || one.word.load(relaxed) == word;
  };
  if (!fits(words_[last_word_])) {
    const auto found = std::ranges::find_if(words_, fits);
    if (found == words_.end())
      return;
    last_word_ = static_cast<std::size_t>(found - words_.begin());
  }
  auto& counted = words_[last_word_];
  counted.word.store(word, relaxed);
  counted.count.store(counted.count.load(relaxed) + 1, relaxed);
}

void message_recorder::forget_mailbox() {
  sampled_.store(nullptr, relaxed);
  sample_next_.store(true, relaxed);
}

recorded_message message_recorder::read(std::uint64_t number) const {
  const auto& from = slots_[number % slots_.size()];
  return {number,
          from.word.load(relaxed),
          from.sender.load(relaxed),
          from.began_ns.load(relaxed),
          from.waited_ns.load(relaxed),
          from.took_ns.load(relaxed),
          from.task.load(relaxed),
          from.awaited.load(relaxed),
          from.awaited_ns.load(relaxed)};
}

recorded_message message_recorder::now() const {
  return busy_.load(relaxed) ? read(count() + 1) : recorded_message{};
}

std::vector<recorded_message> message_recorder::last(std::uint64_t after) const {
  const auto newest = count();
  std::vector<recorded_message> out;
  for (auto number = std::max(after, newest - std::min<std::uint64_t>(newest, kept)) + 1; number <= newest;
       ++number)
    out.push_back(read(number));
  return out;
}

std::vector<std::pair<std::uint64_t, std::uint64_t>> message_recorder::words() const {
  std::vector<std::pair<std::uint64_t, std::uint64_t>> out;
  for (const auto& counted : words_) {
    if (const auto seen = counted.count.load(relaxed); seen > 0)
      out.emplace_back(counted.word.load(relaxed), seen);
  }
  return out;
}

std::int64_t message_recorder::waits_ns(std::int64_t now_ns) const {
  const auto pending = sampled_.load(relaxed) != nullptr ? now_ns - sampled_ns_.load(relaxed) : 0;
  return std::max(pending, waited_ns_.load(relaxed));
}

} // namespace holdfast::runtime
