// May a member be stopped or destroyed? `system/consensus/okToStop` and `okToDestroy` give the reasons to any account, and the probes
// `/health/ok-to-stop` and `/health/ok-to-destroy` give only a status code to anybody. Event loop only.
#pragma once

#include "actors/api/system/system_services.hpp"

namespace holdfast::api {

void add_stop_routes(router& into, system_services& with);

} // namespace holdfast::api
