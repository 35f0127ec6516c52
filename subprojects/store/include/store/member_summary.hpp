// What a member reports about itself and its links. Members pass on the summaries that they hear, so that each has the same
// view as all others within its reach. A list of summaries is the body of a frame (util/wire_fields.hpp):
//
//   list  summaries
//     text    raft ID; varint age in ms
//     text    raft ID of the active member; varint durable index
//     text    digest (member_digest.hpp)
//     text    user; text reason; varint stopped_ms
//     list    links: text raft ID; u8 condition; varint round trip in us; u8 loss in percent; text trouble
//
// A later release may add bytes after the list. The codec is pure and fuzzed.
#pragma once

#include "store/link_quality.hpp"
#include "store/member_digest.hpp"

#include <vector>

namespace holdfast::msg {

/// Why a member gives up the active role. The cause itself is member_digest::leaves_for.
struct departure {
  std::string user{};           ///< who ordered it; empty: nobody
  std::string reason{};         ///< the user's, or what a rule measured
  std::uint32_t stopped_ms = 0; ///< for how long it has taken no writes, or else has known no active member
};

struct link_summary {
  std::string peer{}; ///< raft ID
  link_quality quality{};
  std::string trouble{};
};

struct member_summary {
  std::string id{}; ///< raft ID
  std::uint32_t age_ms = 0;
  std::string active_id{}; ///< as that member knows it; empty: none
  std::uint64_t durable_index = 0;
  member_digest digest{};
  departure leaving{};
  std::vector<link_summary> links{};

  /// Its condition is `unknown` if it is not listed.
  [[nodiscard]] link_quality link_to(std::string_view peer) const;
};

/// Longer texts are shortened.
[[nodiscard]] std::string encode_summaries(const std::vector<member_summary>& summaries);
[[nodiscard]] std::optional<std::vector<member_summary>> decode_summaries(std::string_view bytes);

} // namespace holdfast::msg
