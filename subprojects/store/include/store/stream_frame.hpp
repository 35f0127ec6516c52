// The messages of the log's stream: from the node that hands out its log (the source) to a standby, an off-site copy or a
// backup folder (the sink), and back. One binary websocket message holds one frame: u8 type, then the fields in the order
// below, as in util/wire.hpp. An epoch is u64 number, text node; ++ marks a fixed width.
//
//   1 welcome  u8 version ++, text node, text cluster, epoch, u64 last ++, u64 first ++, bool counted, text history
//   2 base     u64 generation ++, u64 index ++, u64 term ++, u64 file bytes ++; the file follows in pieces
//   3 piece    u64 offset ++, text bytes
//   4 entries  epoch, u64 first ++, varint count, each: u64 term ++, u8 kind, text payload; u32 chain ++ after the last
//   5 live     u64 index ++
//   6 beat     epoch, u64 last ++, zigzag ms
//   7 yield    epoch, u64 last ++, u32 chain ++
//   8 bye      u8 code, text
//   9 fetch    32 bytes SHA-256, varint size
//  33 hello    u8 version ++, text node, text HaID, u8 purpose, epoch seen, epoch own, u64 last ++, u64 term ++,
//              u32 chain ++, u64 digest of commands ++, u64 digest of contents ++, u64 generation ++ wanted, 0: as needed
//  34 ack      epoch, u64 on disk ++, u64 applied ++, u64 files ++
//  35 take     epoch, bool force
//  36 held     32 bytes SHA-256
//  37 capacity u64 memory ++, u64 disk ++. Releases before 0.5.0 end the stream at it, so a sink offers it with the
//              header X-Holdfast-Capacity, and the source agrees by sending one with zeros before its welcome
//
// Reading is bounded, and accepts one encoding of a frame only. Pure; any thread. Requirements: SYN-06, PRE-03.
#pragma once

#include "store/file_records.hpp"
#include "store/standby_records.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace holdfast::msg {

inline constexpr std::uint8_t stream_version = 1;
/// Longest message of a stream: one entry of the largest size, and room for the rest.
inline constexpr std::size_t most_stream_message = std::size_t{9} << 20;
/// Longest piece of a base file.
inline constexpr std::size_t stream_piece_bytes = std::size_t{256} << 10;
/// Bytes of entries that may be on their way without an ack.
inline constexpr std::size_t most_unacked_bytes = std::size_t{8} << 20;

/// An entry of the log as it stands on the source's disk.
struct logged_entry {
  std::uint64_t term = 0;
  std::uint8_t kind = 0;
  std::shared_ptr<const std::string> payload; ///< as raft::entry has it; null counts as empty
};

/// Why a stream ends.
enum class bye_code : std::uint8_t {
  stopping = 1, ///< the source ends: try again
  fenced,       ///< the sender has seen a higher epoch, which the text holds as {"Epoch","Node"}
  removed,      ///< this sink is not registered any more
  rights,       ///< the rights changed: connect again
  behind,       ///< the source has neither the entries nor a base from which they could go on
};

namespace stream {

// From the source.
struct welcome {
  static constexpr std::uint8_t type = 1;
  std::uint8_t version = stream_version;
  std::string node;    ///< ConsensusID
  std::string cluster; ///< of its log
  epoch now;
  std::uint64_t last = 0;  ///< newest entry that may be had
  std::uint64_t first = 0; ///< oldest one
  bool counted = false;    ///< writes will wait for this sink once it is in sync
  std::string history;     ///< `_cluster fence` as JSON; empty: there was never another active
};
struct base {
  static constexpr std::uint8_t type = 2;
  std::uint64_t generation = 0;
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::uint64_t file_bytes = 0;
};
struct piece {
  static constexpr std::uint8_t type = 3;
  std::uint64_t offset = 0;
  std::string bytes;
};
struct entries {
  static constexpr std::uint8_t type = 4;
  epoch now;
  std::uint64_t first = 0; ///< index of the first one
  std::vector<logged_entry> what;
  std::uint32_t chain = 0; ///< of the log after the last one
};
struct live {
  static constexpr std::uint8_t type = 5;
  std::uint64_t index = 0; ///< everything up to here was sent; from here on in real time
};
struct beat {
  static constexpr std::uint8_t type = 6;
  epoch now;
  std::uint64_t last = 0;
  std::int64_t time_ms = 0; ///< the source's clock
};
struct yield {
  static constexpr std::uint8_t type = 7;
  epoch now;
  std::uint64_t last = 0; ///< nothing follows it in this epoch
  std::uint32_t chain = 0;
};
struct bye {
  static constexpr std::uint8_t type = 8;
  bye_code code = bye_code::stopping;
  std::string text; ///< for people
};
/// The source wants this content held before it is named: see held.
struct fetch {
  static constexpr std::uint8_t type = 9;
  blob what;
};

// From the sink.
struct hello {
  static constexpr std::uint8_t type = 33;
  std::uint8_t version = stream_version;
  std::string node;
  std::string ha_id;
  stream_purpose purpose = stream_purpose::standby;
  epoch seen;             ///< the highest one it heard of
  epoch own;              ///< in which its last entry was written
  std::uint64_t last = 0; ///< 0: an empty log
  std::uint64_t term = 0;
  std::uint32_t chain = 0;
  std::uint64_t commands = 0; ///< state_digest at `last`; 0: not known
  std::uint64_t contents = 0;
  std::uint64_t generation = 0; ///< of the base that is wanted; 0: as needed
};
struct ack {
  static constexpr std::uint8_t type = 34;
  epoch now;
  std::uint64_t on_disk = 0;
  std::uint64_t applied = 0;
  std::uint64_t files = 0; ///< all content that entries up to here name is held
};
/// Asks the active to step down in favour of the sender.
struct take {
  static constexpr std::uint8_t type = 35;
  epoch now;
  bool force = false;
};
/// This content is here, synced.
struct held {
  static constexpr std::uint8_t type = 36;
  blob_id what;
};
/// See space::capacity.
struct capacity {
  static constexpr std::uint8_t type = 37;
  std::uint64_t memory = 0;
  std::uint64_t disk = 0;
};

} // namespace stream

using stream_frame = std::variant<stream::welcome, stream::base, stream::piece, stream::entries, stream::live,
                                  stream::beat, stream::yield, stream::bye, stream::fetch, stream::hello,
                                  stream::ack, stream::take, stream::held, stream::capacity>;

[[nodiscard]] std::string encode_stream(const stream_frame& frame);
/// Nothing for what is no frame, of an unknown type, or longer than most_stream_message.
[[nodiscard]] std::optional<stream_frame> decode_stream(std::string_view message);

} // namespace holdfast::msg
