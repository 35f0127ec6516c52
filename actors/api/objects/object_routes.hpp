// The generic routes over the table of kinds (contract §3.4): lists, one object, create, replace, patch,
// delete, long polls, actions, `objects` and `indexes`. Event loop.
#pragma once

#include "actors/api/http/request_context.hpp"
#include "actors/api/http/router.hpp"
#include "objects/kinds.hpp"
#include "objects/write_plans.hpp"

namespace holdfast::api {

/// Adds the routes of every prefix in the table.
void add_object_routes(router& routes);

/// The router's key_finder over the table of kinds. Reads the local view, and only for names with a colon.
[[nodiscard]] boost::asio::awaitable<std::string> find_object_key(services& shared, std::string_view scope,
                                                                  std::string_view asked);

/// The kind that the path names (parameter `prefix`, else its first segment); throws "No route"
/// (404) when there is none.
[[nodiscard]] const kind& kind_of(const request_context& ctx);

/// What a request to write the object in the path is made of, with the check of the asker's rights. `ctx`
/// outlives the result.
[[nodiscard]] write_request write_request_of(request_context& ctx, const kind& desc, std::string key,
                                             std::string body);

} // namespace holdfast::api
