#include "rebar/jobs/log_parts.hpp"

#include "objects/text/stored_json.hpp"
#include "rebar/jobs/job_log.hpp"
#include "rebar/jobs/log_head.hpp"
#include "store/cluster_records.hpp"
#include "util/json_text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::api {
namespace {

bool is_over(const msg::object_view& view, std::string_view job) {
  const auto doc = json::parse_stored(view.get("jobs", job));
  const auto state = doc ? json::text_at(*doc, "State") : std::string_view();
  return state == "finished" || state == "failed";
}

/// Which pieces go, and their text. Nothing when one of them cannot be read: that log stays as it is.
std::optional<log_move> take_pieces(const msg::object_view& view, std::string_view job, const log_head& head,
                                    bool over) {
  log_move out;
  out.job = job;
  out.first = head.first;
  out.end = head.end();
  const auto last = view.get(job_logs_prefix, log_piece_key(job, out.end - 1));
  // The agent's next line rewrites a short last piece, and the move would come to nothing.
  if (!over && out.end - out.first > 1 && last && last->json.size() < job_log_short)
    --out.end;
  const auto ends_with = view.get(job_logs_prefix, log_piece_key(job, out.end - 1));
  if (!ends_with)
    return std::nullopt;
  out.last = ends_with->rev;
  for (auto number = out.first; number < out.end; ++number) {
    const auto piece = stored_log_piece(view, job, number);
    if (!piece)
      return std::nullopt;
    out.text += *piece;
  }
  return out;
}

std::string parts_text(const std::vector<msg::blob>& parts) {
  std::string out;
  for (const auto& part : parts)
    out += fmt::format(R"({}{{"Sha256":"{}","Size":{}}})", out.empty() ? "" : ",", msg::to_string(part.id),
                       part.size);
  return "{\"Parts\":[" + out + "]}";
}

} // namespace

std::optional<log_move> next_log_move(const msg::object_view& view, std::string_view after) {
  // Release 0.1.0 cannot read a moved log, so its logs stay while a rollback is possible, unless one is about to overflow.
  const auto global = view.get(msg::cluster_prefix, msg::global_key);
  rapidjson::Document doc;
  const bool may_roll_back =
      !global || !msg::parse_object(global->json, doc) || msg::number_at(doc, "Format") < 2;
  std::optional<log_move> out;
  view.scan(job_logs_prefix, after, [&](std::string_view key, const msg::object_ref& object) {
    if (key == after || key.find('/') != std::string_view::npos) // a piece, or the list of parts
      return true;
    const auto head = parse_log_head(object);
    // 0.1.0 wrote logs of more pieces than one write may remove: they stay.
    if (head.size < short_log || head.chunks == 0 || head.chunks > most_pieces_removed)
      return true;
    const bool over = is_over(view, key);
    if (may_roll_back && !head.movable && (over || head.size + most_appended <= most_logged))
      return true;
    if (over || head.size >= long_log)
      out = take_pieces(view, key, head, over);
    return !out;
  });
  return out;
}

write_plan plan_log_part(const msg::view_ptr& view, const log_move& moved, const msg::blob& part) {
  write_plan plan;
  auto head = read_log_head(*view, moved.job);
  const auto last = view->get(job_logs_prefix, log_piece_key(moved.job, moved.end - 1));
  if (head.first != moved.first || !last || last->rev != moved.last)
    return plan;
  transaction_draft draft(view);
  for (auto number = moved.first; number < moved.end; ++number)
    draft.remove(job_logs_prefix, log_piece_key(moved.job, number));
  const auto before = room_of(head);
  head.size -= std::min(head.size, moved.text.size());
  head.chunks -= moved.end - moved.first;
  head.first = moved.end;
  head.moved += part.size;
  auto parts = log_parts(*view, moved.job);
  parts.push_back(part);
  draft.put(job_logs_prefix, moved.job, to_json(head));
  draft.put(job_logs_prefix, log_parts_key(moved.job), parts_text(parts));
  change_log_room(draft, moved.job, 0, before - room_of(head));
  plan.tx = draft.take();
  return plan;
}

std::string log_parts_key(std::string_view job) {
  return std::string(job) + "/parts";
}

std::vector<msg::blob> log_parts(const msg::object_view& view, std::string_view job) {
  const auto stored = view.get(job_logs_prefix, log_parts_key(job));
  return stored ? msg::blobs_named_by(job_logs_prefix, stored->json) : std::vector<msg::blob>();
}

} // namespace holdfast::api
