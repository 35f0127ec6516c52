// Calls to the actor `cluster`. The API has authorized the caller as the route requires. Anybody may send prove_cluster,
// exchange_trust, admit_node, redeem_ticket and member_call: the cluster checks the proof that they contain.
// `name` appears in errors. Calls with a `verb` also travel between members (actors/protocol/member_protocol.hpp).
#pragma once

#include "messages/cluster_replies.hpp"
#include "messages/setup_calls.hpp"

#include <chrono>
#include <optional>

namespace holdfast::msg {

struct token_join {
  std::string secret_hash{};
  std::string replaces{}; ///< a ConsensusID. If set, the node is only checked, as if that member were gone
  std::vector<std::string> skipped_checks{};
};

struct enrol_node {
  static constexpr std::string_view name = "enroll";
  ha_state state{};
  std::optional<join_ticket> ticket{};
  bool force = false;
  token_join by_token{};
  bool unattended = false; ///< all hosts of --ha-peers have confirmed that they are in no cluster
};

struct get_introduction {
  static constexpr std::string_view name = "introduction";
};

struct make_ticket {
  static constexpr std::string_view name = "ticket";
  static constexpr std::string_view verb = "ticket";
  using reply = join_ticket;
  std::optional<std::uint64_t> seconds{};
  std::string principal{};
  static void fields(auto& self, auto&& map) { map("Seconds", self.seconds); }
};

struct redeem_ticket {
  static constexpr std::string_view name = "redeem";
  std::string id{};
  std::string nonce{};
  std::string proof{};
  static void fields(auto& self, auto&& map) { map("Id", self.id, "Nonce", self.nonce, "Proof", self.proof); }
};

struct prove_cluster {
  static constexpr std::string_view name = "prove";
  std::string nonce{};
  std::string root{};                   ///< SHA-256 of the root that is to sign; empty: the current one
  std::optional<std::string> padding{}; ///< echoed, to test the path MTU
  static void fields(auto& self, auto&& map) {
    map("Nonce", self.nonce, "Root", self.root, "Padding", self.padding);
  }
};

/// A member that was away asks for the present roots (actors/cluster/trust_exchange.hpp).
struct exchange_trust {
  static constexpr std::string_view name = "trust";
  std::string raft_id{};
  std::string challenge{};
  std::string nonce{};
  std::string signature{};
  std::string from{}; ///< the IP address of the caller
  static void fields(auto& self, auto&& map) {
    map("RaftID", self.raft_id, "Challenge", self.challenge, "Nonce", self.nonce, "Signature",
        self.signature);
  }
};

enum class admission_phase : std::uint8_t { check, add, cancel, renew, unknown };

/// A node asks to become a member.
struct admit_node {
  static constexpr std::string_view name = "members";
  admission_phase phase{};
  std::string token{}; ///< the cluster's, as the node presented it; secret
  std::optional<member_record> record{};
  std::string ha_id{};
  bool load_balanced = false;
  std::string virt_addr{};
  std::uint64_t oldest_protocol = 0;
  std::uint64_t newest_protocol = 0;
  std::uint64_t log_index = 0;
  std::uint64_t log_chain = 0;
  std::optional<std::string> replaces{}; ///< see token_join
  static void fields(auto& self, auto&& map) {
    map("Record", self.record, "HaID", self.ha_id, "LoadBalanced", self.load_balanced, "VirtAddr",
        self.virt_addr, "Protocol", self.oldest_protocol, "NewestProtocol", self.newest_protocol, "LogIndex",
        self.log_index, "LogChain", self.log_chain, "Replaces", self.replaces);
  }
};

/// Replaces the cluster's API certificate with a validated one (PEM).
struct set_certificate {
  static constexpr std::string_view name = "certificate";
  std::string cert{};
  std::string key{};
  std::string principal{};
};

struct remove_member {
  static constexpr std::string_view name = "remove";
  static constexpr std::string_view verb = "remove";
  using reply = removed_member;
  std::string who{};  ///< ConsensusID or ConsensusAddr
  bool force = false; ///< even if the rest has no quorum
  std::string principal{};
};

struct finish_upgrade {
  static constexpr std::string_view name = "finishUpgrade";
  static constexpr std::string_view verb = "finish";
  using reply = finished_upgrade;
  std::string principal{};
};

struct hand_over_role {
  static constexpr std::string_view name = "transfer";
  static constexpr std::string_view verb = "transfer";
  using reply = consensus_id;
  std::string to{};     ///< ConsensusID; empty: the best candidate
  bool dry_run = false; ///< only names the member that would take over
  std::optional<std::string> user{};
  std::optional<std::string> why{};
  static void fields(auto& self, auto&& map) { map("Argument", self.to, "User", self.user, "Why", self.why); }
};

struct take_role {
  static constexpr std::string_view name = "take";
  std::string user{};
};

struct is_fail_over_safe {
  static constexpr std::string_view name = "safe";
  static constexpr std::string_view verb = "safe";
  using reply = bool;
  std::chrono::milliseconds wait{};
};

struct check_stop {
  static constexpr std::string_view name = "okToStop";
  static constexpr std::string_view verb = "stop";
  using reply = stop_verdict;
  std::string member{}; ///< ConsensusID
  bool destroy = false; ///< its data would be lost too
  static void fields(auto& self, auto&& map) { map("Member", self.member, "Destroy", self.destroy); }
};

struct restart_node {
  static constexpr std::string_view name = "restart";
  bool force = false; ///< even if writes stop meanwhile
  std::string principal{};
};

struct change_address {
  static constexpr std::string_view name = "address";
  static constexpr std::string_view verb = "address";
  using reply = changed_address;
  std::string address{};
  bool force = false; ///< even if another host uses it
  std::string principal{};
  std::optional<std::vector<std::string>> extra{}; ///< replaces the further addresses
  std::optional<std::vector<std::string>> add{};
  std::optional<std::vector<std::string>> remove{};
  static void fields(auto& self, auto&& map) {
    map("VirtAddr", self.address, "Force", self.force, "Principal", self.principal, "ExtraVirtAddrs",
        self.extra, "Add", self.add, "Remove", self.remove);
  }
};

struct leave_cluster {
  static constexpr std::string_view name = "leave";
  bool force = false;
  std::string principal{};
};

struct dissolve_cluster {
  static constexpr std::string_view name = "dissolve";
  std::string principal{};
};

/// This node's backup timer asks whether it is the one to act.
struct take_backup_turn {
  static constexpr std::string_view name = "backup";
  static constexpr std::string_view verb = "backup";
  using reply = backup_assignment;
  bool made = false; ///< it has just completed a backup
};

struct get_membership {
  static constexpr std::string_view verb = "joined";
  using reply = membership_reply;
  std::string raft_id{};
  static void fields(auto& self, auto&& map) { map("RaftID", self.raft_id); }
};

struct get_state_digest {
  static constexpr std::string_view verb = "verdict";
  using reply = digest_reply;
  std::uint64_t index = 0;
  bool doubt = false; ///< the caller suspects its own state
  static void fields(auto& self, auto&& map) { map("Index", self.index, "Doubt", self.doubt); }
};

struct get_copy_state {
  static constexpr std::string_view verb = "copy";
  using reply = copy_reply;
};

struct check_reach {
  static constexpr std::string_view verb = "reach";
  using reply = empty_reply;
  std::string node{};
  std::string address{};
  std::optional<std::string> api_url{};
  static void fields(auto& self, auto&& map) {
    map("Node", self.node, "Address", self.address, "ApiUrl", self.api_url);
  }
};

struct check_address {
  static constexpr std::string_view verb = "carry";
  using reply = empty_reply;
  std::string address{};
  std::optional<bool> extra{}; ///< it is a further virtual IP
  static void fields(auto& self, auto&& map) { map("Argument", self.address, "Extra", self.extra); }
};

struct put_member_record {
  static constexpr std::string_view verb = "record";
  using reply = empty_reply;
  std::optional<member_record> record{};
  static void fields(auto& self, auto&& map) { map("Record", self.record); }
};

struct report_trust_event {
  static constexpr std::string_view verb = "event";
  using reply = empty_reply;
  std::string action{};
  std::string key{};
  std::string why{};
  static void fields(auto& self, auto&& map) { map("Action", self.action, "Key", self.key, "Why", self.why); }
};

struct request_restart {
  static constexpr std::string_view verb = "restart";
  using reply = empty_reply;
  std::uint64_t starts = 0;
};

/// From a newer release.
struct unknown_request {
  static constexpr std::string_view verb = "unknown";
  using reply = empty_reply;
};

using member_request =
    std::variant<unknown_request, request_restart, report_trust_event, put_member_record, check_address,
                 check_reach, get_copy_state, get_state_digest, get_membership, make_ticket, remove_member,
                 finish_upgrade, hand_over_role, is_fail_over_safe, change_address, take_backup_turn,
                 manage_join_tokens, redeem_join_token, manage_priorities, check_stop>;

struct member_call {
  static constexpr std::string_view name = "member";
  std::string raft_id{};                   ///< in the caller's certificate; empty: it presented none
  std::optional<member_request> request{}; ///< nothing: malformed
};

using cluster_call =
    std::variant<enrol_node, get_introduction, make_ticket, redeem_ticket, prove_cluster, exchange_trust,
                 admit_node, set_certificate, remove_member, finish_upgrade, hand_over_role, take_role,
                 is_fail_over_safe, restart_node, change_address, leave_cluster, dissolve_cluster,
                 take_backup_turn, member_call, init_cluster, join_cluster, get_join_progress,
                 manage_join_tokens, redeem_join_token, renumber_node, manage_priorities, query_peer,
                 check_stop>;

template <class... Calls>
[[nodiscard]] std::string_view name_of(const std::variant<Calls...>& call) {
  return std::visit([](const auto& one) { return one.name; }, call);
}

} // namespace holdfast::msg
