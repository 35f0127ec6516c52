// The routes that render templates. Requirement: API-20.
#pragma once

#include "actors/api/http/router.hpp"
#include "rebar/render/render.hpp"

namespace holdfast::api {

/// The previews, which create no job.
void add_render_routes(router& routes);

/// The response to GET jobs/KEY/actions, for a job that exists and that the caller may get.
[[nodiscard]] boost::asio::awaitable<net::http_response>
respond_with_actions(request_context& ctx, msg::view_ptr view, std::string job);

} // namespace holdfast::api
