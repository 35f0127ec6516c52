// Logs of jobs leave the store: what was appended is written as one file of `transfer`, held by a majority, and the log
// names it in place of the pieces. So a running job takes little of every member's memory. Pure; any thread.
//
// The text of such a log is its parts in their order, and then the pieces that are still in the store. The parts stand in
// an object of their own, because the head is written anew with every line. Short texts become slices of a shared
// file instead (log_packs.hpp), which stand between the parts.
#pragma once

#include "objects/write_plans.hpp"
#include "rebar/jobs/log_packs.hpp"
#include "store/file_records.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

/// Bytes in the store from which on the log of a running job is moved.
inline constexpr std::size_t long_log = std::size_t{1} << 20;
/// A text of this size gets its own file.
inline constexpr std::size_t separate_log = std::size_t{64} << 10;
/// The same for one that cannot be packed. A shorter one stays where it is: a file would cost every member a sync and a
/// block of its disk for less than it frees.
inline constexpr std::size_t short_log = std::size_t{4} << 10;
/// Most bytes of one log, parts included.
inline constexpr std::uint64_t longest_log = std::uint64_t{1} << 30;

struct log_move {
  std::string job;
  std::size_t first = 0; ///< number of the first piece that goes
  std::size_t end = 0;   ///< of the first one that stays
  msg::revision last;    ///< of the last piece that goes. Only the end of a log is ever rewritten
  std::string text;      ///< of these pieces
  std::uint64_t offset = 0; ///< of the text in its pack
};
/// Drops the pieces and names the part. No mutations: the log has changed too much since, or is gone.
[[nodiscard]] msg::transaction plan_log_part(const msg::view_ptr& view, const log_move& moved,
                                             const msg::blob& part, msg::log_time now);
/// Returns the content of a pack, and sets the offsets.
[[nodiscard]] std::string lay_out_pack(std::span<log_move> moves);
/// As plan_log_part(), for some or all logs of a pack. It leaves out those that have changed.
[[nodiscard]] msg::transaction plan_log_slices(const msg::view_ptr& view, std::span<const log_move> moves,
                                               const log_pack& pack, msg::log_time now);

[[nodiscard]] std::string log_parts_key(std::string_view job);
[[nodiscard]] std::vector<msg::blob> log_parts(const msg::object_view& view, std::string_view job);
void put_log_parts(transaction_draft& draft, std::string_view job, const std::vector<msg::blob>& parts);

struct log_extent {
  msg::blob file;
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
};
/// All text of a log that has left the store, in order.
[[nodiscard]] std::vector<log_extent> log_extents(const msg::object_view& view, const std::string& job);

} // namespace holdfast::api
