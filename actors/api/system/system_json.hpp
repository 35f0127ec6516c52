// The JSON of info and system/* (contract §7.1, §8.1; requirements STA-*). Pure; any thread. Nothing in here
// holds a secret.
#pragma once

#include "actors/api/system/node_client.hpp"
#include "messages/actors.hpp"
#include "messages/node_status.hpp"
#include "messages/vip.hpp"
#include "net/http/http_exchange.hpp"
#include "store/ha_state.hpp"
#include "store/object_view.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::api {

/// GET info. `view` may be null (not serving): then stats stay empty, as on a passive node. Without `vip`
/// (its actor does not answer) the facts about the virtual address are missing, but for its configuration.
/// Without `license` (no entitlement is asked for), and on a passive node, License is empty. `pair`: null on a node that is
/// in no synchronous pair.
[[nodiscard]] std::string info_json(const node_facts& facts, const msg::ha_state& state,
                                    const msg::node_status& node, const msg::consensus_status& status,
                                    const std::optional<msg::vip_status>& vip, const msg::object_view* view,
                                    const std::optional<msg::license_facts>& license,
                                    const msg::standby_status* pair = nullptr);


/// The facts with the address that this client has reached. Requirement: API-23.
[[nodiscard]] node_facts as_reached(node_facts facts, const net::http_head& head);
/// CurrentHAState without secrets, with the ServerHostname that the other answers have. Requirement: API-31.
[[nodiscard]] std::string state_json(const node_facts& facts, msg::ha_state state);

/// Array of NodeInfo: every known member (STA-04).
[[nodiscard]] std::string peers_json(const msg::ha_state& state, const msg::consensus_status& status);
/// ClusterState plus Warnings (PRE-14), without secrets (STA-06).
[[nodiscard]] std::string fullstate_json(const node_facts& facts, const msg::ha_state& state,
                                         const msg::consensus_status& status);

/// One row an actor, keys as msg::actor_row in Go's case, with its rate and its mean time per message.
[[nodiscard]] std::string actors_json(const std::vector<msg::actor_row>& rows,
                                      const std::vector<double>& per_second);

/// When that certificate ends, in seconds since the Unix epoch; 0: it cannot be read.
[[nodiscard]] std::int64_t certificate_end(const net::pem_pair& pem);

} // namespace holdfast::api
