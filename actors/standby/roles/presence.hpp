// Finds a second active node that epochs cannot detect: a clone with the same ConsensusID, or a node that founded its own pair
// under the same HaID. A probe is a greeting (contact_call.hpp) with two more fields:
//
//   {…,"Probe": the caller's API URL,"Proofs":[…]}  →  {"Presence": JSON text,"Proofs":[…]}
//
// A proof is an HMAC under --ha-token or under the pair's own token. Only responses are acted on, because a request can be
// replayed; a proven request makes the receiver probe the caller. Requirements: SYN-11.
#pragma once

#include "messages/pair_calls.hpp"
#include "store/standby_records.hpp"
#include "util/json_text.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::standby {

struct presence {
  std::string process; ///< random; tells a node from its clone, and from itself behind the virtual IP
  std::string node;    ///< ConsensusID
  msg::epoch now;
  bool active = false;
  bool established = false;           ///< it holds the data of a pair that has had two nodes
  std::uint64_t serving_since_ms = 0; ///< 0: it has not served since it started
};

/// Whether `own` must stop serving. Of two active nodes, exactly one must. Pure.
[[nodiscard]] bool must_stop(const presence& own, const presence& other);

struct probe_request {
  std::string url;
  std::string own_url; ///< empty: this node does not listen yet
  std::string own_node;
  std::string ha_id;
  std::string token;      ///< --ha-token; secret
  std::string pair_token; ///< secret; may be empty
  std::chrono::milliseconds connect_time{3'000};
};

struct probe_result {
  presence other;
  bool proven = false; ///< it shares a token with this node
  bool issued_token =
      false; ///< --ha-token is an API token of that server, so this node was meant to follow it
};

/// Nothing if no node with this HaID responds there.
boost::asio::awaitable<std::optional<probe_result>> probe_node(boost::asio::any_io_executor executor,
                                                               probe_request request);

/// The response to a probe. Empty secrets are skipped.
[[nodiscard]] msg::signed_presence probe_response(const presence& own, const std::string& nonce,
                                                  const std::vector<std::string>& secrets, bool issued_token);
/// The URL of a caller that has proven one of the secrets; otherwise empty.
[[nodiscard]] std::string proven_caller(const msg::meet_standby& probe,
                                        const std::vector<std::string>& secrets);

} // namespace holdfast::standby
