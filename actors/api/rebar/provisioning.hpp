// The routes and background tasks of provisioning, which the daemon adds to the API. Their rules are in the library `rebar`.
#pragma once

#include "actors/api/system/active_term.hpp"
#include "actors/api/system/system_services.hpp"

namespace holdfast::api {

/// Call it before add_all_routes(), some of whose routes it replaces.
void add_rebar_routes(router& routes);
void add_pref_routes(router& into, system_services& with);
/// Starts the tasks that run while this node is active.
void start_maintenance(const std::shared_ptr<active_term>& term);

} // namespace holdfast::api
