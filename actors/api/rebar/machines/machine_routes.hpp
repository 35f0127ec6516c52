// The routes that choose among machines (contract §3.10): those of pools, and `whoami`. Event loop.
#pragma once

#include "actors/api/http/router.hpp"

namespace holdfast::api {

void add_machine_routes(router& routes);

} // namespace holdfast::api
