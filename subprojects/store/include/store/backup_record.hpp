// Which member's timer makes the backups of a cluster, and when it last did. In the replicated store:
//
//   _cluster  backup  {Member, NamedMs, MadeMs}
//   _cluster  recovery-key  {PublicKey}: X25519, base64; backups get the secrets encrypted for it
//
// Pure; any thread.
// Requirements: B-11.
#pragma once

#include "store/cluster_records.hpp"
#include "util/json_text.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::msg {

inline constexpr std::string_view backup_key = "backup";
inline constexpr std::string_view recovery_key_key = "recovery-key";
/// Written by `ha dissolve`. Its revision tells a backup that the epochs of a pair have restarted.
inline constexpr std::string_view dissolved_key = "dissolved";

struct backup_record {
  std::string member;         ///< ConsensusID; empty: nobody was named yet
  std::uint64_t named_ms = 0; ///< since the Unix epoch, by the clock of the active member, as the next one
  std::uint64_t made_ms = 0;  ///< when a backup was last completed, by whomever; 0: never
};

[[nodiscard]] inline std::string to_json(const backup_record& record) {
  return json_object()
      .text("Member", record.member)
      .number("NamedMs", record.named_ms)
      .number("MadeMs", record.made_ms)
      .take();
}

/// An empty one when there is none, or it cannot be read.
[[nodiscard]] inline backup_record read_backup_record(const object_view& view) {
  const auto stored = view.get(cluster_prefix, backup_key);
  rapidjson::Document doc;
  if (!stored || !parse_object(stored->json, doc))
    return {};
  return {text_at(doc, "Member"), number_at(doc, "NamedMs"), number_at(doc, "MadeMs")};
}

} // namespace holdfast::msg
