#include "rebar/jobs/log_parts.hpp"

#include "rebar/jobs/job_log.hpp"
#include "util/http_status.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::api {
namespace {

/// Returns the head that remains, and adds to `freed`. Nothing: these pieces have changed, or are gone.
std::optional<log_head> remove_moved_pieces(transaction_draft& draft, const log_move& moved,
                                            std::size_t& freed) {
  auto head = read_log_head(draft.base(), moved.job);
  const auto last = draft.base().get(job_logs_prefix, log_piece_key(moved.job, moved.end - 1));
  if (head.first != moved.first || !last || last->rev != moved.last)
    return std::nullopt;
  for (auto number = moved.first; number < moved.end; ++number)
    draft.remove(job_logs_prefix, log_piece_key(moved.job, number));
  const auto before = room_of(head);
  head.size -= std::min(head.size, moved.text.size());
  head.chunks -= moved.end - moved.first;
  head.first = moved.end;
  head.moved += moved.text.size();
  freed += before - room_of(head);
  return head;
}

} // namespace

msg::transaction plan_log_part(const msg::view_ptr& view, const log_move& moved, const msg::blob& part,
                               msg::log_time now) {
  transaction_draft draft(view);
  std::size_t freed = 0;
  const auto head = remove_moved_pieces(draft, moved, freed);
  if (!head)
    return {};
  auto parts = log_parts(*view, moved.job);
  parts.push_back(part);
  draft.put(job_logs_prefix, moved.job, to_json(*head));
  put_log_parts(draft, moved.job, parts);
  if (format_has_packs(*view))
    count_moved_room(draft, freed, now);
  else
    change_log_room(draft, moved.job, 0, freed);
  return draft.take();
}

msg::transaction plan_log_slices(const msg::view_ptr& view, std::span<const log_move> moves,
                                 const log_pack& pack, msg::log_time now) {
  transaction_draft draft(view);
  std::size_t freed = 0;
  std::uint64_t live = 0;
  for (const auto& moved : moves) {
    const auto head = remove_moved_pieces(draft, moved, freed);
    if (!head)
      continue;
    auto log = read_packed_log(*view, moved.job);
    log.slices.push_back({pack.id, moved.offset, moved.text.size(), log_parts(*view, moved.job).size()});
    log.last = head->last;
    put_packed_log(draft, moved.job, log);
    if (head->chunks == 0)
      draft.remove(job_logs_prefix, moved.job);
    else
      draft.put(job_logs_prefix, moved.job, to_json(*head));
    live += moved.text.size();
  }
  if (live == 0 || !format_has_packs(*view) || !retain_pack(draft, pack, live))
    return {};
  count_moved_room(draft, freed, now);
  return draft.take();
}

std::string lay_out_pack(std::span<log_move> moves) {
  std::string out;
  for (auto& moved : moves) {
    moved.offset = out.size();
    out += moved.text;
  }
  return out;
}

std::string log_parts_key(std::string_view job) {
  return std::string(job) + "/parts";
}

std::vector<msg::blob> log_parts(const msg::object_view& view, std::string_view job) {
  const auto stored = view.get(job_logs_prefix, log_parts_key(job));
  return stored ? msg::blobs_named_by(job_logs_prefix, stored->json) : std::vector<msg::blob>();
}

void put_log_parts(transaction_draft& draft, std::string_view job, const std::vector<msg::blob>& parts) {
  std::string out;
  for (const auto& part : parts)
    out += fmt::format(R"({}{{"Sha256":"{}","Size":{}}})", out.empty() ? "" : ",", msg::to_string(part.id),
                       part.size);
  draft.put(job_logs_prefix, log_parts_key(job), "{\"Parts\":[" + out + "]}");
}

std::vector<log_extent> log_extents(const msg::object_view& view, const std::string& job) {
  const auto parts = log_parts(view, job);
  const auto packed = read_packed_log(view, job);
  std::vector<log_extent> out;
  std::size_t next = 0;
  const auto add_parts = [&](std::size_t end) {
    for (; next < std::min(end, parts.size()); ++next)
      out.push_back({parts[next], 0, parts[next].size});
  };
  for (const auto& slice : packed.slices) {
    add_parts(slice.parts_before);
    const auto file = pack_file(view, slice.pack);
    if (!file)
      throw api_error(
          {"jobs",
           job,
           "GET",
           {fmt::format("The job's log refers to pack {:012x}, which does not exist", slice.pack)},
           http_status::internal_server_error});
    out.push_back({*file, slice.offset, slice.size});
  }
  add_parts(parts.size());
  return out;
}

} // namespace holdfast::api
