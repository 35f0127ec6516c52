// The hardware of the agent's host, and the requests that name it. Blocking. Functions throw std::runtime_error.
#pragma once

#include "tools/agent/api_client.hpp"

namespace holdfast::agent {

struct local_disk {
  std::string name;   ///< the same at every boot, if the disk has such a name
  std::string device; ///< such as /dev/sda
  std::string model;
  std::uint64_t bytes = 0;
  bool removable = false; ///< or on USB
  bool has_data = true;   ///< also if it cannot be read
};

/// Those that can be written, without loop devices, RAID sets and the like.
[[nodiscard]] std::vector<local_disk> local_disks();

/// The addresses of the wired ports that belong to this server. One on USB counts only if it is `boot_port`.
[[nodiscard]] std::vector<std::string> physical_ports(const std::string& boot_port = {});

[[nodiscard]] std::string json_texts(const std::vector<std::string>& texts);
/// The members of a hardware report, without its braces.
[[nodiscard]] std::string inventory_fields(const std::vector<std::string>& ports);

/// Throws if the machine is another server.
void report_inventory(api_client& client, const std::string& machine);

struct erase_request {
  std::string disk{};
  std::string label{};
  bool unfinished = false;
  bool guessed = false;
  std::string param{}; ///< NAME=VALUE
};

/// Returns the order's ID. Throws unless the installer may write to the disk.
[[nodiscard]] std::string use_order(api_client& client, const std::string& machine,
                                    const erase_request& request);

} // namespace holdfast::agent
