// The limits of an API CA, which are its name constraints (RFC 5280 §4.2.1.10). A limit is a DNS name, which includes its
// subdomains, or a network such as 10.0.0.0/24. A CA without limits may issue for any name. Any thread.
#pragma once

#include "net/tls/api_certificate.hpp"

namespace holdfast::net {

/// Sorted, without repetitions, and with localhost and its addresses. Clients on a member need those, and RFC 5280 leaves a
/// type of name unconstrained unless it has a limit of that type. Empty if `limits` is.
[[nodiscard]] std::vector<std::string> canonical_limits(std::vector<std::string> limits);
/// The value of the extension, in the syntax of x509v3_config(5).
[[nodiscard]] std::string name_constraints(const std::vector<std::string>& limits);
/// Of the first limited CA in `pem`, which may be a chain or empty. Throws identity_error.
[[nodiscard]] std::vector<std::string> limits_of(const std::string& pem);

/// What a certificate for `names` may hold. Clients refuse the whole certificate if one name is outside the limits.
[[nodiscard]] certificate_names names_within(const std::vector<std::string>& limits, certificate_names names);
[[nodiscard]] std::vector<std::string> names_outside(const std::vector<std::string>& limits,
                                                     const certificate_names& names);

} // namespace holdfast::net
