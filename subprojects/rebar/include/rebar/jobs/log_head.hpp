// The head and the pieces of a job's log as they are stored; the format stands in job_log.hpp. For the files of job
// logs alone. Pure; any thread.
#pragma once

#include "objects/transaction_draft.hpp"
#include "store/object_view.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::api {

/// The last PUT, as the head of a log remembers it.
struct last_put {
  std::size_t bytes = 0;
  std::string sha256;
  std::string by;
  std::int64_t at_ms = 0;
  bool recurring = false; ///< the task prints these bytes periodically; earlier releases drop this hint
};

struct log_head {
  std::size_t size = 0;    ///< bytes of the pieces
  std::size_t chunks = 0;  ///< number of pieces
  std::size_t first = 0;   ///< number of the first piece
  std::uint64_t moved = 0; ///< bytes that left the store (log_parts.hpp)
  last_put last;
  bool movable = false; ///< begun by a release that keeps logs in files
  /// Number of the next piece.
  [[nodiscard]] std::size_t end() const { return first + chunks; }
};

/// All zero for a log that is not there.
[[nodiscard]] log_head parse_log_head(const msg::object_ref& stored);
/// Also reconstructs the head of a log that is completely packed.
[[nodiscard]] log_head read_log_head(const msg::object_view& view, std::string_view job);
[[nodiscard]] std::string to_json(const log_head& head);

[[nodiscard]] std::string log_piece_key(std::string_view job, std::size_t number);
/// Nothing when there is no such piece or it cannot be read.
[[nodiscard]] std::optional<std::string> stored_log_piece(const msg::object_view& view, std::string_view job,
                                                          std::size_t number);

/// What the log takes of most_logged_by_all.
[[nodiscard]] std::size_t room_of(const log_head& head);
/// Counts in the transaction that the log of a job takes more or less room. Logs from before rooms were counted are not
/// in the sum, so less may be there than is taken away.
void change_log_room(transaction_draft& draft, std::string_view job, std::size_t more, std::size_t less);
/// Counts room that a move frees, without writing a shard: a pack would touch them all, and conflict with every append.
void count_moved_room(transaction_draft& draft, std::size_t freed, msg::log_time now);
[[nodiscard]] msg::log_time last_log_move(const msg::object_view& view);

} // namespace holdfast::api
