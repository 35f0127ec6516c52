// A cluster's roots between their stored form (store/ha_state.hpp) and what TLS works with. Pure; any
// thread.
#pragma once

#include "crypto/identity.hpp"
#include "store/ha_state.hpp"
#include "store/trust_rules.hpp"
#include "store/trust_status.hpp"

#include <initializer_list>
#include <string>
#include <vector>

namespace holdfast::net {

/// Throws identity_error when the stored root cannot be read; its text shows nothing of the key.
[[nodiscard]] certificate to_certificate(const msg::trust_root& root);
[[nodiscard]] credential to_credential(const msg::trust_root& root);
[[nodiscard]] msg::trust_root to_root(const credential& root);
[[nodiscard]] std::vector<certificate> to_certificates(const std::vector<msg::trust_root>& roots);
/// For people; who believes them is not known here.
[[nodiscard]] std::vector<msg::root_row> describe(const std::vector<certificate>& roots);
/// The root that a new cluster begins with. Its number is above those of all `earlier` lists, since a member takes
/// the list with the higher rank for the newer one.
[[nodiscard]] msg::trust_root first_root(const std::string& cluster_id,
                                         std::initializer_list<std::vector<msg::trust_root>> earlier);
/// Zeros for no roots.
[[nodiscard]] msg::trust_rank rank_of(const std::vector<certificate>& roots);

} // namespace holdfast::net
