#include "store/member_summary.hpp"

#include "util/utf8_repair.hpp"
#include "util/wire_fields.hpp"

#include <raft/limits.hpp>

namespace holdfast::msg {

namespace {

constexpr std::size_t most_summaries = raft::limits{}.max_members;
constexpr std::size_t longest_summary_id = 36;
constexpr std::size_t longest_summary_digest = 1024;
constexpr std::size_t longest_departure_text = 512;
constexpr std::size_t longest_link_trouble = 160;

/// Texts may be cut within a character, so the receiver repairs them.
void summary_text(wire::encoder& field, const std::string& text, std::size_t most) {
  field.text(std::string_view(text).substr(0, most), most);
}
void summary_text(wire::decoder& field, std::string& text, std::size_t most) {
  field.text(text, most);
  text = as_utf8(text);
}

bool summary_digest(wire::encoder& field, const member_digest& digest) {
  field.text(encode_digest({digest, {}}), longest_summary_digest);
  return true;
}
bool summary_digest(wire::decoder& field, member_digest& digest) {
  std::string bytes;
  field.text(bytes, longest_summary_digest);
  const auto frame = decode_digest(bytes);
  digest = frame ? frame->digest : member_digest{};
  return frame.has_value();
}

/// False if a digest is malformed.
bool summaries_layout(auto& field, wire::is<std::vector<member_summary>> auto& summaries) {
  bool valid = true;
  for (auto& one : field.list(summaries, most_summaries)) {
    summary_text(field, one.id, longest_summary_id);
    field.varint(one.age_ms);
    summary_text(field, one.active_id, longest_summary_id);
    field.varint(one.durable_index);
    valid = summary_digest(field, one.digest) && valid;
    summary_text(field, one.leaving.user, longest_departure_text);
    summary_text(field, one.leaving.reason, longest_departure_text);
    field.varint(one.leaving.stopped_ms);
    for (auto& link : field.list(one.links, most_summaries)) {
      summary_text(field, link.peer, longest_summary_id);
      field.fixed(link.quality.condition).varint(link.quality.round_trip_us).fixed(link.quality.loss_percent);
      summary_text(field, link.trouble, longest_link_trouble);
    }
  }
  return valid;
}

} // namespace

link_quality member_summary::link_to(std::string_view peer) const {
  const auto found = std::ranges::find(links, peer, &link_summary::peer);
  return found == links.end() ? link_quality{} : found->quality;
}

std::string encode_summaries(const std::vector<member_summary>& summaries) {
  return wire::encode([&](auto& field) { summaries_layout(field, summaries); });
}

std::optional<std::vector<member_summary>> decode_summaries(std::string_view bytes) {
  std::vector<member_summary> out;
  bool digests_valid = false;
  const auto layout = [&](auto& field) { digests_valid = summaries_layout(field, out); };
  if (!wire::decode(bytes, layout, wire::trailing_bytes::ignore) || !digests_valid)
    return std::nullopt;
  for (auto& one : out) {
    for (auto& link : one.links) {
      if (link.quality.condition > link_condition::down) // of a later release
        link.quality.condition = link_condition::unknown;
    }
  }
  return out;
}

} // namespace holdfast::msg
