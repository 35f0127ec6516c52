// Which texts may be names and keys (contract §3.2) and how a key asked for becomes the stored one.
// Pure: any thread.
#pragma once

#include "objects/kinds.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace holdfast::api {

/// True when `name` keeps the rule. Letters and numbers are Unicode's; text that is not UTF-8 never does.
[[nodiscard]] bool valid_name(key_rule rule, std::string_view name);

/// Upper-case hex of a dotted IPv4 address ("192.168.100.100" → "C0A86464"); nothing when it is not one.
[[nodiscard]] std::optional<std::string> address_key(std::string_view text);
/// IPv4 or IPv6 in text form.
[[nodiscard]] bool is_address(std::string_view text);
/// The key under which the store holds what the client calls `asked`.
[[nodiscard]] std::string stored_key(const kind& desc, std::string_view asked);

/// Lower case with colons, for a MAC address written with colons, dashes, dots or nothing. Other text is unchanged.
[[nodiscard]] std::string normal_hardware_address(std::string_view text);

/// The same, or nothing unless the text is an Ethernet, 64-bit or InfiniBand address.
[[nodiscard]] std::optional<std::string> parse_hardware_address(std::string_view text);

} // namespace holdfast::api
