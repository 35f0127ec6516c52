#include "rebar/jobs/job_log.hpp"

#include "crypto/digest.hpp"
#include "rebar/jobs/log_head.hpp"
#include "rebar/jobs/log_parts.hpp"
#include "util/base64.hpp"
#include "util/http_status.hpp"
#include "util/json_value.hpp"
#include "util/work_meter.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

namespace holdfast::api {
namespace {

/// A packed log keeps only the start of the digest and of the instance.
bool has_same_bytes(const last_put& last, const last_put& now) {
  return !last.sha256.empty() && now.sha256.starts_with(last.sha256);
}

/// True for the repeat of a PUT whose answer was lost with the API that took it. A task that polls prints the same bytes
/// again and again; its next PUT is far more likely to be new output, and a duplicate does less harm than a gap.
bool is_repeat(const last_put& last, const last_put& now) {
  const auto age = now.at_ms - last.at_ms;
  const bool same_api = last.bytes == 0 ? now.by.starts_with(last.by) : now.by == last.by;
  return !last.recurring && !same_api && has_same_bytes(last, now) && age >= 0 && age <= repeat_window.count();
}

[[noreturn]] void refuse_append(const std::string& job, const std::string& method, std::uint64_t holds,
                                std::uint64_t most, std::size_t bytes) {
  throw api_error(
      {"jobs",
       job,
       method,
       {fmt::format(
           "The log of job {} holds {} of at most {} bytes; these {} do not fit and were not appended", job,
           holds, most, bytes)},
       http_status::content_too_large});
}

void check_room(const msg::object_view& view, const log_head& head, const std::string& job,
                const std::string& method, std::size_t bytes, bool admitted) {
  if (head.moved + head.size + bytes > longest_log)
    refuse_append(job, method, head.moved + head.size, longest_log, bytes);
  if (admitted)
    return;
  if (head.size + bytes > most_logged)
    refuse_append(job, method, head.size, most_logged, bytes);
  const auto all = job_log_room(view);
  if (all + bytes > most_logged_by_all)
    throw api_error(
        {"jobs",
         job,
         method,
         {fmt::format("The logs of all jobs take {} of at most {} bytes; these {} do not fit and were not "
                      "appended. Logs move to disk if there is space for files and no upgrade is unfinished. "
                      "To delete old jobs instead, run: holdfast jobs purge --keep 3",
                      all, most_logged_by_all, bytes)},
         http_status::insufficient_storage});
}

/// Appends `bytes` to the log. An agent sends a line or two a second, so a short last piece is written again
/// with the new bytes. That keeps a log at few pieces, and one write can remove them all.
void append(transaction_draft& draft, std::string_view job, log_head& head, std::string_view bytes) {
  head.movable = head.movable || head.size == 0;
  head.size += bytes.size();
  std::string joined;
  const auto last =
      head.chunks == 0 ? nullptr : draft.base().get(job_logs_prefix, log_piece_key(job, head.end() - 1));
  if (last && last->json.size() < job_log_short) {
    if (auto text = stored_log_piece(draft.base(), job, head.end() - 1)) {
      joined = std::move(*text).append(bytes);
      bytes = joined;
      --head.chunks;
    }
  }
  for (; !bytes.empty(); bytes.remove_prefix(std::min(bytes.size(), job_log_chunk))) {
    draft.put(job_logs_prefix, log_piece_key(job, head.end()),
              json::quoted(net::to_base64(bytes.substr(0, job_log_chunk))));
    ++head.chunks;
  }
}

/// Takes as many pieces from the end of a log as one write may remove.
void shorten(transaction_draft& draft, std::string_view job, log_head head) {
  const auto before = room_of(head);
  for (std::size_t removed = 0; removed < most_pieces_removed; ++removed) {
    --head.chunks;
    const auto piece = stored_log_piece(draft.base(), job, head.end());
    head.size -= std::min(head.size, piece ? piece->size() : 0);
    draft.remove(job_logs_prefix, log_piece_key(job, head.end()));
  }
  head.last = {};
  draft.put(job_logs_prefix, job, to_json(head));
  change_log_room(draft, job, 0, before - room_of(head));
}

} // namespace

void require_job(const msg::object_view& view, const std::string& job) {
  if (!view.get("jobs", job))
    throw api_error(
        {"", "", "ValidationError", {"Job " + job + " does not exist"}, http_status::unprocessable_content});
}

write_plan plan_log_append(const msg::view_ptr& view, const std::string& job, const std::string& method,
                           std::string_view bytes, const log_writer& by) {
  require_job(*view, job);
  auto head = read_log_head(*view, job);
  write_plan plan;
  plan.status = http_status::no_content;
  if (bytes.empty())
    return plan;
  msg::work_meter::spend(bytes.size()); // hashed and encoded in one go
  // The table of idempotency keys forgets within seconds when a whole fleet is writing, so the log remembers its last key.
  const bool keyed = !by.idempotency_key.empty();
  last_put now{bytes.size(), net::sha256_hex(bytes),
               keyed ? "key" + net::sha256_hex(by.idempotency_key).substr(0, 24) : by.instance, by.now.ms};
  transaction_draft draft(view);
  // A job that is deleted meanwhile must not leave a log behind.
  draft.expect_unchanged("jobs", job);
  const bool same_key = !head.last.by.empty() && now.by.starts_with(head.last.by) && has_same_bytes(head.last, now);
  if (!(keyed ? same_key : is_repeat(head.last, now))) {
    check_room(*view, head, job, method, bytes.size(), by.admitted);
    constexpr std::int64_t poll_pause_ms = 500; // the agent sends what a task has printed once a second
    now.recurring = has_same_bytes(head.last, now) &&
                    (head.last.recurring || now.at_ms - head.last.at_ms >= poll_pause_ms);
    const auto before = room_of(head);
    append(draft, job, head, bytes);
    change_log_room(draft, job, room_of(head) - before, 0);
  }
  // A repeat is written down too: the same bytes once more are then a line of their own.
  head.last = now;
  draft.put(job_logs_prefix, job, to_json(head));
  plan.tx = draft.take();
  return plan;
}

void begin_job_log(transaction_draft& draft, std::string_view job, std::string_view text) {
  if (job_log_room(draft.base()) + text.size() > most_logged_by_all)
    return;
  auto head = read_log_head(draft.base(), job);
  const auto before = room_of(head);
  append(draft, job, head, text);
  change_log_room(draft, job, room_of(head) - before, 0);
  draft.put(job_logs_prefix, job, to_json(head));
}

void require_log_room(const msg::object_view& view, const std::string& job, const std::string& method,
                      std::size_t bytes, bool admitted) {
  check_room(view, read_log_head(view, job), job, method, bytes, admitted);
}

bool must_append_wait(const msg::object_view& view, std::string_view job, std::size_t more, msg::log_time now) {
  constexpr std::int64_t moving_ms = 2000; // if nothing moves, the rest of the room is used without delay
  const auto all = job_log_room(view);
  return all + more > most_logged_by_all || read_log_head(view, job).size + more > most_logged ||
         (all >= crowded_log_room && std::abs(now.ms - last_log_move(view).ms) < moving_ms);
}

std::string job_log_heading(const std::string& job) {
  return "Log for Job: " + job + "\n";
}

std::string job_log_pieces(const msg::object_view& view, const std::string& job) {
  require_job(view, job);
  std::string out;
  const auto head = read_log_head(view, job);
  out.reserve(std::min(head.size, most_logged));
  for (std::size_t number = head.first; number < head.end(); ++number) {
    const auto bytes = stored_log_piece(view, job, number);
    if (!bytes)
      throw api_error({"jobs",
                       job,
                       "GET",
                       {fmt::format("Part {} of the job's log cannot be read", number)},
                       http_status::internal_server_error});
    out += *bytes;
  }
  return out;
}

log_removal drop_job_log(transaction_draft& draft, std::string_view job) {
  const auto head = read_log_head(draft.base(), job);
  if (draft.changes() + head.chunks > most_pieces_removed) {
    if (draft.changes() > 0)
      return log_removal::no_room;
    shorten(draft, job, head);
    return log_removal::shortened;
  }
  for (std::size_t number = head.first; number < head.end(); ++number)
    draft.remove(job_logs_prefix, log_piece_key(job, number));
  draft.remove(job_logs_prefix, log_parts_key(job));
  drop_packed_log(draft, job);
  draft.expect_unchanged(job_logs_prefix, job); // also if there is no head: an append would create one
  draft.remove(job_logs_prefix, job);
  if (head.chunks > 0)
    change_log_room(draft, job, 0, room_of(head));
  return log_removal::done;
}

} // namespace holdfast::api
