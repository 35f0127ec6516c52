// The steps that writes took on this node. A write is named by its place in the log, which is the same on every member, so nothing
// travels with it: each member keeps a mark for each batch that takes a step, and whoever asks joins them. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

namespace holdfast::runtime {

enum class write_step : std::uint8_t {
  none,
  received, ///< the request, by the API; the entry, by a follower
  planned,
  proposed,
  sent, ///< to `peer`
  synced,
  told,  ///< a follower said to the leader that it has synced
  heard, ///< the leader heard that of `peer`
  committed,
  applied,
  answered,
  request_read, ///< by a member that passes it on
  sent_on,
};
[[nodiscard]] std::string_view to_string(write_step step);

struct write_mark {
  std::uint64_t first = 0; ///< index
  std::uint64_t last = 0;
  std::int64_t at_ns = 0; ///< steady clock
  std::uint32_t peer = 0; ///< the last four bytes of its id in the log; 0: none
  write_step step = write_step::none;
};

class mark_ring {
public:
  static constexpr std::size_t capacity = 16'384;

  mark_ring();

  void add(const write_mark& mark);
  /// The marks that cover an index, in the order of their time. It reads the whole ring.
  [[nodiscard]] std::vector<write_mark> of(std::uint64_t index) const;

private:
  struct slot;
  struct release {
    void operator()(slot* slots) const;
  };
  std::unique_ptr<slot[], release> slots_;
  std::atomic<std::uint64_t> next_{0};
};

} // namespace holdfast::runtime
