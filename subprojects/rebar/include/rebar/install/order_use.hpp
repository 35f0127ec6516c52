// An installer asks whether it may write to a disk. Pure; any thread.
#pragma once

#include "objects/write_plans.hpp"

namespace holdfast::api {

/// POST machines/KEY/use-order. It writes the machine, so a cancel either comes first and refuses it, or is told that it
/// came too late. Responds with the order's ID, or throws api_error 409.
[[nodiscard]] write_plan plan_order_use(const msg::view_ptr& view, const write_request& request);

} // namespace holdfast::api
