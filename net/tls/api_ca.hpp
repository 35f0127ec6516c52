// Certificates of the API CA (store/api_ca.hpp) and of a node's own CA. Implemented in api_certificate.cpp. Any thread.
//
// A node's own CA has the node's key, and issues nothing but a cross-certificate for the API CA. A client that was given
// it before the node entered a cluster can therefore verify the node afterwards. Both CAs are limited to server
// authentication. Functions throw tls_error or identity_error.
#pragma once

#include "net/tls/api_certificate.hpp"

namespace holdfast::net {

/// Valid for a hundred years, because replacing it means changing every client. `limits`: see ca_limits.hpp.
[[nodiscard]] pem_pair make_api_ca(const std::vector<std::string>& limits = {});
/// A cross-certificate by `ca` for the name, key and limits of the API CA `other`.
[[nodiscard]] std::string endorse(const pem_pair& ca, const pem_pair& other);
[[nodiscard]] std::string make_node_ca(const std::string& node_key);

/// A server certificate and its chain up to a root, which is `node_ca` if that is given. `key` is generated if it is empty.
/// Names outside the CA's limits are left out.
[[nodiscard]] pem_pair issue_certificate(const pem_pair& ca, const certificate_names& names,
                                         const std::string& key = {}, const std::string& node_ca = {});

/// Whether the first certificate of `pem` names an API CA, or this one, as its issuer. The signature is not checked.
[[nodiscard]] bool names_api_ca(const std::string& pem);
[[nodiscard]] bool names_issuer(const std::string& pem, const std::string& ca);
/// Whether an API CA other than `ca` has issued it.
[[nodiscard]] bool names_other_api_ca(const std::string& pem, const std::string& ca);

/// Whether a client that connects to one of `names` accepts the names in the certificate, which may have wildcards.
[[nodiscard]] bool matches_any(const std::string& pem, const certificate_names& names);
/// The first certificate of a chain.
[[nodiscard]] std::string leaf_of(const std::string& pem);

/// A restore leaves the installed cluster certificate as the node's, and says so in a comment in its key file. The mark
/// thus disappears when an operator replaces the files.
[[nodiscard]] pem_pair mark_as_cluster_certificate(pem_pair pair);
[[nodiscard]] bool is_marked_as_cluster_certificate(const pem_pair& pair);

} // namespace holdfast::net
