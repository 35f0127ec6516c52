// What tells one server from another, and how a machine records it. Pure; any thread.
#pragma once

#include "store/object_view.hpp"
#include "util/json_fields.hpp"
#include "util/json_value.hpp"

#include <set>

namespace holdfast::api {

struct disk_report {
  std::string name{}; ///< below /dev/disk/by-id if the disk has such a name
  std::uint64_t bytes = 0;
  bool has_data = true;

  static void fields(auto& self, auto&& map) {
    map("Name", self.name, "Bytes", self.bytes, "HasData", self.has_data);
  }
};

struct hardware {
  std::vector<std::string> ports{}; ///< as parse_hardware_address() returns them
  std::string system_uuid{};
  std::string serial{};
  std::vector<disk_report> disks{};

  static void fields(auto& self, auto&& map) {
    map("Ports", self.ports, "SystemUUID", self.system_uuid, "Serial", self.serial, "Disks", self.disks);
  }
};

/// The most ports and disks of one report.
inline constexpr std::size_t most_hardware_parts = 1024;

/// An agent's report. Throws api_error 400.
[[nodiscard]] hardware parse_hardware(const json::value& report);
/// Throws api_error 400 unless the name is a path below /dev that fits into a list.
void require_disk_name(std::string_view name);

/// A network card can move to another server, and many boards share one UUID, so neither is enough by itself.
[[nodiscard]] bool is_same_server(const hardware& known, const hardware& seen);
/// The first ports, the serial number and the UUID, for a message.
[[nodiscard]] std::string hardware_text(const hardware& server);

/// The ports are its HardwareAddrs, if it has any. Anyone on the boot port can add to its other ports.
[[nodiscard]] hardware known_hardware(const json::value& machine);
[[nodiscard]] std::vector<std::string> reported_ports(const json::value& machine);
void put_reported_ports(const std::vector<std::string>& ports, json::value& machine, json::allocator& memory);
void put_hardware(const hardware& seen, json::value& machine, json::allocator& memory);
void forget_hardware(json::value& machine, json::allocator& memory);

/// The keys of the machines that have reported this port.
[[nodiscard]] std::set<std::string> machines_reporting(const msg::object_view& view, const std::string& port);

} // namespace holdfast::api
