#include "tools/runner/lease_sync.hpp"

#include "tools/client/documents/json_access.hpp"
#include "util/http_status.hpp"
#include "util/json_text.hpp"
#include "util/text_input.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <sstream>

namespace holdfast::cli {

namespace {

constexpr std::string_view lease_error = "cannot store leases: ";

std::string lease_path(std::uint32_t address) {
  return fmt::format("leases/{:08X}", address);
}

std::vector<unsigned> client_id_octets(const dhcp_lease& lease) {
  std::vector<unsigned> out;
  out.reserve(lease.client_id.size());
  for (const char c : lease.client_id)
    out.push_back(static_cast<unsigned char>(c));
  return out;
}

// A line of the lease file has the expiry, MAC address, IP address, host name and client identifier. `*` stands for none.
std::string print_lease_line(std::uint32_t address, const dhcp_lease& lease) {
  const auto id = fmt::format("{:02x}", fmt::join(client_id_octets(lease), ":"));
  return fmt::format("{} {} {} * {}\n", lease.expires_s, lease.mac, dotted(address), id.empty() ? "*" : id);
}

lease_table parse_lease_file(const std::string& content) {
  lease_table out;
  for (const auto& line : split_words(content, "\n")) {
    dhcp_lease lease;
    std::string ip;
    std::string host_name;
    std::string id;
    std::istringstream(line) >> lease.expires_s >> lease.mac >> ip >> host_name >> id;
    lease.mac = canonical_mac(lease.mac);
    lease.expires_s = lease.expires_s == 0 ? INT32_MAX : lease.expires_s; // 0 is infinite
    for (const auto& octet : split_words(id, ":*"))
      lease.client_id.push_back(static_cast<char>(std::strtoul(octet.c_str(), nullptr, 16)));
    if (const auto address = parse_ipv4(ip); address && !lease.mac.empty())
      out[*address] = std::move(lease);
  }
  return out;
}

} // namespace

lease_sync::lease_sync(service_context& service)
    : service_(service), client_(service.client, std::chrono::seconds(1)),
      file_(service.paths.runtime(service.name) / "leases"),
      log_(service.work_directory() / "dnsmasq.log", service.account.uid) {
  auto list = make_request("GET", "leases");
  list.limit = std::chrono::seconds(10);
  stored_ = read_leases(parse_json(client_.call(list).body, "the response"));
  for (const auto& [address, lease] : stored_) {
    if (lease.expires_s > std::time(nullptr))
      stored_text_ += print_lease_line(address, lease);
  }
  // dnsmasq owns the file but not its directory, so it cannot make the runner read another one.
  std::filesystem::remove(file_);
  write_new_file(file_, stored_text_, service.account.uid, 0600);
  thread_ = periodic_thread([this] {
    store_changes();
    return std::chrono::milliseconds(failed_ ? 1000 : 100);
  });
}

void lease_sync::finish() {
  thread_ = {};
  store_changes();
}

void lease_sync::store_changes() {
  try {
    for (auto& [address, mac] : log_.read_acknowledged())
      acknowledged_[address] = std::move(mac);
    auto content = util::read_file(file_, std::size_t{64} << 20);
    content.resize(content.rfind('\n') + 1); // whole lines
    if (content == stored_text_ && acknowledged_.empty())
      return;
    std::string refusal; // one refused lease must not hold up the others
    const auto in_file = parse_lease_file(content);
    try {
      store_displaced(in_file);
    } catch (const error_answer& error) {
      refusal = error.what();
    }
    for (const auto& [address, granted] : in_file) {
      try {
        if (stored_[address] != granted) {
          delete_replaced(address, granted.mac, in_file);
          store(address, granted);
        }
      } catch (const error_answer& error) {
        refusal = error.what();
      }
    }
    if (!refusal.empty())
      throw failure{refusal};
    stored_text_ = std::move(content);
    failed_ = false;
    if (service_.status.get().error == service_.reported_lease_error)
      service_.report(&msg::service_status::error, "");
    service_.report(&msg::service_status::storage_error, "");
  } catch (const std::exception& error) {
    failed_ = true;
    service_.report(&msg::service_status::error, std::string(lease_error) + error.what());
    service_.status.update(
        [this](auto& status) { service_.reported_lease_error = status.storage_error = status.error; });
  }
}

/// Stores the leases that left the file before it was read. The log has no lease time, so they get their subnet's.
void lease_sync::store_displaced(const lease_table& in_file) {
  std::erase_if(acknowledged_, [&in_file](const auto& entry) { return in_file.contains(entry.first); });
  if (acknowledged_.empty())
    return;
  const auto subnets = client_.get("subnets");
  const auto networks = networks_of(subnets);
  while (!acknowledged_.empty()) {
    const auto next = acknowledged_.begin();
    if (const auto* home = find_network(networks, next->first); home != nullptr && networks.size() > 1) {
      constexpr std::int64_t shortest_lease_s = 120; // dnsmasq's minimum
      const auto seconds =
          std::clamp<std::int64_t>(whole(*home->subnet, "ActiveLeaseTime"), shortest_lease_s, INT32_MAX);
      store(next->first, {next->second, std::time(nullptr) + seconds, ""});
    }
    acknowledged_.erase(next);
  }
}

/// A client that takes an address gives up its earlier one in that subnet. Its leases in other subnets last until they expire.
void lease_sync::delete_replaced(std::uint32_t address, const std::string& mac, const lease_table& in_file) {
  for (auto& [other, old] : stored_) {
    if (old.mac != mac || in_file.contains(other))
      continue;
    if (old.expires_s > std::time(nullptr)) {
      const auto subnets = client_.get("subnets");
      const auto networks = networks_of(subnets);
      if (find_network(networks, other) != find_network(networks, address))
        continue;
    }
    client_.call(make_request("DELETE", lease_path(other)), {http_status::not_found});
    old = {};
  }
}

void lease_sync::store(std::uint32_t address, const dhcp_lease& granted) {
  msg::json_object fields;
  fields.text("Addr", dotted(address))
      .text("Token", granted.mac)
      .text("Strategy", "MAC")
      .text("State", "ACK")
      .text("ExpireTime", fmt::format("{:%FT%TZ}", fmt::gmtime(granted.expires_s)));
  if (!granted.client_id.empty())
    fields.raw("ProvidedOptions",
               fmt::format(R"([{{"Code":61,"Value":"{}"}}])", fmt::join(client_id_octets(granted), ",")));
  auto write = make_request("POST", "leases");
  write.body = fields.take();
  if (client_.call(make_request("HEAD", lease_path(address)), {http_status::not_found}).status ==
      http_status::ok) {
    write.method = "PUT";
    write.path = lease_path(address);
  }
  client_.call(write);
  stored_[address] = granted;
}

} // namespace holdfast::cli
