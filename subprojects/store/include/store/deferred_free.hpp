// Where map roots go that nobody reads any more. Freeing the last reference to 100,000 objects at once would
// take tens of milliseconds, so step() frees a few nodes at a time. Thread safe: any thread may call free_later()
// and step().
//
// An old version that differs from the next by one write has some 20 nodes of its own (a path through each of
// the five trees): those are freed at once. Only what many writes replaced, or a whole state, waits.
#pragma once

#include "store/store_state.hpp"

#include <atomic>
#include <cstddef>
#include <functional>
#include <mutex>
#include <variant>
#include <vector>

namespace holdfast::replay {

class deferred_free {
public:
  deferred_free() = default;
  /// `began_to_wait` is called when something waits and nothing did before, on the thread that calls free_later(). It
  /// must bring about calls of step() until that says false.
  explicit deferred_free(std::function<void()> began_to_wait) : began_to_wait_(std::move(began_to_wait)) {}

  /// Takes the maps of a state nobody will read again. At most `direct_nodes` map nodes are freed by this
  /// call; the rest waits for step(). O(1) when the state is still shared. May throw std::bad_alloc; `state`
  /// is then still whole enough to be destroyed.
  void free_later(store_state&& state);

  /// Frees up to `nodes` map nodes; true: more is waiting.
  bool step(std::size_t nodes);

  /// Parts of old versions that wait. Each may be one node or a whole tree.
  [[nodiscard]] std::size_t waiting() const { return waiting_count_.load(std::memory_order_acquire); }

  static constexpr std::size_t direct_nodes = 64;

private:
  using leftover = std::variant<pmap::remains<pmap::shared_string, msg::object_ref>,
                                pmap::remains<pmap::shared_string, remembered_ptr>,
                                pmap::remains<std::uint64_t, remembered_ptr>>;

  const std::function<void()> began_to_wait_;
  std::mutex mutex_;
  std::vector<leftover> waiting_;
  /// Counts also the parts that step() is freeing. At zero step() need not take the mutex.
  std::atomic<std::size_t> waiting_count_{0};
};

} // namespace holdfast::replay
