#include "store/entry_kinds.hpp"

#include "util/uuid.hpp"

namespace holdfast::msg {
namespace {

constexpr std::uint8_t payload_version = 1;

activation read_activation(wire_reader& r) {
  activation act;
  const byte_view id = r.raw(act.node.bytes.size());
  for (std::size_t i = 0; i < id.size(); ++i)
    act.node.bytes[i] = static_cast<std::uint8_t>(id[i]);
  act.epoch = r.u64();
  return act;
}

log_command read_small(entry_kind kind, wire_reader& r) {
  switch (kind) {
  case entry_kind::compact:
    return compact_mark{r.u64()};
  case entry_kind::state_hash: {
    state_hash_mark mark;
    mark.index = r.u64();
    mark.digest.commands = r.u64();
    mark.digest.contents = r.u64();
    return mark;
  }
  case entry_kind::version_gate:
    return version_gate{r.u32()};
  case entry_kind::activate:
    return read_activation(r);
  case entry_kind::command:
    break;
  }
  r.refuse();
  return {};
}

} // namespace

std::optional<node_uid> parse_node_uid(std::string_view text) {
  const auto bytes = parse_uuid(text);
  return bytes ? std::optional(node_uid{*bytes}) : std::nullopt;
}

std::string to_string(const node_uid& id) {
  return uuid_text(id.bytes);
}

void encode(const compact_mark& mark, byte_buffer& out) {
  wire_writer w{out};
  w.u8(payload_version);
  w.u64(mark.generation);
}

void encode(const state_hash_mark& mark, byte_buffer& out) {
  wire_writer w{out};
  w.u8(payload_version);
  w.u64(mark.index);
  w.u64(mark.digest.commands);
  w.u64(mark.digest.contents);
}

void encode(const version_gate& gate, byte_buffer& out) {
  wire_writer w{out};
  w.u8(payload_version);
  w.u32(gate.format);
}

void encode(const activation& act, byte_buffer& out) {
  wire_writer w{out};
  w.u8(payload_version);
  w.raw(std::as_bytes(std::span{act.node.bytes}));
  w.u64(act.epoch);
}

decoded_entry decode_entry(std::uint8_t kind, byte_view payload, const transaction_limits& limits,
                           const std::shared_ptr<const void>& owner) {
  const auto known = static_cast<entry_kind>(kind);
  if (known == entry_kind::command) {
    auto decoded = decode_transaction(payload, limits, owner);
    return {.error = decoded.error, .unknown_kind = false, .command = std::move(decoded.tx)};
  }
  if (kind < static_cast<std::uint8_t>(entry_kind::command) ||
      kind > static_cast<std::uint8_t>(entry_kind::activate))
    return {.error = codec_error::malformed, .unknown_kind = true, .command = {}};
  wire_reader r{payload};
  const std::uint8_t version = r.u8();
  if (r.ok() && version != payload_version)
    return {.error = codec_error::unknown_version, .unknown_kind = false, .command = {}};
  decoded_entry result;
  result.command = read_small(known, r);
  result.error = to_codec_error(r.fault());
  if (result.error == codec_error::none && !r.at_end())
    result.error = codec_error::trailing_bytes;
  return result;
}

} // namespace holdfast::msg
