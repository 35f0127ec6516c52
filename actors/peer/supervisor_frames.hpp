// The body of a frame_supervise. Fields as in util/wire.hpp:
//
//   u8      0 for a report, 1 for an order
//   varint  run
//   report: u8 leads, u8 count, and for each actor u8 part, u8 condition, varint life, varint repairs,
//           varint waited (ms), text reason, text daemon_restart_refusal
//   order:  u8 part, varint life, varint repairs, u8 step, text note
//
// A later release may append bytes, and may report parts and conditions that this one skips. Pure; fuzzed.
#pragma once

#include "messages/escalation.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace holdfast::peer {

/// Texts are shortened, and characters outside printable ASCII replaced.
[[nodiscard]] std::string encode_supervisor_message(const msg::supervisor_message& message);
/// Nothing if it is malformed or of an unknown kind.
[[nodiscard]] std::optional<msg::supervisor_message> decode_supervisor_message(std::string_view body);

} // namespace holdfast::peer
