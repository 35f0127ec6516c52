// Which interface of this host has an address, and whether it has a carrier. Both ask the kernel, and the first may wait for it.
#pragma once

#include <string>

namespace holdfast::checkup {

/// `ip`: an IP literal. Empty: no interface has it, or loopback does.
[[nodiscard]] std::string interface_with(const std::string& ip);
/// False only when the kernel says that the interface is down or has no carrier.
[[nodiscard]] bool has_carrier(const std::string& interface);

} // namespace holdfast::checkup
