#include "store/stream_frame.hpp"

#include "util/wire_fields.hpp"

namespace holdfast::msg {

namespace {

constexpr std::size_t longest_stream_text = 1024;
constexpr std::size_t longest_history = std::size_t{64} << 10;
constexpr std::size_t longest_payload = std::size_t{8} << 20;
constexpr std::uint64_t most_stream_entries = 65'536;
/// No more stands beside the payload of an entry.
constexpr std::size_t around_stream_payload = 16;

auto& layout(auto& field, wire::is<epoch> auto& m) {
  return field.fixed(m.number).text(m.node, longest_stream_text);
}
void layout(auto& field, wire::is<stream::welcome> auto& m) {
  field.fixed(m.version).text(m.node, longest_stream_text).text(m.cluster, longest_stream_text);
  layout(field, m.now).fixed(m.last, m.first).flag(m.counted).text(m.history, longest_history);
}
void layout(auto& field, wire::is<stream::base> auto& m) {
  field.fixed(m.generation, m.index, m.term, m.file_bytes);
}
void layout(auto& field, wire::is<stream::piece> auto& m) {
  field.fixed(m.offset).text(m.bytes, stream_piece_bytes);
}
void layout(auto& field, wire::is<stream::entries> auto& m) {
  layout(field, m.now).fixed(m.first);
  for (auto& entry : field.list(m.what, most_stream_entries))
    field.fixed(entry.term, entry.kind).text(entry.payload, longest_payload);
  field.fixed(m.chain);
}
void layout(auto& field, wire::is<stream::live> auto& m) {
  field.fixed(m.index);
}
void layout(auto& field, wire::is<stream::beat> auto& m) {
  layout(field, m.now).fixed(m.last).zigzag(m.time_ms);
}
void layout(auto& field, wire::is<stream::yield> auto& m) {
  layout(field, m.now).fixed(m.last, m.chain);
}
void layout(auto& field, wire::is<stream::bye> auto& m) {
  field.within(m.code, bye_code::stopping, bye_code::behind).text(m.text, longest_stream_text);
}
void layout(auto& field, wire::is<stream::fetch> auto& m) {
  field.bytes(m.what.id.sha256).varint(m.what.size);
}
void layout(auto& field, wire::is<stream::hello> auto& m) {
  field.fixed(m.version).text(m.node, longest_stream_text).text(m.ha_id, longest_stream_text);
  field.within(m.purpose, stream_purpose::standby, stream_purpose::backup);
  layout(field, m.seen);
  layout(field, m.own).fixed(m.last, m.term, m.chain, m.commands, m.contents, m.generation);
}
void layout(auto& field, wire::is<stream::ack> auto& m) {
  layout(field, m.now).fixed(m.on_disk, m.applied, m.files);
}
void layout(auto& field, wire::is<stream::take> auto& m) {
  layout(field, m.now).flag(m.force);
}
void layout(auto& field, wire::is<stream::held> auto& m) {
  field.bytes(m.what.sha256);
}
void layout(auto& field, wire::is<stream::capacity> auto& m) {
  field.fixed(m.memory, m.disk);
}
void layout(auto& field, wire::is<stream_frame> auto& frame) {
  field.one_of(frame, [&](auto& m) { layout(field, m); });
}

} // namespace

std::string encode_stream(const stream_frame& frame) {
  std::size_t bytes = 0;
  if (const auto* sent = std::get_if<stream::entries>(&frame)) {
    bytes = sent->now.node.size() + 2 * around_stream_payload;
    for (const auto& one : sent->what)
      bytes += around_stream_payload + (one.payload ? one.payload->size() : 0);
  }
  return wire::encode([&](auto& field) { layout(field, frame); }, bytes);
}

std::optional<stream_frame> decode_stream(std::string_view message) {
  stream_frame frame;
  if (message.size() > most_stream_message ||
      !wire::decode(message, [&](auto& field) { layout(field, frame); }))
    return std::nullopt;
  return frame;
}

} // namespace holdfast::msg
