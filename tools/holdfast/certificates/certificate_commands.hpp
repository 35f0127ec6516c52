// certs export, names and ca.
#pragma once

#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

void add_generated_certificate_commands(CLI::App& certs, context& c);

/// Throws failure unless each is a DNS name or IP address, and the server would take that many.
void check_certificate_names(const std::vector<std::string>& names);
/// Returns the server's {"Names", "Fingerprint"}, once it serves the new certificate.
document change_certificate_names(session& server, const std::vector<std::string>& add,
                                  const std::vector<std::string>& remove);
/// Pins the new API CA, and shows the warnings, of a response to system/consensus/rotate.
void follow_rotation(context& c, const value& rotated);
/// Of the certificate that this member presents for its cluster. Empty if the server's release does not report it.
[[nodiscard]] std::string cluster_fingerprint(session& server);

} // namespace holdfast::cli
