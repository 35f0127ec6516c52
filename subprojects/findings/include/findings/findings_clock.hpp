// Findings about the members' times of day. Pure.
#pragma once

#include "findings/findings.hpp"

#include <optional>
#include <string_view>

namespace holdfast::findings {

inline constexpr const char* clock_remedy = "compare `date -u` on all hosts, correct the wrong clock and set "
                                            "up time synchronisation (NTP); a member that "
                                            "is a day off is refused";
inline constexpr const char* refuses_valid_token =
    "refuses a token as expired that another member accepts, so their clocks differ";

/// Whether the error of a request says that its token has expired. Every release uses this text, and sends nothing else that
/// distinguishes expiry from other refusals.
[[nodiscard]] inline bool reports_expired_token(std::string_view error) {
  return error.find("Token is expired") != std::string_view::npos;
}

/// How far the clock of the member `id` is ahead of the median, as `witness` has measured it. If the members are split evenly,
/// each half is compared with the other. Nothing if it has not been measured.
[[nodiscard]] std::optional<std::int64_t> measured_skew_ms(const msg::member_health& witness,
                                                           const std::string& id);

void examine_clocks(const std::vector<examined_member>& members, std::vector<finding>& out);

} // namespace holdfast::findings
