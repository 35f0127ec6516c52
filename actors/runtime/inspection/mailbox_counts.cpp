#include "actors/runtime/inspection/mailbox_counts.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::runtime {

mailbox_counts::slot* mailbox_counts::find(std::uint64_t type, const auto& fits) {
  const auto first = type * 0x9E3779B97F4A7C15U >> 57U; // Fibonacci hashing
  for (std::size_t step = 0; step < slots_.size(); ++step) {
    auto& one = slots_[(first + step) % slots_.size()];
    if (one.sender == nullptr || (one.type == type && fits(one)))
      return &one;
  }
  return nullptr;
}

void mailbox_counts::add(std::uint64_t type, label sender, bool anonymous) {
  const auto fits = [&](const slot& one) {
    return one.sender == sender && one.type == type && one.anonymous == anonymous;
  };
  auto* found = find(type, fits);
  if (found != nullptr && !fits(*found)) {
    const std::lock_guard lock(claim_mutex_);
    found = find(type, fits);
    if (found != nullptr && found->sender == nullptr) {
      found->type = type;
      found->anonymous = anonymous;
      found->sender = sender;
    }
  }
  if (found != nullptr)
    found->added.fetch_add(1, std::memory_order_relaxed);
}

label mailbox_counts::remove(std::uint64_t type, label sender) {
  bool matched = false;
  auto* found = find(type, [&](const slot& one) {
    return matched = one.added > one.removed && (one.anonymous ? sender == nullptr : sender == one.sender);
  });
  last_removed_ = matched ? found : nullptr;
  if (last_removed_ == nullptr)
    return sender;
  found->removed.store(found->removed + 1, std::memory_order_relaxed);
  return found->sender;
}

void mailbox_counts::undo_remove() {
  if (auto* last = std::exchange(last_removed_, nullptr))
    --last->removed;
}

void mailbox_counts::clear() {
  for (auto& one : slots_)
    one.removed = one.added.load();
}

std::vector<mailbox_counts::row> mailbox_counts::rows() const {
  std::vector<row> out;
  for (const auto& one : slots_) {
    const std::uint64_t added = one.added;
    if (const label sender = one.sender)
      out.push_back({one.type, sender, added, added - std::min(added, one.removed.load())});
  }
  return out;
}

} // namespace holdfast::runtime
