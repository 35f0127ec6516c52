// docs/openapi.yaml as JSON, put into the program when it is built (embed_openapi.py). Static data: any thread.
// Requirement: API-37.
#pragma once

#include <string_view>

namespace holdfast::api {

[[nodiscard]] std::string_view openapi_json();

} // namespace holdfast::api
