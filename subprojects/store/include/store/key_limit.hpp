// The longest key of a table, in the log and in snapshots.
#pragma once

#include "store/transaction_codec.hpp"

namespace holdfast::msg {

/// Since log format 5, an etcd key of 32 KiB fits with its lease ID. Its writer waits for that format.
[[nodiscard]] inline std::size_t key_limit(std::string_view prefix, const transaction_limits& limits) {
  return prefix.starts_with("_etcd_") ? 32 * 1024 + 8 : limits.key;
}

} // namespace holdfast::msg
