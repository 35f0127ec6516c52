// Ends the requests that wait for a file root that has failed. A thread that is stuck on a hung disk cannot be interrupted, so
// the response must not depend on it.
#pragma once

#include "messages/files.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <type_traits>
#include <utility>

namespace holdfast::transfer {

/// Thread-safe; handlers run on the thread that completes or aborts them.
class pending_calls : public std::enable_shared_from_this<pending_calls> {
public:
  /// Returns a handler that passes its answer to `done`, unless abort() has passed a refusal before. Destroying the handler
  /// destroys `done`. After abort(), `done` is called at once and the result is null.
  template <class Answer>
  std::function<void(Answer)> track(std::function<void(Answer)> done) {
    const auto once = std::make_shared<std::function<void(Answer)>>(std::move(done));
    const auto refuse = std::make_shared<refusal_handler>([once](const msg::file_refusal& why) {
      Answer answer;
      if constexpr (std::is_same_v<Answer, msg::file_refusal>)
        answer = why;
      else
        answer.why = why;
      (*once)(std::move(answer));
    });
    const auto number = add(refuse);
    if (number == 0)
      return nullptr;
    return [self = shared_from_this(), number, once, refuse](Answer answer) {
      if (self->remove(number))
        (*once)(std::move(answer));
    };
  }

  void abort(const msg::file_refusal& why);
  [[nodiscard]] bool is_aborted() const;

private:
  using refusal_handler = std::function<void(const msg::file_refusal&)>;

  /// 0: it was refused.
  std::uint64_t add(const std::shared_ptr<refusal_handler>& refuse);
  bool remove(std::uint64_t number);

  mutable std::mutex mutex_;
  msg::file_refusal aborted_;
  std::map<std::uint64_t, std::weak_ptr<refusal_handler>> waiting_;
  std::uint64_t last_number_ = 0;
};

[[nodiscard]] msg::landing_ptr abortable(msg::landing_ptr landing, std::shared_ptr<pending_calls> calls);
/// `owner` lives as long as the result; it may be null.
[[nodiscard]] msg::source_ptr abortable(msg::source_ptr source, std::shared_ptr<pending_calls> calls,
                                        std::shared_ptr<void> owner);

} // namespace holdfast::transfer
