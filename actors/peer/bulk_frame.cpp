#include "actors/peer/bulk_frame.hpp"

#include "util/wire_fields.hpp"

namespace holdfast::peer {

namespace {

constexpr std::size_t longest_config = std::size_t{1} << 20;
constexpr std::size_t longest_chunk = std::size_t{8} << 20;

void layout(auto& field, wire::is<handled_news> auto& m) {
  if (auto* clock_ms = field.fixed(m.index).trailing(m.clock_ms))
    field.fixed(*clock_ms);
}

/// `members` is the encoded form of `m.meta.members`.
void layout(auto& field, wire::is<msg::snapshot_bytes> auto& m, auto& members) {
  field.fixed(m.meta.id.value, m.meta.index.value, m.meta.term.value, m.meta.size.value);
  field.text(members, longest_config).fixed(m.offset).text(m.bytes, longest_chunk);
}

} // namespace

std::string encode_handled(const handled_news& news) {
  return wire::encode([&](auto& field) { layout(field, news); });
}

std::optional<handled_news> decode_handled(std::string_view body) {
  handled_news out;
  return wire::decode(body, [&](auto& field) { layout(field, out); }) ? std::optional(out) : std::nullopt;
}

std::string encode_chunk(const msg::snapshot_bytes& chunk) {
  const auto members = raft::encode_config(chunk.meta.members);
  return wire::encode([&](auto& field) { layout(field, chunk, members); }, chunk.bytes.size() + 512);
}

std::optional<msg::snapshot_bytes> decode_chunk(std::string_view body, const raft::limits& lim) {
  msg::snapshot_bytes chunk;
  std::string members;
  if (!wire::decode(body, [&](auto& field) { layout(field, chunk, members); }) ||
      chunk.offset > chunk.meta.size.value || chunk.bytes.size() > chunk.meta.size.value - chunk.offset)
    return std::nullopt;
  auto config = raft::decode_config(members, lim);
  if (!std::holds_alternative<raft::config>(config))
    return std::nullopt;
  chunk.meta.members = std::get<raft::config>(std::move(config));
  return chunk;
}

} // namespace holdfast::peer
