// Bytes of raft messages and of configuration entries. All integers little-endian, fixed width.
//
// A message:
//
//   u8   protocol version, checked first: a version that is not spoken is not parsed any further
//          1  every message
//          2  a heartbeat that ends with the lease (u64 microseconds, not zero)
//   u8   body type: position in message_body, from 1
//   16   cluster
//   16   from
//   16   to
//   u64  term of the sender
//   ..   body: the fields of the struct in message.hpp in order
//
// Forms of the fields:
//
//   bool                                           u8 0|1
//   index, term, counter, byte count, snapshot id  u64
//   cluster and node id                            u64 high, u64 low
//   duration                                       u64 microseconds
//   string                                         u32 length + bytes
//   list                                           u32 count + elements
//   entry                                          u64 term, u64 index, u8 kind, u32 length + payload
//   config                                         u8 joint, list of member, list of removed ids (16 each)
//   member                                         16 id, u8 flags, string address
//                                                  flags: 1 voter, 2 outgoing, 4 leaving, 8 observer
//
// The payload of a kind_config entry: u8 format 1, then the config.
//
// Nothing may follow. Counts and lengths are checked against limits and against the bytes that are left
// before anything is allocated. Integrity is the business of the transport (TLS) and of the log (its record
// checksums).
#pragma once

#include <raft/config.hpp>
#include <raft/message.hpp>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace holdfast::raft {

enum class decode_error : std::uint8_t {
  truncated,
  trailing_bytes,
  bad_version,
  bad_type,
  bad_value,
  too_large
};
[[nodiscard]] const char* to_string(decode_error e);

/// Appends to `to`.
void encode(const message& m, std::string& to);
[[nodiscard]] std::string encode(const message& m);
[[nodiscard]] std::variant<message, decode_error> decode_message(std::string_view bytes, const limits& lim);

/// The bytes of encode() as a row of parts, none of them empty, in which payloads of `least_shared` bytes and more stand
/// themselves: they are not copied. Empty when the message has no such payload.
[[nodiscard]] std::vector<payload_ptr> encode_in_parts(const message& m, std::size_t least_shared);

/// Encodes the messages of one output, to the same bytes as encode(). An append with the entries of the one
/// before it gets a copy of their bytes, so a further follower costs one allocation and one copy. The appends
/// must stay alive and unchanged while the encoder is used.
class output_encoder {
public:
  [[nodiscard]] std::shared_ptr<const std::string> encode(const message& m);
  /// How many messages got such a copy.
  [[nodiscard]] std::size_t copies() const { return copies_; }

private:
  const std::vector<entry>* entries_ = nullptr; ///< of the last append that was encoded whole
  std::shared_ptr<const std::string> bytes_;    ///< of that append
  std::size_t copies_ = 0;
};

/// Whether an encoded message is a heartbeat or the answer to one. These keep a leadership alive, so a
/// transport should not let them wait behind entries; they may overtake others and may arrive twice.
[[nodiscard]] bool is_heartbeat(std::string_view bytes);

/// The version of an encoded message, for a transport that must not send what the other end cannot read; 0
/// when there is none.
[[nodiscard]] inline std::uint8_t version_of(std::string_view bytes) {
  return bytes.empty() ? std::uint8_t{0} : static_cast<std::uint8_t>(bytes.front());
}

/// The sender an encoded message names, without decoding the rest; nothing when there is none. Lets a
/// transport check it against the peer at the other end before anything else looks at the bytes.
[[nodiscard]] std::optional<node_id> peek_sender(std::string_view bytes);

[[nodiscard]] std::string encode_config(const config& c);
[[nodiscard]] std::variant<config, decode_error> decode_config(std::string_view bytes, const limits& lim);

} // namespace holdfast::raft
