// A role change that is requested at the virtual IP cannot be answered after the move, because the address is gone by then. It is
// checked first, then answered, and then carried out; the move waits until the response is delivered. Event loop only.
#pragma once

#include "actors/api/system/system_services.hpp"

namespace holdfast::api {

[[nodiscard]] bool arrived_at_virtual_ip(const request_context& ctx, system_services& with);

/// Each starts the change that a dry run has accepted with `response`, and marks the response as pending.
void start_switchover(request_context& ctx, system_services& with, msg::hand_over_role call,
                      net::http_response& response);
void start_demotion(request_context& ctx, system_services& with, msg::change_standby_role change,
                    net::http_response& response);

} // namespace holdfast::api
