// The transport of the real CLI: HTTPS through net's client, one blocking call at a time.
#pragma once

#include "tools/client/transport.hpp"

#include <memory>

namespace holdfast::cli {

/// A connection has two seconds for name, TCP and TLS. No certificate is believed but by the judge of
/// check_servers(), which must be set before the first call.
[[nodiscard]] std::shared_ptr<transport> make_https_transport();

} // namespace holdfast::cli
