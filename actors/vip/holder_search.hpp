// Whether this member is on one layer 2 with the member that holds the virtual address. Clients would lose the address if it went to
// one that is not. The member asks on its link who has the address, as a host does before it takes one, and the holder's kernel
// answers. What was found out stays known while nobody holds the address, for that is when a successor is chosen.
// Pure: times are handed in.
// Requirements: PRE-12, PRE-20.
#pragma once

#include "actors/vip/guard/guard_rules.hpp"

#include <string>

namespace holdfast::vip {

class holder_search {
public:
  /// `holder`: the other member that says it holds the address; empty: none does, or this member cannot ask now.
  /// True when the question is to be asked; answered() must follow.
  [[nodiscard]] bool asks(const std::string& holder, mono_ns now) {
    if (holder != holder_) {
      holder_ = holder;
      unanswered_ = 0;
      counts_ = false;
      next_ = now + soon;
    }
    if (holder_.empty() || now < next_)
      return false;
    next_ = now + seldom;
    counts_ = true;
    return true;
  }

  /// Several `addresses` are asked for in turn, each until it is answered.
  void answered(bool by_somebody, mono_ns now, std::size_t addresses = 1) {
    if (by_somebody) {
      if (++answers_ % addresses != 0)
        next_ = now + soon;
      unanswered_ = 0;
      apart_ = false;
    } else if (counts_) {
      apart_ = apart_ || ++unanswered_ >= most_unanswered;
      next_ = now + soon;
    }
  }

  [[nodiscard]] bool apart() const { return apart_; }
  [[nodiscard]] std::size_t answers() const { return answers_; }

private:
  static constexpr mono_ns soon = 1000 * mono_ms;
  static constexpr mono_ns seldom = 30'000 * mono_ms;
  static constexpr int most_unanswered = 4;

  std::string holder_;
  mono_ns next_ = 0;
  int unanswered_ = 0;
  std::size_t answers_ = 0;
  bool counts_ = false; ///< the holder is still the one of the last question
  bool apart_ = false;
};

} // namespace holdfast::vip
