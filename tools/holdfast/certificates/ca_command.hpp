// certs ca.
#pragma once

#include "net/tls/generated_certificate.hpp"
#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_ca_command(CLI::App& certs, context& c);

/// Empty if the server's release lacks the route.
[[nodiscard]] net::public_certificates fetch_certificates(session& server);
/// Waits while the CA or its certificates are being replaced.
[[nodiscard]] net::public_certificates settled_certificates(session& server, bool must_issue = false);

} // namespace holdfast::cli
