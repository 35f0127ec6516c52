// Events as clients get them. Pure.
#pragma once

#include "messages/notice.hpp"

namespace holdfast::protocol {

[[nodiscard]] std::string to_json(const msg::notice_fields& fields);

} // namespace holdfast::protocol
