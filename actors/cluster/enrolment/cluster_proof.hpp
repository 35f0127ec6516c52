// How a joining node authenticates the cluster before it sends any secret. Loop thread only.
#pragma once

#include "messages/cluster_calls.hpp"
#include "net/http/http_client.hpp"
#include "util/result.hpp"

namespace holdfast::cluster {

/// Posts to system/consensus/VERB, asking for the node's own certificate.
[[nodiscard]] boost::asio::awaitable<net::client_response> post_to_node(net::http_client& client,
                                                                        std::string api_url, std::string verb,
                                                                        std::string body,
                                                                        std::chrono::seconds limit);
/// Succeeds if the node has the key of a root with one of these fingerprints; if there is only one, that root is asked for.
/// Returns the fingerprint of the node's certificate, and pins `client` to it.
[[nodiscard]] boost::asio::awaitable<msg::result<std::string>> verify_cluster(net::http_client& client,
                                                                              std::string api_url,
                                                                              std::vector<std::string> roots,
                                                                              std::chrono::seconds limit);

} // namespace holdfast::cluster
