#include "tools/agent/inventory.hpp"

#include "tools/agent/host.hpp"
#include "util/http_status.hpp"
#include "util/unique_fd.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <set>

namespace holdfast::agent {
namespace {

using sysfs_path = std::filesystem::path;

/// Printable ASCII. Empty if the attribute is missing, or only root may read it.
std::string sysfs_text(const sysfs_path& file) {
  constexpr std::size_t longest = 255;
  std::string text;
  std::getline(std::ifstream(file), text);
  std::erase_if(text, [](char c) { return c < ' ' || c > '~'; });
  text.erase(0, text.find_first_not_of(' '));
  return text.substr(0, std::min(text.find_last_not_of(' ') + 1, longest));
}

std::set<sysfs_path> sorted_entries(const sysfs_path& directory) {
  std::error_code absent;
  return {std::filesystem::directory_iterator(directory, absent), {}};
}

sysfs_path resolved(const sysfs_path& path) {
  std::error_code absent;
  return std::filesystem::canonical(path, absent);
}

bool is_on_usb(const sysfs_path& device) {
  return std::ranges::any_of(resolved(device), [](const sysfs_path& part) {
    const auto& name = part.native();
    return name.starts_with("usb") && name.size() > 3 && name.find_first_not_of("0123456789", 3) == name.npos;
  });
}

/// Partition tables, file systems, volume managers and RAID sets all begin or end within this distance of a disk's ends.
/// Looking for known signatures would take an encrypted or unknown format for empty.
bool holds_data(const std::string& device, std::uint64_t bytes) {
  const auto span = std::min<std::uint64_t>(bytes, std::uint64_t{4} << 20U);
  const net::unique_fd disk(::open(device.c_str(), O_RDONLY | O_CLOEXEC));
  // The device's cache does not see what was written through a partition.
  ::posix_fadvise(disk.get(), 0, 0, POSIX_FADV_DONTNEED);
  std::string content(span, 0);
  return std::ranges::any_of(std::array{std::uint64_t{0}, bytes - span}, [&](std::uint64_t offset) {
    return std::cmp_not_equal(::pread(disk.get(), content.data(), span, static_cast<off_t>(offset)), span) ||
           content.find_first_not_of('\0') != std::string::npos;
  });
}

/// By device. The first link counts.
std::map<sysfs_path, std::string> stable_disk_names() {
  std::map<sysfs_path, std::string> out;
  for (const auto* directory : {"/dev/disk/by-id", "/dev/disk/by-path"})
    for (const auto& link : sorted_entries(directory)) {
      const auto name = link.filename().string();
      const bool is_plain = std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~' && c != ';'; });
      if (is_plain && name.size() < 200 && !name.starts_with("lvm-") && !name.starts_with("dm-") &&
          !name.starts_with("md-"))
        out.try_emplace(resolved(link), link);
    }
  return out;
}

bool is_real_disk(const std::string& name) {
  constexpr std::array others{"loop", "ram", "zram", "sr", "fd", "nbd", "dm-", "md", "rbd", "drbd", "zd"};
  return std::ranges::none_of(others, [&name](const char* start) { return name.starts_with(start); }) &&
         !(name.starts_with("mmcblk") && name.find("boot") != name.npos);
}

std::string disk_json(const local_disk& disk) {
  return R"({"Name":)" + json::quoted(disk.name) + R"(,"Bytes":)" + std::to_string(disk.bytes) +
         R"(,"HasData":)" + (disk.has_data ? "true}" : "false}");
}

/// The boot script of the starter image names the port that it uses.
std::vector<std::string> reported_ports() {
  const char* boot_port = std::getenv("STARTER_MAC");
  return physical_ports(boot_port != nullptr ? boot_port : "");
}

} // namespace

std::vector<local_disk> local_disks() {
  constexpr std::uint64_t sector_bytes = 512; // the unit of sysfs, whatever the disk's
  const auto names = stable_disk_names();
  std::vector<local_disk> out;
  for (const auto& folder : sorted_entries("/sys/block")) {
    const auto device = "/dev" / folder.filename();
    const auto bytes = std::strtoull(sysfs_text(folder / "size").c_str(), nullptr, 10) * sector_bytes;
    if (!is_real_disk(folder.filename()) || resolved(device).empty() || bytes == 0 ||
        sysfs_text(folder / "ro") != "0")
      continue;
    const auto stable = names.find(resolved(device));
    out.push_back({stable != names.end() ? stable->second : device.string(), device,
                   sysfs_text(folder / "device/model"), bytes,
                   sysfs_text(folder / "removable") == "1" || is_on_usb(folder), holds_data(device, bytes)});
  }
  return out;
}

std::vector<std::string> physical_ports(const std::string& boot_port) {
  std::vector<std::string> out;
  std::vector<std::string> on_usb;
  for (const auto& folder : sorted_entries("/sys/class/net")) {
    const auto has = [&folder](const char* name) { return !resolved(folder / name).empty(); };
    auto address = sysfs_text(folder / "bonding_slave/perm_hwaddr"); // a bond gives its ports one address
    if (address.empty())
      address = sysfs_text(folder / "address");
    const bool is_random = sysfs_text(folder / "addr_assign_type") == "1";
    if (!has("device") || has("wireless") || has("device/physfn") || sysfs_text(folder / "type") != "1" ||
        (is_random && address != boot_port) || std::ranges::count(out, address) != 0)
      continue;
    // A management controller adds a port on USB, whose address can be the same on every server of a model.
    (is_on_usb(folder) && address != boot_port ? on_usb : out).push_back(std::move(address));
  }
  return out.empty() ? on_usb : out;
}

std::string json_texts(const std::vector<std::string>& texts) {
  std::string out;
  for (const auto& text : texts)
    out += (out.empty() ? "" : ",") + json::quoted(text);
  return '[' + out + ']';
}

std::string inventory_fields(const std::vector<std::string>& ports) {
  constexpr std::size_t most_disks = 1024; // the server's limit
  auto all = local_disks();
  all.resize(std::min(all.size(), most_disks));
  std::string disks;
  for (const auto& disk : all)
    disks += (disks.empty() ? "" : ",") + disk_json(disk);
  return R"("Ports":)" + json_texts(ports) + R"(,"SystemUUID":)" +
         json::quoted(sysfs_text("/sys/class/dmi/id/product_uuid")) + R"(,"Serial":)" +
         json::quoted(sysfs_text("/sys/class/dmi/id/product_serial")) + R"(,"Disks":[)" + disks + ']';
}

void report_inventory(api_client& client, const std::string& machine) {
  const auto reply = client.send(
      {"POST", "machines/" + machine + "/inventory", '{' + inventory_fields(reported_ports()) + '}'});
  if (reply.status == http_status::conflict)
    throw std::runtime_error(error_of(reply));
  if (!reply.ok()) // the active member may run an earlier release
    report("the hardware is not recorded: " + error_of(reply));
}

std::string use_order(api_client& client, const std::string& machine, const erase_request& request) {
  const auto disks = local_disks();
  const auto disk = std::ranges::find_if(
      disks, [&request](const local_disk& one) { return resolved(one.device) == resolved(request.disk); });
  if (disk == disks.end())
    throw std::runtime_error(request.disk +
                             " is no disk of this host: choose one that the command `disks` lists");
  const auto flag = [](bool value) { return value ? "true" : "false"; };
  const auto name = request.param.substr(0, request.param.find('='));
  const auto value = request.param.substr(std::min(name.size() + 1, request.param.size()));
  const auto reply =
      client.send({"POST", "machines/" + machine + "/use-order",
                   '{' + inventory_fields(reported_ports()) + R"(,"Disk":)" + disk_json(*disk) +
                       R"(,"Label":)" + json::quoted(request.label) + R"(,"Unfinished":)" +
                       flag(request.unfinished) + R"(,"Guessed":)" + flag(request.guessed) + R"(,"Param":)" +
                       json::quoted(name) + R"(,"Value":)" + json::quoted(value) + '}'});
  return json::string_at(document_of(reply), "ID");
}

} // namespace holdfast::agent
