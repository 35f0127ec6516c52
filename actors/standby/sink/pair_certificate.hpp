// What the nodes of a pair show each other. Each makes its own certificate for its member key, signed by the root that both
// have since the first contact. Requirements: SYN-04, D-16.
#pragma once

#include "messages/standby.hpp"
#include "net/peer/peer_link.hpp"
#include "net/tls/tls_context.hpp"
#include "store/ha_state.hpp"

#include <chrono>
#include <vector>

namespace holdfast::standby {

/// `state` holds at least one root. Throws identity_error when that cannot be used. Any thread.
[[nodiscard]] net::peer_credentials pair_credentials(const msg::ha_state& state, const net::private_key& key,
                                                     std::chrono::system_clock::time_point now);

/// Keeps the API's context for fellow members filled on a node that is in no consensus cluster. Event loop only.
class pair_certificate {
public:
  /// Cheap while the certificate is fresh and the roots are the same.
  void renew(const msg::ha_state& state, const net::private_key& key, net::tls_slot& slot);
  /// The standby from which an active node replaces missing content. The same object until something changes; may be null.
  [[nodiscard]] msg::content_holder_ptr holder_among(const std::vector<msg::pair_node>& others);

private:
  std::shared_ptr<const net::peer_credentials> credentials_;
  msg::content_holder_ptr holder_;
  std::chrono::steady_clock::time_point made_;
  std::vector<msg::trust_root> roots_; ///< for which it was made
};

} // namespace holdfast::standby
