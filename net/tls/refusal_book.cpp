#include "net/tls/refusal_book.hpp"

#include <algorithm>

namespace holdfast::net {

std::string_view to_string(refusal why) {
  switch (why) {
  case refusal::unknown_root:
    return "unknown_root";
  case refusal::dates:
    return "dates";
  case refusal::wrong_key:
    return "wrong_key";
  case refusal::old_root:
    return "old_root";
  case refusal::own_unknown:
    return "own_unknown";
  }
  return "unknown";
}

void refusal_book::note(misuse seen) {
  count(seen.why);
  const std::lock_guard held(mutex_);
  const bool known = std::ranges::any_of(noted_, [&seen](const misuse& one) {
    return one.why == seen.why &&
           (seen.why == refusal::old_root ? one.root == seen.root : one.node_id == seen.node_id);
  });
  if (!known && noted_.size() < most_noted)
    noted_.push_back(std::move(seen));
}

std::vector<misuse> refusal_book::take() {
  const std::lock_guard held(mutex_);
  return std::exchange(noted_, {});
}

} // namespace holdfast::net
