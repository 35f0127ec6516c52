// The actor `cluster`: enrolment, removal, hand-over and status of the cluster, asked by the API.
#pragma once

#include "messages/links.hpp"

#include <caf/all.hpp>

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace holdfast::msg {

// Calls of system/consensus/* and system/vip. The API has authenticated the caller as the route asks: a
// superuser, or the claim it names. Open to everybody are prove_cluster, exchange_trust, admit_node, redeem_ticket and
// member_call, whose callers prove themselves with what they send; the cluster checks that. What was posted
// is JSON whose size the API has bounded.

struct enrol_node {
  static constexpr std::string_view name = "enroll";
  std::string state; ///< the HA state that was posted
};
struct get_introduction {
  static constexpr std::string_view name = "introduction";
};
struct make_ticket {
  static constexpr std::string_view name = "ticket";
  std::string wish; ///< as posted; may say for how many seconds
  std::string principal;
};
struct redeem_ticket {
  static constexpr std::string_view name = "redeem";
  std::string body;
};
struct prove_cluster {
  static constexpr std::string_view name = "prove";
  std::string body;
};
/// A member that was away asks for the present roots (actors/cluster/trust_exchange.hpp).
struct exchange_trust {
  static constexpr std::string_view name = "trust";
  std::string body;
  std::string from; ///< IP address of whoever asks
};
/// A node asks to become a member.
struct admit_node {
  static constexpr std::string_view name = "members";
  std::string token; ///< the cluster's, as the node showed it; secret
  std::string body;
};
/// A fellow member asks something (actors/cluster/member_calls.cpp).
struct member_call {
  static constexpr std::string_view name = "member";
  std::string raft_id; ///< that its certificate names; empty: it showed none
  std::string body;
};
/// The cluster gets another certificate for its API (PEM). It was found usable.
struct set_certificate {
  static constexpr std::string_view name = "certificate";
  std::string cert;
  std::string key;
  std::string principal;
};
struct remove_member {
  static constexpr std::string_view name = "remove";
  std::string who;    ///< ConsensusID or ConsensusAddr
  bool force = false; ///< also when those that are left have no majority
  std::string principal;
};
/// All members run the new version, and nobody wants to go back (actors/cluster/format_gate.hpp).
struct finish_upgrade {
  static constexpr std::string_view name = "finishUpgrade";
  std::string principal;
};
struct hand_over_role {
  static constexpr std::string_view name = "transfer";
  std::string to; ///< ConsensusID; empty: the best candidate
  bool dry_run = false; ///< only answers with the member that would take over
};
/// This node wants to become the active one.
struct take_role {
  static constexpr std::string_view name = "take";
};
struct is_fail_over_safe {
  static constexpr std::string_view name = "safe";
  std::chrono::milliseconds wait{0};
};
/// This node ends in order, for its service manager to start it again.
struct restart_node {
  static constexpr std::string_view name = "restart";
  bool force = false; ///< also when writes stop meanwhile
  std::string principal;
};
struct change_address {
  static constexpr std::string_view name = "address";
  std::string address; ///< the new VirtAddr
  bool force = false;  ///< also when another host answers for it
  std::string principal;
};
/// This node has itself removed.
struct leave_cluster {
  static constexpr std::string_view name = "leave";
  bool force = false; ///< as that of remove_member
  std::string principal;
};
/// This node, the last member, stands alone from now on.
struct dissolve_cluster {
  static constexpr std::string_view name = "dissolve";
  std::string principal;
};
/// The backup timer of this node asks whether it is the one to act (store/backup_record.hpp).
struct take_backup_turn {
  static constexpr std::string_view name = "backup";
  bool made = false; ///< it has just completed a backup
};
struct get_vip_status {
  static constexpr std::string_view name = "vip";
};
struct get_health {
  static constexpr std::string_view name = "health";
};

using cluster_call =
    std::variant<enrol_node, get_introduction, make_ticket, redeem_ticket, prove_cluster, exchange_trust,
                 admit_node, member_call, set_certificate, remove_member, finish_upgrade, hand_over_role,
                 take_role, is_fail_over_safe, restart_node, change_address, leave_cluster, dissolve_cluster,
                 take_backup_turn, get_vip_status, get_health>;
using cluster_call_ptr = std::shared_ptr<const cluster_call>;

/// For logs and errors.
[[nodiscard]] inline std::string_view name_of(const cluster_call& call) {
  return std::visit([](const auto& one) { return one.name; }, call);
}

/// `json` below 400; above, `messages` say what is wrong and what to do. May hold secrets: never logged.
struct cluster_answer {
  unsigned status = 200;
  std::string json;
  std::vector<std::string> messages;
};
using cluster_answer_ptr = std::shared_ptr<const cluster_answer>;

using call_atom = caf::atom_constant<caf::atom("call")>;

} // namespace holdfast::msg

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::cluster_call_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::cluster_answer_ptr)

namespace holdfast::msg {

using cluster_actor = caf::typed_actor<
    // From consensus.
    caf::reacts_to<role_atom, role_info>, caf::reacts_to<members_atom, members_ptr>,
    // From replay.
    caf::reacts_to<changes_atom, changes_ptr>, caf::reacts_to<caf::tick_atom>,
    caf::replies_to<call_atom, cluster_call_ptr>::with<cluster_answer_ptr>>;

} // namespace holdfast::msg
