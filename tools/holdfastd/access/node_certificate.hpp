// The node's API certificate. One that the daemon has generated follows the node's names and the clock; any other is never changed.
//
//   generated-certificates.json  ["PEM", ...]: what the daemon has generated with the current key, oldest first
//   node-ca.crt                  the node's own CA (net/tls/api_ca.hpp), generated together with the key
//   node.crt, node.key           the generated certificate of a member whose server.crt is a restored cluster certificate
//
// A renewal keeps the key, so a client that has pinned an earlier certificate of this list can verify the new one.
#pragma once

#include "net/tls/generated_certificate.hpp"
#include "store/ha_state.hpp"
#include "tools/holdfastd/settings.hpp"

#include <optional>

namespace holdfast::daemon {

/// The addresses and names by which clients reach this node. Pure.
[[nodiscard]] std::vector<std::string> names_of_node(const settings& options, const msg::ha_state& state,
                                                     const std::string& hostname);
/// Whether the certificate lacks one of these names that its CA may issue for. Pure.
[[nodiscard]] bool lacks_names(const std::string& chain, const std::vector<std::string>& names);

// The rest blocks on the disk.

/// Generates the certificate if its file is missing. Throws net::tls_error.
[[nodiscard]] net::pem_pair load_node_certificate(const settings& options,
                                                  const std::vector<std::string>& names);
/// Empty if the list cannot be read, so that the certificate then counts as supplied.
[[nodiscard]] std::vector<std::string> load_generated_certificates(const settings& options);
/// Empty if the node has none for the key of `served`.
[[nodiscard]] std::string load_node_ca(const settings& options, const net::pem_pair& served);
/// Replaces the file of `served` with a certificate for `names` and this host's addresses, which is self-signed if `ca` is
/// empty. Nothing if an operator has supplied `served` or changed the file since. Throws std::runtime_error.
[[nodiscard]] std::optional<net::pem_pair> renew_node_certificate(const settings& options,
                                                                  const net::pem_pair& served,
                                                                  const std::vector<std::string>& names,
                                                                  const net::pem_pair& ca);
/// Generates node.crt and node.key. Throws std::runtime_error.
[[nodiscard]] net::pem_pair make_separate_certificate(const settings& options,
                                                      const std::vector<std::string>& names,
                                                      const net::pem_pair& ca);

} // namespace holdfast::daemon
