#include "rebar/install/hardware.hpp"

#include "objects/error_body.hpp"
#include "objects/name_rules.hpp"
#include "rebar/install/machine_marks.hpp"
#include "rebar/machines/machine_terms.hpp"
#include "rebar/network/address_owners.hpp"
#include "util/values.hpp"
#include "util/work_meter.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace holdfast::api {
namespace {

constexpr std::size_t longest_hardware_text = 255;

bool is_plain_text(std::string_view text) {
  return text.size() <= longest_hardware_text &&
         std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

/// Other names, such as /dev/sda, are the same on many servers.
std::vector<std::string> disk_ids(const hardware& server) {
  std::vector<std::string> out;
  for (const auto& disk : server.disks)
    if (disk.name.starts_with("/dev/disk/by-id/"))
      out.push_back(disk.name);
  return out;
}

bool have_common_text(const std::vector<std::string>& left, const std::vector<std::string>& right) {
  msg::work_meter::spend(8 * (left.size() + right.size()));
  const std::set<std::string_view> all(left.begin(), left.end());
  return std::ranges::any_of(right, [&all](const std::string& one) { return all.contains(one); });
}

std::string disk_text(const disk_report& disk) {
  constexpr std::uint64_t mebibyte = 1U << 20U;
  constexpr std::uint64_t gibibyte = 1U << 30U;
  const bool is_small = disk.bytes < 10 * gibibyte;
  return fmt::format("{}{} {} {}", disk.bytes / (is_small ? mebibyte : gibibyte), is_small ? 'M' : 'G',
                     disk.has_data ? "data" : "empty", disk.name);
}

} // namespace

void require_disk_name(std::string_view name) {
  if (!name.starts_with("/dev/") || !is_plain_text(name) ||
      name.find_first_of(" ;") != std::string_view::npos)
    throw api_error(undecodable("POST", "the Name of a disk must be a path below /dev without spaces"));
}

hardware parse_hardware(const json::value& report) {
  hardware out;
  if (!json::read_value(report, out, json::typing::strict) || !is_plain_text(out.system_uuid) ||
      !is_plain_text(out.serial) || std::max(out.ports.size(), out.disks.size()) > most_hardware_parts)
    throw api_error(
        undecodable("POST", fmt::format("a hardware report has up to {0} Ports and {0} Disks, and a "
                                        "SystemUUID and Serial in ASCII",
                                        most_hardware_parts)));
  for (auto& port : out.ports) {
    const auto address = parse_hardware_address(port);
    if (!address)
      throw api_error(undecodable("POST", "Ports must be hardware addresses such as 52:54:00:12:34:56"));
    port = *address;
  }
  for (const auto& disk : out.disks)
    require_disk_name(disk.name);
  out.system_uuid = util::to_lower(out.system_uuid);
  return out;
}

bool is_same_server(const hardware& known, const hardware& seen) {
  const auto differs = [](const std::string& was, const std::string& is) {
    return !was.empty() && was != is;
  };
  if (differs(known.system_uuid, seen.system_uuid) || differs(known.serial, seen.serial))
    return false;
  return have_common_text(known.ports, seen.ports) ||
         (!known.system_uuid.empty() && have_common_text(disk_ids(known), disk_ids(seen)));
}

std::string hardware_text(const hardware& server) {
  constexpr std::size_t most_named = 4;
  std::vector<std::string> parts;
  for (const auto& port : server.ports)
    if (parts.size() <= most_named)
      parts.push_back(parts.size() < most_named ? port : "further ports");
  if (!server.serial.empty())
    parts.push_back("serial number " + server.serial);
  if (!server.system_uuid.empty())
    parts.push_back("system UUID " + server.system_uuid);
  return parts.empty() ? "not known" : fmt::to_string(fmt::join(parts, ", "));
}

std::vector<std::string> reported_ports(const json::value& machine) {
  return meta_list(meta_value(machine, ports_key), ' ');
}

void put_reported_ports(const std::vector<std::string>& ports, json::value& machine,
                        json::allocator& memory) {
  set_meta_value(machine, ports_key, fmt::to_string(fmt::join(ports, " ")), memory);
}

hardware known_hardware(const json::value& machine) {
  const auto addresses = hardware_addresses(machine);
  hardware out{addresses.empty() ? reported_ports(machine) : std::vector(addresses.begin(), addresses.end()),
               std::string(meta_value(machine, system_uuid_key)),
               std::string(meta_value(machine, serial_key))};
  for (const auto& entry : meta_list(meta_value(machine, disks_key), ';'))
    out.disks.push_back({entry.substr(entry.rfind(' ') + 1)});
  return out;
}

void put_hardware(const hardware& seen, json::value& machine, json::allocator& memory) {
  std::vector<std::string> disks;
  std::ranges::transform(seen.disks, std::back_inserter(disks), disk_text);
  put_reported_ports(seen.ports, machine, memory);
  set_meta_value(machine, system_uuid_key, seen.system_uuid, memory);
  set_meta_value(machine, serial_key, seen.serial, memory);
  set_meta_value(machine, disks_key, fmt::to_string(fmt::join(disks, "; ")), memory);
  // For `whoami`. A value that drpcli has written stays.
  if (auto* print = json::member(machine, "Fingerprint");
      print && json::text_at(*print, "SystemUUID").empty())
    json::set_text(*print, "SystemUUID", seen.system_uuid, memory);
}

void forget_hardware(json::value& machine, json::allocator& memory) {
  if (auto* print = json::member(machine, "Fingerprint");
      print && json::text_at(*print, "SystemUUID") == meta_value(machine, system_uuid_key))
    json::set_text(*print, "SystemUUID", "", memory);
  for (const auto key : hardware_keys)
    set_meta_value(machine, key, "", memory);
}

std::set<std::string> machines_reporting(const msg::object_view& view, const std::string& port) {
  return keys_with_term(view, ports_key, port);
}

} // namespace holdfast::api
