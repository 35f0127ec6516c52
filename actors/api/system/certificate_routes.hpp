// system/cert/public, names and ca. Event loop only.
#pragma once

#include "actors/api/system/system_services.hpp"
#include "net/tls/generated_certificate.hpp"

#include <functional>

namespace holdfast::api {

using certificate_source = std::function<net::public_certificates()>;

/// `shown` outlives the router.
void add_certificate_routes(router& into, system_services& with, const certificate_source& shown);

} // namespace holdfast::api
