// `GET system/standby`. Pure.
#pragma once

#include "messages/standby.hpp"
#include "store/pair_report.hpp"

#include <string>

namespace holdfast::protocol {

[[nodiscard]] msg::pair_report report_of(const msg::standby_status& status);
[[nodiscard]] std::string to_json(const msg::standby_status& status);

} // namespace holdfast::protocol
