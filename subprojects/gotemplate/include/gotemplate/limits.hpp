// Bounds on the cost of a template. Except for `source_bytes`, each applies to a context as a whole.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

namespace holdfast::gotemplate {

struct limits {
  /// Text without any action is exempt.
  std::size_t source_bytes = std::size_t{1} << 20U;
  std::size_t output_bytes = std::size_t{4} << 20U;
  /// All values created so far, including unreachable ones: they are freed only with the context.
  std::size_t value_bytes = std::size_t{32} << 20U;
  /// Sum of nested control structures, parentheses, includes, re-entrant calls and levels of a value.
  /// A level needs up to 2 KiB of stack, in addition to the frames of host methods.
  std::size_t depth = 100;
  /// A step is about one operand, one element or eight bytes of text.
  std::uint64_t steps = 50'000'000;
  /// Receives the steps charged since its last call, once there are `work_interval` of them. Expensive
  /// operations charge before they start. Return false to abort; an exception passes through to the host.
  std::function<bool(std::uint64_t steps)> on_work;
  std::uint64_t work_interval = 1024;
};

} // namespace holdfast::gotemplate
