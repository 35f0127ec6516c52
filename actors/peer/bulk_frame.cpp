#include "actors/peer/bulk_frame.hpp"

#include "util/wire.hpp"

namespace holdfast::peer {

namespace {

constexpr std::size_t longest_config = std::size_t{1} << 20;
constexpr std::size_t longest_chunk = std::size_t{8} << 20;

} // namespace

std::string encode_handled(const handled_news& news) {
  msg::byte_buffer bytes;
  msg::wire_writer out{bytes};
  out.u64(news.index);
  if (news.clock_ms)
    out.u64(static_cast<std::uint64_t>(*news.clock_ms));
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::optional<handled_news> decode_handled(std::string_view body) {
  msg::wire_reader in{msg::as_bytes(body)};
  handled_news out;
  out.index = in.u64();
  if (!in.at_end())
    out.clock_ms = static_cast<std::int64_t>(in.u64());
  return in.ok() && in.at_end() ? std::optional(out) : std::nullopt;
}

std::string encode_chunk(const msg::snapshot_bytes& chunk) {
  msg::byte_buffer bytes;
  bytes.reserve(chunk.bytes.size() + 512);
  msg::wire_writer out{bytes};
  out.u64(chunk.meta.id.value);
  out.u64(chunk.meta.index.value);
  out.u64(chunk.meta.term.value);
  out.u64(chunk.meta.size.value);
  out.text(raft::encode_config(chunk.meta.members));
  out.u64(chunk.offset);
  out.text(chunk.bytes);
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::optional<msg::snapshot_bytes> decode_chunk(std::string_view body, const raft::limits& lim) {
  msg::wire_reader in{msg::as_bytes(body)};
  msg::snapshot_bytes chunk;
  chunk.meta.id = {in.u64()};
  chunk.meta.index = {in.u64()};
  chunk.meta.term = {in.u64()};
  chunk.meta.size = {in.u64()};
  const auto members = in.text(longest_config);
  chunk.offset = in.u64();
  const auto bytes = in.text(longest_chunk);
  if (!in.ok() || !in.at_end() || chunk.offset > chunk.meta.size.value ||
      bytes.size() > chunk.meta.size.value - chunk.offset)
    return std::nullopt;
  auto config = raft::decode_config(members, lim);
  if (!std::holds_alternative<raft::config>(config))
    return std::nullopt;
  chunk.meta.members = std::get<raft::config>(std::move(config));
  chunk.bytes = std::string{bytes};
  return chunk;
}

} // namespace holdfast::peer
