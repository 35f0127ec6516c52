// The interface of the actor `etcd`.
#pragma once

#include "etcd/status.hpp"
#include "messages/actors.hpp"

namespace holdfast::etcd::pb {
class Request;
}

namespace holdfast::msg {

struct etcd_counters {
  std::uint64_t watches = 0;  ///< that are open
  std::uint64_t requests = 0; ///< since the daemon started
};

using etcd_request_ptr = std::shared_ptr<const etcd::pb::Request>;
using etcd_result = etcd::status;

} // namespace holdfast::msg

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::etcd_counters)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::etcd_request_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(holdfast::msg::etcd_result)

namespace holdfast::msg {

using import_atom = caf::atom_constant<caf::atom("import")>;

using etcd_actor = caf::typed_actor<
    caf::reacts_to<changes_atom, changes_ptr>, caf::replies_to<status_atom>::with<etcd_counters>,
    /// Runs one step of an import with all permissions. The sender has authorized its client.
    caf::replies_to<import_atom, etcd_request_ptr>::with<etcd_result>>;

} // namespace holdfast::msg
