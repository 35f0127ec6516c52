// A view that tells how much memory the store behind it uses, for people who watch a node over months.
#pragma once

#include <cstdint>

namespace holdfast::msg {

struct store_usage {
  std::uint64_t nodes = 0;        ///< map nodes in this process, those of old versions included
  std::uint64_t waiting = 0;      ///< parts of old versions that nobody reads and that wait to be freed
  std::uint64_t answers = 0;      ///< remembered for repeats under an Idempotency-Key (C-08)
  std::uint64_t answer_bytes = 0; ///< what these count against their bound
};

/// Implemented by views of replicated state beside object_view; found by dynamic_cast. Any thread.
class measured_view {
public:
  virtual ~measured_view() = default;
  /// The nodes as of now, the answers as of the view.
  [[nodiscard]] virtual store_usage usage() const = 0;
};

} // namespace holdfast::msg
