// Who is believed to be a member. The roots say "this cluster", a member's own key says "this member": a
// certificate in the name of a known member that shows another key is refused, so whoever was removed speaks
// in nobody's name, whatever roots it kept. Asked on every link and every call between members, on both
// sides. Pure; any thread. Requirements: REM-07, TLS-11.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::msg {

/// How new a list of roots is: the newer list wins wherever two meet. In text "8.7".
struct trust_rank {
  std::uint64_t newest = 0; ///< highest number among the roots
  std::uint64_t signs = 0;  ///< number of the first root, which signs
  auto operator<=>(const trust_rank&) const = default;
};
[[nodiscard]] std::string to_string(const trust_rank& rank);
/// Nothing for any other text.
[[nodiscard]] std::optional<trust_rank> parse_rank(std::string_view text);

/// What the replicated store says of the members, as applied here.
struct trust_facts {
  /// Public key (32 bytes) of each member by its raft id; empty: its program has none yet (up to 0.1.0).
  std::map<std::string, std::string, std::less<>> keys;
  /// Roots with a lower number vouch only for members whose key is known.
  std::uint64_t cut_below = 0;
  bool operator==(const trust_facts&) const = default;
};
using trust_facts_ptr = std::shared_ptr<const trust_facts>;

/// What a completed TLS handshake proved: one of the cluster's roots signed the certificate, and the other
/// side has its key.
struct shown_identity {
  std::string node_id; ///< raft id in the certificate
  std::string key;     ///< the certificate's public key, 32 bytes
  std::uint64_t root_number = 0;
};

enum class peer_verdict : std::uint8_t {
  believed,
  wrong_key, ///< somebody uses the name of a member
  old_root,  ///< this node does not know the id, and the root may be known to one that was removed
};
[[nodiscard]] peer_verdict judge_peer(const shown_identity& shown, const trust_facts& facts);
/// Says what is wrong and what to do; for people.
[[nodiscard]] std::string explain(peer_verdict verdict, const shown_identity& shown);

} // namespace holdfast::msg
