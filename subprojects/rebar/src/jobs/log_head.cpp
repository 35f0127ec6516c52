#include "rebar/jobs/log_head.hpp"

#include "objects/text/stored_json.hpp"
#include "rebar/jobs/job_log.hpp"
#include "rebar/jobs/log_parts.hpp"
#include "util/base64.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace holdfast::api {
namespace {

constexpr std::string_view moved_room_key = "moved";
constexpr std::string_view last_move_key = "last-move";

/// Appends of different jobs must not wait for one counter: it is kept in 256 parts (FNV-1a of the key).
std::string shard_of(std::string_view job) {
  std::uint32_t hash = 2166136261U;
  for (const char c : job)
    hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
  return fmt::format("{:02x}", (hash ^ (hash >> 8U) ^ (hash >> 16U)) & 0xffU);
}

std::size_t parse_room(std::string_view text) {
  std::size_t out = 0;
  std::from_chars(text.data(), text.data() + text.size(), out);
  return out;
}

} // namespace

log_head parse_log_head(const msg::object_ref& stored) {
  const auto doc = json::parse_stored(stored);
  if (!doc)
    return {};
  const json::value& head = *doc;
  log_head out{json::number_at(head, "Size"),
               json::number_at(head, "Chunks"),
               json::number_at(head, "First"),
               json::number_at(head, "Moved"),
               {}};
  out.movable = out.moved != 0 || json::flag_at(head, "Movable");
  if (const auto* last = json::member(head, "Last"))
    out.last = {json::number_at(*last, "Bytes"), std::string(json::text_at(*last, "Sha256")),
                std::string(json::text_at(*last, "By")),
                static_cast<std::int64_t>(json::number_at(*last, "At")), json::flag_at(*last, "Recurring")};
  return out;
}

log_head read_log_head(const msg::object_view& view, std::string_view job) {
  if (const auto stored = view.get(job_logs_prefix, job))
    return parse_log_head(stored);
  auto packed = read_packed_log(view, job);
  log_head out;
  if (packed.slices.empty())
    return out;
  for (const auto& slice : packed.slices)
    out.moved += slice.size;
  for (const auto& part : log_parts(view, job))
    out.moved += part.size;
  out.last = std::move(packed.last);
  return out;
}

std::string to_json(const log_head& head) {
  const auto moved = head.moved == 0 ? std::string(head.movable ? R"("Movable":true,)" : "")
                                     : fmt::format(R"("First":{},"Moved":{},)", head.first, head.moved);
  return fmt::format(R"({{"Size":{},"Chunks":{},{}"Last":{{"Bytes":{},"Sha256":"{}","By":"{}","At":{}{}}}}})",
                     head.size, head.chunks, moved, head.last.bytes, head.last.sha256, head.last.by,
                     head.last.at_ms, head.last.recurring ? R"(,"Recurring":true)" : "");
}

std::string log_piece_key(std::string_view job, std::size_t number) {
  return fmt::format("{}/{:08}", job, number);
}

std::optional<std::string> stored_log_piece(const msg::object_view& view, std::string_view job,
                                            std::size_t number) {
  const auto doc = json::parse_stored(view.get(job_logs_prefix, log_piece_key(job, number)));
  return doc ? net::from_base64(json::text(*doc)) : std::nullopt;
}

std::size_t room_of(const log_head& head) {
  return head.size + head.chunks * job_log_piece_cost;
}

void change_log_room(transaction_draft& draft, std::string_view job, std::size_t more, std::size_t less) {
  const auto shard = shard_of(job);
  const auto stored = draft.get(job_log_room_prefix, shard);
  const auto before = (stored ? parse_room(*stored) : 0) + more;
  draft.put(job_log_room_prefix, shard, std::to_string(before - std::min(before, less)));
}

void count_moved_room(transaction_draft& draft, std::size_t freed, msg::log_time now) {
  const auto stored = draft.base().get(job_log_room_prefix, moved_room_key);
  const std::uint64_t before = stored ? msg::number_of(*stored) : 0;
  draft.put(job_log_room_prefix, moved_room_key,
            std::to_string(before - std::min(freed, job_log_room(draft.base()))));
  draft.put(job_log_room_prefix, last_move_key, fmt::format(R"({{"At":{}}})", now.ms));
}

msg::log_time last_log_move(const msg::object_view& view) {
  const auto doc = json::parse_stored(view.get(job_log_room_prefix, last_move_key));
  return {doc ? json::integer_at(*doc, "At") : 0};
}

std::size_t job_log_room(const msg::object_view& view) {
  // Deleting a log that was never counted can make the sum negative.
  const auto sum = static_cast<std::int64_t>(view.sum(job_log_room_prefix));
  return static_cast<std::size_t>(std::max<std::int64_t>(sum, 0));
}

} // namespace holdfast::api
