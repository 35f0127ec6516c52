// The actor `cluster`: enrolment, removal, hand-over and status of the cluster, asked by the API.
#pragma once

#include "messages/cluster_calls.hpp"
#include "messages/files.hpp"
#include "messages/license.hpp"
#include "messages/links.hpp"
#include "messages/vip.hpp"

#include <caf/all.hpp>

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace holdfast::msg {

using cluster_call_ptr = std::shared_ptr<const cluster_call>;
using cluster_answer_ptr = std::shared_ptr<const cluster_answer>;

/// What changed in another actor.
enum class neighbor_event : std::uint8_t {
  links_started,
  vip_lost_setup,
  transfer_started,
  pair_place_changed
};

/// What makes two nodes a pair. Secret.
struct pair_trust {
  std::vector<trust_root> roots;
  std::string token;
};

using neighbor_atom = caf::atom_constant<caf::atom("neighbor")>;
using trust_atom = caf::atom_constant<caf::atom("trust")>;
using license_atom = caf::atom_constant<caf::atom("license")>;
using call_atom = caf::atom_constant<caf::atom("call")>;

} // namespace holdfast::msg

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::cluster_call_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::cluster_answer_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::neighbor_event)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::pair_trust)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(std::optional<holdfast::msg::license_facts>)

namespace holdfast::msg {

using cluster_actor = caf::typed_actor<
    // From consensus.
    caf::reacts_to<role_atom, role_info>, caf::reacts_to<members_atom, members_ptr>,
    // From replay.
    caf::reacts_to<changes_atom, changes_ptr>, caf::reacts_to<caf::tick_atom>,
    caf::replies_to<call_atom, cluster_call_ptr>::with<cluster_answer_ptr>,
    caf::reacts_to<neighbor_atom, neighbor_event>,
    /// The entitlement in that view; nothing if this node requires none.
    caf::replies_to<license_atom, view_ptr>::with<std::optional<license_facts>>,
    /// Stores them in ha-state.json. An empty string, or what failed.
    caf::replies_to<trust_atom, pair_trust>::with<std::string>>;

} // namespace holdfast::msg
