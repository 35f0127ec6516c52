#include "actors/runtime/inspection/message_trace.hpp"

#include "util/values.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <sstream>

namespace holdfast::runtime {

message_trace::message_trace(std::string_view filter) {
  std::istringstream words(util::to_lower(filter));
  for (std::string word; words >> word;)
    words_.push_back(word);
}

void message_trace::offer(const recorded_message& message, std::string_view from) {
  constexpr std::size_t most_pending = 2 * message_recorder::kept;
  if (!words_.empty()) {
    const auto text = util::to_lower(fmt::format(
        "{} {} {} {}", word_text(message.word), label_text(message.task), from, label_text(message.awaited)));
    const auto holds = [&text](std::string_view word) {
      const bool negated = word.starts_with('!');
      return (text.find(word.substr(negated ? 1 : 0)) == std::string::npos) == negated;
    };
    if (!std::ranges::all_of(words_, holds))
      return;
  }
  const std::lock_guard lock(mutex_);
  if (pending_.entries.size() < most_pending)
    pending_.entries.push_back({message, std::string(from)});
  else
    ++pending_.dropped;
}

message_trace::batch message_trace::take() {
  const std::lock_guard lock(mutex_);
  return std::exchange(pending_, {});
}

} // namespace holdfast::runtime
