// Asks each member about its services.
#pragma once

#include "store/service_status.hpp"
#include "tools/holdfast/commands/commands.hpp"

namespace holdfast::cli {

struct member_services {
  std::string member;
  std::string error; ///< why it did not respond
  std::vector<msg::service_status> services;
};

[[nodiscard]] std::vector<member_services> ask_for_services(context& c);

/// Returns when every service that reads keys below `prefix` has accepted `revision`. Throws failure otherwise.
void await_delivery(context& c, const std::string& prefix, std::uint64_t revision,
                    std::chrono::milliseconds limit);

} // namespace holdfast::cli
