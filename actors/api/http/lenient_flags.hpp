// The boolean query options of release 0.2.0, which read every unknown value as false. Clients rely on that, for example
// by sending Python's `None`, so such a value gives a warning. Newer options refuse it.
#pragma once

#include "net/http/http_exchange.hpp"

#include <memory>
#include <string_view>

namespace holdfast::api {

[[nodiscard]] bool is_lenient_flag(std::string_view name);

/// An exchange whose responses warn of each such value in the request. Without one, it is `exchange` itself.
[[nodiscard]] std::shared_ptr<net::http_exchange>
with_flag_warnings(std::shared_ptr<net::http_exchange> exchange);

} // namespace holdfast::api
