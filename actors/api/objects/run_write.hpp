// From a plan to an answer: look, propose, look again on conflict (architecture §5). Event loop of the
// request.
#pragma once

#include "actors/api/http/request_context.hpp"
#include "objects/write_plans.hpp"

#include <functional>

namespace holdfast::api {

/// Plans one attempt over a view; refusals are thrown as api_error. It must be pure: an attempt that takes
/// long is dropped half-way and made again on another thread while the request waits. Revisions in its view may be
/// provisional: they belong into preconditions and nowhere else.
using planner = std::function<write_plan(const msg::view_ptr&)>;

/// Runs `plan` against what this node has applied and proposed, and proposes the result. A refusal, or the answer that
/// nothing changes, is given only from a committed view proven current. With an Idempotency-Key the first answer (refusals
/// included) is stored with the transaction and given to every repeat (C-08); another request under that key
/// is refused. Gives up with 409 after 16 conflicts.
[[nodiscard]] boost::asio::awaitable<net::http_response> run_write(request_context& ctx, planner plan);

} // namespace holdfast::api
