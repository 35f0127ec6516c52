// The size limit of one write. Pure; any thread.
#pragma once

#include "store/transaction.hpp"

namespace holdfast::api {

/// Most bytes of objects in one write: with its keys it must fit into one entry of the log
/// (raft::limits::max_entry_bytes).
inline constexpr std::size_t most_written = (std::size_t{8} << 20) - (std::size_t{256} << 10);

/// What counts against most_written.
[[nodiscard]] inline std::size_t written_bytes(const msg::transaction& tx) {
  std::size_t bytes = 0;
  for (const auto& mutation : tx.mutations)
    bytes += mutation.prefix.size() + mutation.key.size() + (mutation.json ? mutation.json->size() : 0);
  return bytes;
}

} // namespace holdfast::api
