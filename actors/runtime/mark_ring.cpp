#include "actors/runtime/mark_ring.hpp"

#include "actors/runtime/recording.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <new>

namespace holdfast::runtime {

/// A sequence lock, used through std::atomic_ref: `tag` is 0 while the slot is written. Its bits: peer (32), round of the ring (24), step (8).
struct mark_ring::slot {
  std::uint64_t tag;
  std::uint64_t first;
  std::uint64_t last;
  std::int64_t at_ns;
};

void mark_ring::release::operator()(slot* slots) const {
  std::free(slots);
}

std::string_view to_string(write_step step) {
  constexpr std::array<std::string_view, 13> names{
      "none",  "received",  "planned", "proposed", "sent",         "synced", "told",
      "heard", "committed", "applied", "answered", "request read", "sent on"};
  return names.at(static_cast<std::size_t>(step));
}

/// What calloc gives takes no memory until it is written.
mark_ring::mark_ring() : slots_(static_cast<slot*>(std::calloc(capacity, sizeof(slot)))) {
  if (!slots_)
    throw std::bad_alloc();
}

void mark_ring::add(const write_mark& mark) {
  if (!recording())
    return;
  const auto number = next_.fetch_add(1, std::memory_order_relaxed);
  auto& into = slots_[number % capacity];
  __builtin_prefetch(&slots_[(number + 4) % capacity], 1); // the ring is larger than the caches keep
  std::atomic_ref(into.tag).store(0, std::memory_order_relaxed);
  std::atomic_ref(into.first).store(mark.first, std::memory_order_release);
  std::atomic_ref(into.last).store(mark.last, std::memory_order_release);
  std::atomic_ref(into.at_ns).store(mark.at_ns, std::memory_order_release);
  const auto round = (number / capacity) & 0xff'ffffU;
  std::atomic_ref(into.tag).store(std::uint64_t{mark.peer} << 32U | round << 8U |
                                      static_cast<std::uint8_t>(mark.step),
                                  std::memory_order_release);
}

std::vector<write_mark> mark_ring::of(std::uint64_t index) const {
  std::vector<write_mark> out;
  const auto used = std::min<std::uint64_t>(next_.load(std::memory_order_relaxed), capacity);
  for (std::size_t at = 0; at < used; ++at) {
    auto& from = slots_[at];
    const auto tag = std::atomic_ref(from.tag).load(std::memory_order_acquire);
    const write_mark mark{std::atomic_ref(from.first).load(std::memory_order_acquire),
                          std::atomic_ref(from.last).load(std::memory_order_acquire),
                          std::atomic_ref(from.at_ns).load(std::memory_order_acquire),
                          static_cast<std::uint32_t>(tag >> 32U), static_cast<write_step>(tag & 0xffU)};
    if (tag != 0 && mark.first <= index && index <= mark.last &&
        std::atomic_ref(from.tag).load(std::memory_order_relaxed) == tag)
      out.push_back(mark);
  }
  std::ranges::stable_sort(out, {}, &write_mark::at_ns);
  return out;
}

} // namespace holdfast::runtime
