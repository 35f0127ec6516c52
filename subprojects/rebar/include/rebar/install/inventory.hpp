// The requests with which a server reports its hardware. Pure; any thread.
#pragma once

#include "objects/write_plans.hpp"

namespace holdfast::api {

/// POST machines/KEY/inventory: records the report. Throws api_error 409 if the machine is another server.
[[nodiscard]] write_plan plan_inventory(const msg::view_ptr& view, const write_request& request);
/// DELETE machines/KEY/inventory. Throws api_error 403 for a machine's token.
[[nodiscard]] write_plan plan_inventory_removal(const msg::view_ptr& view, const write_request& request);
/// POST inventory, from a server that has booted from the first of its Ports. Responds with the Uuid and Name of its
/// machine, which learns that port, or throws api_error 404.
[[nodiscard]] write_plan plan_recognition(const msg::view_ptr& view, const write_request& request);

/// The key of the machine in the path, which the client may update in this `field`. Throws api_error.
[[nodiscard]] std::string requested_machine(const msg::object_view& view, const write_request& request,
                                            std::string_view field);
/// The request's body. Throws api_error 400.
[[nodiscard]] json::document request_object(const write_request& request);

} // namespace holdfast::api
