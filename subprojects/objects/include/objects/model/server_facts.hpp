// The server as its clients reach it. Pure value.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::api {

struct server_facts {
  std::string id;
  std::string ha_id;
  std::string version;
  std::string hostname;                 ///< empty: none is configured
  std::string reached_at;               ///< the IP address at which the request arrived
  std::vector<std::string> virtual_ips; ///< with their prefixes, or the address of the load balancer
  std::uint16_t api_port = 0;
  std::uint16_t boot_port = 0; ///< 0: boot files are not served
};

} // namespace holdfast::api
