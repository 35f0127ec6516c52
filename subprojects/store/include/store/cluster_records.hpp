// What the members of a cluster know about it and about one another, as JSON objects in the replicated store.
// No ordinary route serves their prefixes; ordinary transactions write them:
//
//   prefix    key          value
//   _cluster  global       {HaID, LoadBalanced, VirtAddr, ServerHostname, Enabled, ConsensusEnabled,
//                          ClusterID, ApiFingerprint, Format, Upgraded, ExtraVirtAddrs, Priorities, Failback,
//                          AwaitsPeers, RecoveredFrom}
//   _cluster  member/<id>  one per member, <id> its ConsensusID (member_record)
//   _cluster  ticket/<id>  join tickets and join tokens (ticket_record), deleted when spent or expired
//   _cluster  change/<n>   the last changes of the active member (active_change.hpp)
//   _cluster  trust        which roots are distrusted (trust_record)
//   _secrets  roots        [{"Data":[base64 DER],"Key":base64}]: the first one signs, all are believed
//   _secrets  token        {Current, Previous, PreviousUntil, Holder}
//   _secrets  certificate  {Cert, Key, Given}: what the API shows where clients meet the cluster as a whole
//
// Reading refuses wrong JSON types and ignores keys it does not know. A member's record keeps unknown keys:
// other members write it back, and a newer version may have put more into it. Pure; any thread.
#pragma once

#include "store/ha_state.hpp"
#include "store/object_view.hpp"
#include "store/space/capacity.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::msg {

inline constexpr std::string_view cluster_prefix = "_cluster";
inline constexpr std::string_view cluster_secrets_prefix = "_secrets";
inline constexpr std::string_view global_key = "global";
inline constexpr std::string_view roots_key = "roots";
inline constexpr std::string_view token_key = "token";
inline constexpr std::string_view certificate_key = "certificate";
inline constexpr std::string_view trust_key = "trust";
[[nodiscard]] std::string member_key(std::string_view consensus_id);
[[nodiscard]] std::string ticket_key(std::string_view id);

struct global_record {
  std::string ha_id;
  bool load_balanced = false;
  std::string virt_addr;
  std::string server_hostname;
  bool enabled = false;
  bool consensus_enabled = false;
  std::string cluster_id;
  /// What the records of the cluster are written in (entry_kinds.hpp); release 0.1.0 names none. It is raised
  /// after the log's version_gate, never before.
  std::uint64_t format = 1;
  /// Since when all members read a newer format than that, since the Unix epoch; 0: they do not.
  std::uint64_t upgraded_ms = 0;
  std::string api_fingerprint; ///< SHA-256 of the leaf in certificate_record, hex; empty: there is none yet
  // From setup_format on.
  std::vector<std::string> extra_virt_addrs{};       ///< see virtual_ip.hpp
  std::map<std::string, std::uint64_t> priorities{}; ///< by ConsensusID, where they differ from the default
  bool failback = false;
  // From format 6 on.
  bool awaits_peers = false;    ///< founded from --ha-peers, of which no majority has joined yet
  std::string recovered_from{}; ///< the ClusterID that `ha recover` has replaced
  bool operator==(const global_record&) const = default;
};

struct member_record {
  std::string consensus_id;
  std::string raft_id; ///< what the consensus core calls this incarnation; single-use
  std::uint64_t incarnation = 1;
  std::string drp_id;
  std::string name; ///< --drp-id, else the host's name; release 0.1.0 tells none
  std::string consensus_addr;
  std::string api_url;
  std::string api_fingerprint; ///< SHA-256 of the leaf certificate that is shown at api_url, hex
  std::string virt_interface;
  std::string virt_interface_script;
  bool observer = false;
  std::string version;
  std::string os;
  std::string arch;
  std::uint64_t joined_ms = 0; ///< since the Unix epoch
  /// How often the node was started, as far as it told; 0: it never did. A node that counts less was rolled
  /// back.
  std::uint64_t starts = 0;
  std::string public_key;   ///< base64 of 32 bytes: whose certificates are its own; empty: it has none yet
  std::string trust_rank;   ///< of the roots that its links go by (trust_rules.hpp); empty: it never said
  std::uint64_t format = 1; ///< the newest one its program reads; release 0.1.0 names none
  space::capacity capacity{}; ///< roughly; it counts while the member is down. Releases before 0.6.0 name none
  /// Keys this version does not know, with their JSON text, in the order read.
  std::vector<std::pair<std::string, std::string>> unknown;
  bool operator==(const member_record&) const = default;
};

