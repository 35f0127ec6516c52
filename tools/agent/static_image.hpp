// The file holdfast-agent, for the boot port. It is part of the daemon, so that every way to install or upgrade that brings it along.
#pragma once

#include <string_view>

namespace holdfast::agent {

[[nodiscard]] std::string_view static_image();

} // namespace holdfast::agent
