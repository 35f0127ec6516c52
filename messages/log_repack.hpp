// The one upload that a full file root accepts. Deleting jobs frees a pack of logs only once its remaining logs have been
// copied, so that copy may use part of the reserved space.
#pragma once

#include "store/file_records.hpp"

namespace holdfast::msg {

inline constexpr std::string_view repack_upload_key = "repack";
/// Bytes by which such uploads may go beyond the reserve of free space. They ignore --files-limit.
inline constexpr std::uint64_t repack_allowance = std::uint64_t{16} << 20;

[[nodiscard]] constexpr bool is_repack(std::string_view prefix, std::string_view key) {
  return prefix == logged_jobs_prefix && key == repack_upload_key;
}

} // namespace holdfast::msg