struct token_record {
  std::string current;
  std::string previous; ///< accepted until previous_until_ms
  std::uint64_t previous_until_ms = 0;
  std::string holder; ///< what every such token refers to: a new one ends them all
  bool operator==(const token_record&) const = default;
};

/// The cluster's certificate for the API, which all members have.
struct certificate_record {
  std::string cert;   ///< PEM, the leaf first; empty: there is none yet
  std::string key;    ///< PEM
  bool given = false; ///< by an operator: it is not made anew when the cluster's names change
  bool operator==(const certificate_record&) const = default;
};

/// What became of the trust in earlier roots.
struct trust_record {
  std::uint64_t cut_below = 0; ///< roots with lower numbers vouch only for members with a known key
  bool drop = false;           ///< … and are to go as soon as a newer one signs
  std::string why;
  std::string by; ///< principal
  std::uint64_t time_ms = 0;
  bool operator==(const trust_record&) const = default;
};

struct ticket_record {
  std::string secret; ///< shared with the target alone; the proof is an HMAC, it is not sent
  std::uint64_t expires_ms = 0;
  std::string created_by;
  std::string trust; ///< mark of the cluster's trust then; another one ends the ticket (join_tickets)
  // A join token is a reusable ticket. It has no `secret`.
  std::string secret_hash{}; ///< SHA-256, hex
  std::string replaced{};    ///< the member that it last replaced, as the user named it
  std::string removing{};    ///< ConsensusID of the member whose removal does not revoke it
  bool operator==(const ticket_record&) const = default;
};

[[nodiscard]] std::string to_json(const global_record& record);
[[nodiscard]] std::string to_json(const member_record& record);
[[nodiscard]] std::string to_json(const token_record& record);
[[nodiscard]] std::string to_json(const certificate_record& record);
[[nodiscard]] std::string to_json(const ticket_record& record);
[[nodiscard]] std::string to_json(const trust_record& record);
[[nodiscard]] std::string to_json(const std::vector<trust_root>& roots);

/// False: not such an object; `out` is then unspecified. Bounded: 1 MiB, depth 32.
[[nodiscard]] bool parse_record(std::string_view json, global_record& out);
[[nodiscard]] bool parse_record(std::string_view json, member_record& out);
[[nodiscard]] bool parse_record(std::string_view json, token_record& out);
[[nodiscard]] bool parse_record(std::string_view json, certificate_record& out);
[[nodiscard]] bool parse_record(std::string_view json, ticket_record& out);
[[nodiscard]] bool parse_record(std::string_view json, trust_record& out);
[[nodiscard]] bool parse_record(std::string_view json, std::vector<trust_root>& out);

/// All of it at one point of the log. Holds secrets.
struct cluster_facts {
  std::optional<global_record> global;          ///< none: this store was never part of an enrolled cluster
  std::map<std::string, member_record> members; ///< by ConsensusID
  std::vector<trust_root> roots;
  token_record token;
  certificate_record certificate;
  trust_record trust;
  bool has_standbys = false; ///< nodes that are no members follow the log (standby_records.hpp)
  bool operator==(const cluster_facts&) const = default;

  [[nodiscard]] const member_record* by_raft_id(std::string_view raft_id) const;
  /// That of the cluster; 1 on a node that is in none.
  [[nodiscard]] std::uint64_t format() const { return global ? global->format : 1; }
};

/// Records that cannot be read are left out. O(members).
[[nodiscard]] cluster_facts read_cluster_facts(const object_view& view);

/// Equal for two views only if they show the same records under cluster_prefix and cluster_secrets_prefix.
struct cluster_version {
  std::uint64_t lineage = 0;
  revision records;
  revision secrets;
  object_ref roots; ///< changes without a write when this node becomes able to decrypt the secrets
  bool operator==(const cluster_version& other) const {
    return lineage != 0 && lineage == other.lineage && records == other.records && secrets == other.secrets &&
           roots == other.roots;
  }
};
[[nodiscard]] cluster_version cluster_version_of(const object_view& view);

} // namespace holdfast::msg
