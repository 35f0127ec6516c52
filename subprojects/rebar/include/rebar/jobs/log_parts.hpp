// Logs of jobs leave the store: what was appended is written as one file of `transfer`, held by a majority, and the log
// names it in place of the pieces. So a running job takes little of every member's memory. Pure; any thread.
//
// The text of such a log is its parts in their order, and then the pieces that are still in the store. The parts stand in
// an object of their own, because the head is written anew with every line.
#pragma once

#include "objects/write_plans.hpp"
#include "store/file_records.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::api {

/// Bytes in the store from which on the log of a running job is moved.
inline constexpr std::size_t long_log = std::size_t{1} << 20;
/// The same for a job that ended. A shorter log stays where it is: a file would cost every member a sync and a block of
/// its disk for less than it frees.
inline constexpr std::size_t short_log = std::size_t{4} << 10;
/// Most bytes of one log, parts included.
inline constexpr std::uint64_t longest_log = std::uint64_t{1} << 30;

struct log_move {
  std::string job;
  std::size_t first = 0; ///< number of the first piece that goes
  std::size_t end = 0;   ///< of the first one that stays
  msg::revision last;    ///< of the last piece that goes. Only the end of a log is ever rewritten
  std::string text;      ///< of these pieces
};
/// The next log to be moved, by key, after that of `after`; nothing: none is due there. Reads the heads of all logs.
[[nodiscard]] std::optional<log_move> next_log_move(const msg::object_view& view, std::string_view after);
/// Drops the pieces and names the part. No mutations: the log has changed too much since, or is gone.
[[nodiscard]] write_plan plan_log_part(const msg::view_ptr& view, const log_move& moved,
                                       const msg::blob& part);

[[nodiscard]] std::string log_parts_key(std::string_view job);
[[nodiscard]] std::vector<msg::blob> log_parts(const msg::object_view& view, std::string_view job);

} // namespace holdfast::api
