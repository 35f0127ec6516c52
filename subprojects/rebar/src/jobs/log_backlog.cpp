#include "rebar/jobs/log_backlog.hpp"

#include "objects/text/stored_json.hpp"
#include "rebar/jobs/job_log.hpp"
#include "store/cluster_records.hpp"
#include "store/derived/outline.hpp"

#include <algorithm>
#include <cstdlib>

namespace holdfast::api {
namespace {

/// Bounds the transaction. Release 0.1.0 wrote a piece for each append.
constexpr std::size_t most_pieces_moved = 1000;

struct due_log {
  std::string_view job;
  log_head head;
  bool settled = false; ///< no further append is expected
};

enum class log_destination : std::uint8_t { store, pack, file };

class move_policy {
public:
  move_policy(const msg::object_view& view, std::size_t logs)
      : view_(view), room_(job_log_room(view)), average_(room_ / std::max<std::size_t>(logs, 1)),
        packs_(format_has_packs(view)) {
    const auto global = json::parse_stored(view.get(msg::cluster_prefix, msg::global_key));
    may_roll_back_ =
        (!global || json::number_at(*global, "Format") < 2) && !(packs_ && room_ >= crowded_log_room);
  }

  [[nodiscard]] log_destination destination(const due_log& log) const {
    const auto& head = log.head;
    // Release 0.1.0 cannot read a moved log, so its logs stay while a rollback is possible, unless they are in the way.
    if (may_roll_back_ && !head.movable && (log.settled || head.size + most_appended <= most_logged))
      return log_destination::store;
    if (!log.settled && head.size < long_log && !is_displaced(head))
      return log_destination::store;
    if (packs_ && head.size < separate_log && read_packed_log(view_, log.job).slices.size() < most_slices)
      return log_destination::pack;
    return head.size >= short_log ? log_destination::file : log_destination::store;
  }

private:
  /// Each move costs memory for good, so a running job's moves grow with its log while there is room.
  [[nodiscard]] bool is_displaced(const log_head& head) const {
    const auto least = room_ >= most_logged_by_all / 2
                           ? short_log
                           : std::clamp<std::size_t>(head.moved / 32, short_log, separate_log);
    return room_ > log_room_target && room_of(head) >= average_ && head.size >= least;
  }

  const msg::object_view& view_;
  std::size_t room_;
  std::size_t average_;
  bool packs_;
  bool may_roll_back_ = false;
};

bool is_log_settled(const msg::object_view& view, std::string_view job, const log_head& head,
                    msg::log_time now) {
  const auto stored = view.get("jobs", job);
  if (!stored || std::abs(now.ms - head.last.at_ms) >= idle_log_ms)
    return true;
  const auto state = msg::field_text(*stored, "State");
  return state == R"("finished")" || state == R"("failed")";
}

/// Nothing if a piece cannot be read: that log stays as it is.
std::optional<log_move> take_pieces(const msg::object_view& view, const due_log& log) {
  auto end = log.head.end();
  const auto last = view.get(job_logs_prefix, log_piece_key(log.job, end - 1));
  // The agent's next line rewrites a short last piece, and the move would come to nothing.
  if (!log.settled && log.head.chunks > 1 && last && last->json.size() < job_log_short)
    --end;
  log_move out;
  out.job = log.job;
  out.first = log.head.first;
  end = std::min(end, out.first + (log.settled ? most_pieces_moved : most_pieces_in_line));
  for (out.end = out.first; out.end < end && out.text.size() < most_logged; ++out.end) {
    const auto piece = stored_log_piece(view, log.job, out.end);
    if (!piece || piece->empty())
      return std::nullopt;
    out.text += *piece;
  }
  out.last = view.get(job_logs_prefix, log_piece_key(log.job, out.end - 1))->rev;
  return out;
}

struct due_logs {
  std::vector<due_log> logs;
  std::size_t bytes = 0;
  std::size_t pieces = 0;

  void add(const due_log& log) {
    logs.push_back(log);
    bytes += log.head.size;
    pieces += log.head.chunks;
  }

  [[nodiscard]] bool fill_a_pack() const { return bytes >= pack_bytes || pieces >= pack_logs; }

  [[nodiscard]] std::vector<log_move> take(const msg::object_view& view) const {
    std::vector<log_move> out;
    for (const auto& log : logs)
      if (auto taken = take_pieces(view, log))
        out.push_back(std::move(*taken));
    return out;
  }
};

} // namespace

void log_backlog::follow(const msg::object_view& view) {
  if (view.lineage() != lineage_)
    seen_ = {};
  view.scan_newer(job_logs_prefix, "", seen_, [this](std::string_view key, const msg::object_ref&) {
    const auto slash = key.find('/');
    if (slash != std::string_view::npos && !msg::may_name_blobs(job_logs_prefix, key)) // a piece
      jobs_.emplace(key.substr(0, slash));
    return true;
  });
  seen_ = view.last_change(job_logs_prefix);
  lineage_ = view.lineage();
  std::erase_if(jobs_, [&view](const std::string& job) { return !view.get(job_logs_prefix, job); });
}

log_batch log_backlog::next(const msg::object_view& view, msg::log_time now) {
  follow(view);
  const move_policy policy(view, jobs_.size());
  due_logs separate;
  due_logs packed;
  auto at = jobs_.upper_bound(last_);
  for (auto left = jobs_.size(); left > 0 && !packed.fill_a_pack(); --left) {
    if (at == jobs_.end())
      at = jobs_.begin();
    due_log log{*at, read_log_head(view, *at)};
    if (log.head.chunks == 0) {
      at = jobs_.erase(at);
      continue;
    }
    ++at;
    log.settled = is_log_settled(view, log.job, log.head, now);
    const auto to = policy.destination(log);
    if (to == log_destination::pack)
      packed.add(log);
    else if (to == log_destination::file && separate.bytes < most_logged)
      separate.add(log);
  }
  log_batch out{separate.take(view), {}};
  if (packed.fill_a_pack()) {
    out.packed = packed.take(view);
    last_ = packed.logs.back().job;
  } else if (!separate.logs.empty()) {
    last_ = separate.logs.back().job;
  }
  return out;
}

} // namespace holdfast::api
