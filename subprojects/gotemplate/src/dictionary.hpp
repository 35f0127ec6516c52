// The storage behind a dictionary value.
#pragma once

#include <gotemplate/arena.hpp>

#include <map>

namespace holdfast::gotemplate {

/// Sorted, because Go ranges over, prints and encodes maps in key order.
using entry_map = std::map<std::string_view, value>;

/// An entry with its tree node and allocator overhead.
inline constexpr std::size_t entry_bytes = 80;

struct dictionary {
  const arena* owner = nullptr;
  /// Mutable because handles are const. Only the owner's user writes to it.
  mutable entry_map entries;
};

} // namespace holdfast::gotemplate
