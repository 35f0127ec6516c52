// POST objects/preview: the responses that a sequence of creations and patches would get. Nothing is written.
#pragma once

#include "actors/api/http/router.hpp"

namespace holdfast::api {

void add_preview_route(router& routes);

} // namespace holdfast::api
