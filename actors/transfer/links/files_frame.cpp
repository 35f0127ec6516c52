#include "actors/transfer/links/files_frame.hpp"

#include "util/wire_fields.hpp"

namespace holdfast::transfer {

namespace {

constexpr std::uint8_t frame_version = 1;
constexpr std::size_t longest_text = 1024; ///< ids, users and keys of the store

void layout(auto& field, wire::is<frames::state, frames::root_failed> auto& m) {
  auto& what = m.what;
  field.varint(what.free_bytes, what.names, what.bytes, what.missing, what.missing_bytes, what.settled);
  field.flag(what.full);
}
void layout(auto& field, wire::is<frames::offer> auto& m) {
  for (auto* text : {&m.upload, &m.principal, &m.prefix, &m.key})
    field.text(*text, longest_text);
  if (auto* length = field.optional(m.length))
    field.varint(*length);
  if (auto* expected = field.optional(m.expected))
    field.bytes(expected->sha256);
  field.flag(m.resumable).text(m.from, longest_text);
}
void layout(auto& field, wire::is<frames::whole> auto& m) {
  field.text(m.upload, longest_text).bytes(m.what.id.sha256).varint(m.what.size);
}
void layout(auto& field, wire::is<frames::held, frames::who> auto& m) {
  for (auto& id : field.list(m.ids, most_frame_blobs))
    field.bytes(id.sha256);
}
void layout(auto& field, wire::is<frames::drop> auto& m) {
  field.text(m.upload, longest_text);
}
void layout(auto& field, wire::is<frames::doubt, frames::damaged> auto& m) {
  field.bytes(m.id.sha256);
}
void layout(auto& field, wire::is<frames::unpack> auto& m) {
  field.bytes(m.archive.id.sha256).varint(m.archive.size);
}
void layout(auto& field, wire::is<frames::probe, frames::echo> auto& m) {
  field.varint(m.stamp_us);
}
void layout(auto& field, wire::is<frames::progress> auto& m) {
  field.text(m.upload, longest_text).varint(m.bytes);
}
void layout(auto&, wire::is<frames::check_root> auto&) {}
void layout(auto& field, wire::is<files_frame> auto& frame) {
  const auto body = [&](auto& m) { layout(field, m); };
  field.constant(frame_version).one_of(frame, body, 1);
}

} // namespace

std::string encode_frame(const files_frame& frame) {
  return wire::encode([&](auto& field) { layout(field, frame); });
}

std::optional<files_frame> decode_frame(std::string_view body) {
  files_frame frame;
  if (body.size() > most_frame_bytes || !wire::decode(body, [&](auto& field) { layout(field, frame); }))
    return std::nullopt;
  return frame;
}

} // namespace holdfast::transfer
