// Logs of jobs (contract §5.1). What is appended is kept in the replicated store first, so that it is durable and on
// every member before it is acknowledged, and a failover keeps it. A long log, and that of an ended job, then leaves the
// store as a file (log_parts.hpp). Pure: any thread.
//
// In the store, under prefixes that no route shows:
//   _job_logs/<job uuid>             {"Size": bytes of the pieces, "Chunks": how many, "Last": the last PUT}
//   _job_logs/<job uuid>/<8 digits>  JSON string: base64 of 3 to 64 KiB, the last of less; from 00000000 on
//   _job_logs/<job uuid>/parts       {"Parts": what left the store}
//   _job_log_room/<2 hex digits>     JSON number: the room that the logs of the jobs of this shard take
//   _job_log_room/moved              JSON number: minus the room that has moved to files since format 5, modulo 2^64
//   _job_log_room/last-move          {"At": milliseconds of log time}
// "Last" is {"Bytes": n, "Sha256": hex, "By": which API took it, "At": milliseconds of log time}, and has
// "Recurring":true if that PUT equals the one before it. "By" is "key" and a digest if the PUT had an idempotency key.
// Once something left the
// store, the head also has "First", the number of the first piece, and "Moved", the bytes that left. Until then
// "Movable":true marks a log that release 0.1.0 did not write.
#pragma once

#include "objects/write_plans.hpp"
#include "util/limit_values.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::api {

inline constexpr std::string_view job_logs_prefix = "_job_logs";
inline constexpr std::string_view job_log_room_prefix = "_job_log_room";
/// Most bytes that one object holds, that one PUT may append, and that one log may have in the store.
inline constexpr std::size_t job_log_chunk = std::size_t{64} << 10;
inline constexpr std::size_t most_appended = std::size_t{1} << 20;
inline constexpr std::size_t most_logged = std::size_t{4} << 20;
/// Most room that all logs take together. It counts their bytes and job_log_piece_cost for each piece,
/// because small pieces take memory too. Writers that come at once may exceed it by what each of them
/// appends.
inline constexpr std::size_t most_logged_by_all = std::size_t{128} << 20;
/// From this much on, appends wait for as long as logs are moving to files.
inline constexpr std::size_t crowded_log_room = std::size_t{16} << 20;
inline constexpr std::size_t job_log_piece_cost = 256;
/// A last piece with a shorter text is written again, together with the next bytes.
inline constexpr std::size_t job_log_short = std::size_t{4} << 10;
/// Most pieces that one write removes: half of changes-a-write, which leaves room for jobs and heads.
inline const std::size_t most_pieces_removed = msg::limit_of::changes_a_write / 2 - 300;
/// A client that lost its answer in a failover sends a PUT again within about 20 s (contract §0.10).
inline constexpr std::chrono::milliseconds repeat_window{60'000};

/// Who appends. `instance` names the life of the API that took the request, `now` is the request's log time.
struct log_writer {
  std::string instance;
  msg::log_time now;
  bool admitted = false; ///< it has found room, and is not refused if others took that room first
  std::string idempotency_key{}; ///< empty: the request has none
};

/// Appends `bytes` (at most most_appended) to the log of a job. Answers 204. Throws 422 for an unknown job,
/// 413 when the log would become longer than longest_log, or has more than most_logged in the store, and 507 when all logs would take more than
/// most_logged_by_all; then nothing is appended. A client that saw the active node die repeats its last PUT
/// through another API (contract §5.1): the same bytes within repeat_window are then appended once, unless
/// they recur anyway. The same bytes twice from one API are two lines. With an idempotency key, only a PUT with the
/// key of the last one is a repeat, however old that is.
[[nodiscard]] write_plan plan_log_append(const msg::view_ptr& view, const std::string& job,
                                         const std::string& method, std::string_view bytes,
                                         const log_writer& by);

/// Throws the 413 or 507 with which plan_log_append() would refuse that many bytes.
void require_log_room(const msg::object_view& view, const std::string& job, const std::string& method,
                      std::size_t bytes, bool admitted);

/// True when an append of that many bytes should wait until logs have left the store.
[[nodiscard]] bool must_append_wait(const msg::object_view& view, std::string_view job, std::size_t more,
                                    msg::log_time now);

/// The line "Log for Job: <uuid>", with which every log begins.
[[nodiscard]] std::string job_log_heading(const std::string& job);
/// What was appended and is in the store, in order. Throws the 422 of an unknown job.
[[nodiscard]] std::string job_log_pieces(const msg::object_view& view, const std::string& job);

/// Writes the server's own text into the log of a job that this draft creates, unless the logs of all jobs are full.
void begin_job_log(transaction_draft& draft, std::string_view job, std::string_view text);

enum class log_removal : std::uint8_t {
  done,      ///< or there was none
  no_room,   ///< nothing was removed: this write removes too much already
  shortened, ///< its end was removed, the rest needs further writes
};
/// Removes a job's log; to be called before the job is removed. Logs that 0.1.0 wrote may have more pieces
/// than one write may remove.
[[nodiscard]] log_removal drop_job_log(transaction_draft& draft, std::string_view job);

/// Room that all logs take of most_logged_by_all. O(1); writes that are under way do not count.
[[nodiscard]] std::size_t job_log_room(const msg::object_view& view);

/// Throws ValidationError 422 `Job <key> does not exist` unless it does.
void require_job(const msg::object_view& view, const std::string& job);

} // namespace holdfast::api
