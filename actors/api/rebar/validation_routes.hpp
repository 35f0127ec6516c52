// GET system/validation: stored objects that break a rule which is newer than they are.
#pragma once

namespace holdfast::api {

class router;

void add_validation_routes(router& routes);

} // namespace holdfast::api
