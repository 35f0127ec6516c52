// Binds a write to its request's conditional headers. Pure: any thread.
#pragma once

#include "actors/api/http/request_context.hpp"

namespace holdfast::api {

/// Evaluates the headers against the object, pack or file in the request's path, and throws api_error 412 if they fail.
/// Otherwise makes `tx` depend on the version in `view`, so that they still hold when it commits.
void enforce_preconditions(const request_context& ctx, const msg::object_view& view, msg::transaction& tx);

} // namespace holdfast::api
