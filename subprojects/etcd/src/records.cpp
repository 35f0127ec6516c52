#include "etcd/records.hpp"

#include "util/wire.hpp"

#include <cassert>
#include <charconv>

namespace holdfast::etcd {

namespace {

void append_big_endian(std::string& out, std::uint64_t value, unsigned size) {
  while (size-- > 0)
    out.push_back(static_cast<char>(value >> (8U * size)));
}

std::uint64_t read_big_endian(std::string_view bytes) {
  std::uint64_t out = 0;
  for (const char byte : bytes)
    out = out << 8U | static_cast<unsigned char>(byte);
  return out;
}

std::string text_of(const msg::byte_buffer& bytes, std::string_view tail = {}) {
  std::string out;
  out.reserve(bytes.size() + tail.size());
  return std::move(out.append(reinterpret_cast<const char*>(bytes.data()), bytes.size()).append(tail));
}

template <class... Numbers>
void write_varints(msg::byte_buffer& bytes, Numbers... numbers) {
  msg::wire_writer out(bytes);
  (out.varint(static_cast<std::uint64_t>(numbers)), ...);
}

template <class... Numbers>
void read_varints(msg::wire_reader& in, Numbers&... numbers) {
  ((numbers = static_cast<Numbers>(in.varint())), ...);
}

/// The one list of the head's fields, in stored order.
template <class Head, class Visitor>
void visit_head_fields(Head& head, Visitor visit) {
  visit(head.revision, head.compacted, head.retained, head.swept.revision, head.swept.ordinal,
        head.cluster_id, head.term, head.line.restore, head.line.cluster, head.line.epoch, head.keys,
        head.leases, head.bytes, head.live_bytes, head.quota, head.importing, head.import_id,
        head.import_start, head.import_revision);
}

constexpr std::size_t usual_header_bytes = 96;

} // namespace

std::string encode_position(position at) {
  std::string out;
  append_big_endian(out, static_cast<std::uint64_t>(at.revision), 8);
  append_big_endian(out, at.ordinal, 4);
  return out;
}

position decode_position(std::string_view bytes) {
  return {static_cast<std::int64_t>(read_big_endian(bytes.substr(0, 8))),
          static_cast<std::uint32_t>(read_big_endian(bytes.substr(8, 4)))};
}

msg::object_ref encode_version(const key_version& version) {
  msg::byte_buffer bytes;
  bytes.reserve(usual_header_bytes);
  write_varints(bytes, version.previous.revision, version.previous.ordinal, version.create_revision,
                version.mod_revision, version.version);
  msg::wire_writer out(bytes);
  out.zigzag(version.lease);
  out.text(version.name);
  return {text_of(bytes), version.value, msg::revision{}};
}

key_version decode_version(position at, msg::object_ref record) {
  key_version out{.at = at};
  msg::wire_reader in(msg::as_bytes(record->json));
  read_varints(in, out.previous.revision, out.previous.ordinal, out.create_revision, out.mod_revision,
               out.version);
  out.lease = in.zigzag();
  out.name = in.text(record->json.size());
  assert(in.ok());
  out.value = record->json.substr(in.position());
  out.record = std::move(record);
  return out;
}

std::string encode_key_entry(const key_version& newest) {
  return encode_position(newest.at) + static_cast<char>(newest.is_deletion());
}

std::string encode_lease(const lease_record& lease) {
  msg::byte_buffer bytes;
  write_varints(bytes, lease.ttl_s, lease.keys, lease.name_bytes);
  return text_of(bytes);
}

lease_record decode_lease(std::string_view bytes) {
  lease_record out;
  msg::wire_reader in(msg::as_bytes(bytes));
  read_varints(in, out.ttl_s, out.keys, out.name_bytes);
  assert(in.ok());
  return out;
}

std::string encode_lease_id(std::int64_t id) {
  std::string out;
  append_big_endian(out, static_cast<std::uint64_t>(id), 8);
  return out;
}

std::int64_t decode_lease_id(std::string_view bytes) {
  return static_cast<std::int64_t>(read_big_endian(bytes.substr(0, 8)));
}

std::string encode_deletion(const deferred_deletion& deletion) {
  msg::byte_buffer bytes;
  msg::wire_writer(bytes).text(deletion.key);
  return encode_lease_id(deletion.lease) + text_of(bytes, deletion.range_end);
}

deferred_deletion decode_deletion(position next, std::string_view bytes) {
  deferred_deletion out{next, decode_lease_id(bytes)};
  bytes.remove_prefix(sizeof out.lease);
  msg::wire_reader in(msg::as_bytes(bytes));
  out.key = in.text(bytes.size());
  assert(in.ok());
  out.range_end = bytes.substr(in.position());
  return out;
}

std::string encode_head(const head_record& head) {
  msg::byte_buffer bytes;
  bytes.reserve(usual_header_bytes);
  visit_head_fields(head, [&bytes](auto... fields) { write_varints(bytes, fields...); });
  return text_of(bytes);
}

head_record decode_head(std::string_view bytes) {
  head_record out;
  msg::wire_reader in(msg::as_bytes(bytes));
  visit_head_fields(out, [&in](auto&... fields) { read_varints(in, fields...); });
  assert(in.ok());
  return out;
}

std::string_view lock_name_of(std::string_view key, std::int64_t lease) {
  const auto slash = key.rfind('/');
  std::array<char, 17> digits{};
  const auto* end = std::to_chars(digits.begin(), digits.end(), lease, 16).ptr;
  const bool matches =
      slash != std::string_view::npos && key.substr(slash + 1) == std::string_view(digits.data(), end);
  return matches ? key.substr(0, slash) : std::string_view();
}

} // namespace holdfast::etcd
