// How far the entries of the log may take effect here, and whether new writes are accepted. On the active node of a
// synchronous pair a write takes effect only when every standby that is in sync has it on its disk: so no reader sees what a
// promotion could take away. One object for the whole process. It outlives every restart of the actors that look at it: a new
// life of consensus finds the ceiling where the last one left it. On every other node it stands open.
//
// Thread-safe. The room `standby` writes; consensus, the API and the cluster read. Requirements: SYN-16, D-13.
#pragma once

#include "messages/write_bar.hpp"

#include <atomic>
#include <cstdint>
#include <limits>
#include <memory>

namespace holdfast::msg {

class apply_gate {
public:
  static constexpr std::uint64_t open = std::numeric_limits<std::uint64_t>::max();

  /// Entries up to here may be applied. Tell consensus with ceiling_atom after it rose.
  [[nodiscard]] std::uint64_t ceiling() const { return ceiling_.load(std::memory_order_acquire); }
  void set_ceiling(std::uint64_t index) { ceiling_.store(index, std::memory_order_release); }

  /// Never lowers it, whoever else sets it meanwhile.
  void raise_ceiling(std::uint64_t index) {
    for (auto seen = ceiling(); seen < index && !ceiling_.compare_exchange_weak(seen, index);) {
    }
  }

  [[nodiscard]] write_bar bar() const { return bar_.load(std::memory_order_acquire); }
  void set_bar(write_bar why) { bar_.store(why, std::memory_order_release); }

  /// True for an entry that only this node of a pair has on its disk, as far as it knows.
  [[nodiscard]] bool rests_here_alone(std::uint64_t index) const {
    return paired_.load(std::memory_order_acquire) && index > copied_.load(std::memory_order_acquire);
  }
  /// `paired`: this node is the active one of a pair; `index`: up to there a standby has everything on its disk.
  void set_copied(bool paired, std::uint64_t index) {
    copied_.store(index, std::memory_order_release);
    paired_.store(paired, std::memory_order_release);
  }

  /// Every standby in sync holds all content that entries up to here name: its bytes may leave the log.
  [[nodiscard]] std::uint64_t files() const { return files_.load(std::memory_order_acquire); }
  void set_files(std::uint64_t index) { files_.store(index, std::memory_order_release); }

private:
  std::atomic<std::uint64_t> ceiling_{open};
  std::atomic<std::uint64_t> copied_{0};
  std::atomic<std::uint64_t> files_{open};
  std::atomic<write_bar> bar_{write_bar::none};
  std::atomic<bool> paired_{false};
};
using apply_gate_ptr = std::shared_ptr<apply_gate>;

} // namespace holdfast::msg
