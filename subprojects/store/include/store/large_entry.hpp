// A transaction that would hold the core for more than about a millisecond: a content pack, an object of megabytes. Another thread
// decodes it and applies it to a copy of the store, so that heartbeats and reads go on (architecture §2). Pure.
#pragma once

#include "store/object_store.hpp"
#include "store/transaction_codec.hpp"

#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::replay {

/// From so many bytes on an entry is not even decoded on the core.
inline constexpr std::size_t large_entry_bytes = std::size_t{512} << 10U;
/// Preconditions and mutations together.
inline constexpr std::size_t large_entry_operations = 1024;

struct large_entry {
  /// Any thread; nobody else touches the entry meanwhile.
  void apply() noexcept;

  std::uint64_t index = 0;
  store_copy store;
  std::shared_ptr<const std::string> payload;
  std::optional<msg::transaction> decoded; ///< `payload`, where the core has decoded it already

  msg::codec_error error = msg::codec_error::none; ///< of decoding; then nothing was applied
  std::exception_ptr thrown{};
  std::vector<msg::change> changes{}; ///< taken out of the store's result, in the form that subscribers get
};

} // namespace holdfast::replay
