// The DHCP options that a new subnet gets. `holdfast apply --whole` needs them too. Pure.
#pragma once

#include "objects/text/ipv4_range.hpp"
#include "util/json_texts.hpp"

#include <fmt/format.h>

namespace holdfast::api {

/// A list with the netmask and the broadcast address; empty unless `cidr` is an IPv4 network.
[[nodiscard]] inline json::value default_subnet_options(std::string_view cidr, json::allocator& memory) {
  constexpr int netmask_code = 1; // RFC 2132
  constexpr int broadcast_code = 28;
  json::value options(rapidjson::kArrayType);
  const auto network = parse_ipv4_network(cidr);
  if (!network)
    return options;
  for (const auto& [code, address] : {std::pair(netmask_code, ~(network->first ^ network->last)),
                                      std::pair(broadcast_code, network->last)}) {
    json::value option(rapidjson::kObjectType);
    option.AddMember("Code", code, memory);
    json::set_text(option, "Value",
                   fmt::format("{}.{}.{}.{}", address >> 24U, address >> 16U & 255U, address >> 8U & 255U,
                               address & 255U),
                   memory);
    options.PushBack(option, memory);
  }
  return options;
}

} // namespace holdfast::api
