// Health reports and events as clients get them. The rules of findings read the same form, from any release. Pure.
#pragma once

#include "messages/member_health.hpp"

namespace holdfast::protocol {

[[nodiscard]] std::string to_json(const msg::member_health& health);
[[nodiscard]] std::string to_json(const msg::vip_report& report);
[[nodiscard]] std::string to_json(const msg::files_status& files);
[[nodiscard]] std::string to_json(const msg::notice_fields& fields);

} // namespace holdfast::protocol
