// Converts the stored value of a DHCP option to bytes, and those to text that dnsmasq turns into the same bytes. Pure.
#pragma once

#include <cstdint>
#include <string>

namespace holdfast::cli {

struct dnsmasq_option {
  std::string value;  ///< what follows the code in dnsmasq's options file; a single line
  std::string remark; ///< set if Digital Rebar would send other bytes
};

/// Throws failure with the reason if the value cannot be sent exactly.
[[nodiscard]] dnsmasq_option convert_option(std::int64_t code, const std::string& content);

/// The bytes of a list such as `1,2,255`. Throws failure.
[[nodiscard]] std::string parse_decimal_bytes(const std::string& content);

} // namespace holdfast::cli
