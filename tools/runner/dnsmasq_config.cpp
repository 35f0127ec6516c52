#include "tools/runner/dnsmasq_config.hpp"

#include "tools/client/documents/json_access.hpp"
#include "tools/runner/dhcp/boot_files.hpp"
#include "tools/runner/dhcp/boot_warnings.hpp"
#include "tools/runner/dhcp/option_values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace holdfast::cli {

namespace {

constexpr int boot_server_option = 66;
constexpr int boot_file_option = 67;

std::uint64_t lease_seconds(const value& object, const char* field, std::uint64_t otherwise) {
  const auto seconds = number(object, field);
  return seconds == 0 ? otherwise : std::min<std::uint64_t>(seconds, INT32_MAX);
}

/// The last value that is not empty, which is the one that dnsmasq would send.
std::string stored_option(const value& object, int code) {
  std::string out;
  for (const auto& option : json::array_at(object, "Options")) {
    if (whole(option, "Code") == code && !text(option, "Value").empty())
      out = text(option, "Value");
  }
  return out;
}

/// 0 if there is none.
std::uint32_t next_server_of(const value& object) {
  return parse_ipv4(text(object, "NextServer")).value_or(0);
}

bool is_in_active_range(const value& subnet, std::uint32_t address) {
  return !flag(subnet, "OnlyReservations") &&
         parse_ipv4(text(subnet, "ActiveStart")).value_or(UINT32_MAX) <= address &&
         address <= parse_ipv4(text(subnet, "ActiveEnd")).value_or(0);
}

class dnsmasq_renderer {
public:
  dnsmasq_renderer(const value& subnets, const dnsmasq_settings& wanted, const dhcp_state& state)
      : wanted_(wanted), state_(state), networks_(networks_of(subnets)), boot_warnings_(wanted, state) {}

  config_set render(const value& subnets, const value& reservations) {
    add_settings();
    for (const auto& one : subnets.GetArray())
      attempt("subnet " + text(one, "Name"), [&](const std::string& label) { add_subnet(one, label); });
    for (const auto& one : reservations.GetArray())
      attempt("reservation " + text(one, "Addr"),
              [&](const std::string& label) { add_reservation(one, label); });
    add_held_leases();
    ignore_unknown_clients();
    for (const auto& line : tag_directives_)
      main_ += line + '\n';
    config_set out;
    out.files = {{"dnsmasq.conf", main_}, {"hosts", hosts_}, {"options", options_}};
    out.warning = warning();
    if (wanted_.listen.empty())
      out.defect = "there is no virtual IPv4 address: set `listen` below `dnsmasq` in the service file";
    return out;
  }

private:
  void attempt(const std::string& label, const std::function<void(const std::string&)>& add) {
    try {
      add(label);
    } catch (const failure& error) {
      if (auto entry = fmt::format("{} ({})", label, error.what()); left_out_once_.insert(entry).second)
        left_out_.push_back(std::move(entry));
    }
  }

  void add_settings() {
    // An authoritative dnsmasq refuses requests that are meant for another server, against RFC 2131 §4.3.2.
    if (wanted_.authoritative)
      main_ += "dhcp-authoritative\n";
    if (!wanted_.client_ids)
      main_ += "dhcp-ignore-clid\n";
    // With `interface`, the server identifier would be this member's own address, and renewals would go to a dead host.
    for (const auto& address : wanted_.listen)
      main_ += fmt::format("listen-address={}\n", dotted(require_ipv4(address)));
  }

  void add_options(const value& object, const std::string& tag, const std::string& label, bool boots) {
    if (const auto server = next_server_of(object); boots && server != 0)
      options_ += fmt::format("tag:{},option:server-ip-address,{}\n", tag, dotted(server));
    for (const auto& option : json::array_at(object, "Options")) {
      const auto code = whole(option, "Code");
      if (text(option, "Value").empty() || code == boot_file_option || (code == boot_server_option && !boots))
        continue;
      attempt(fmt::format("option {} of {}", code, label), [&](const std::string& name) {
        const auto converted = convert_option(code, text(option, "Value"));
        options_ += fmt::format("tag:{},{},{}\n", tag, code, converted.value);
        if (!converted.remark.empty())
          remarks_.push_back(fmt::format("{}: {}", name, converted.remark));
      });
    }
  }

  /// The address of this service for clients in the subnet; 0 if it has none.
  [[nodiscard]] std::uint32_t own_address_for(const value& subnet) const {
    const auto network = network_of(subnet).value_or(dhcp_network());
    const auto rank = [&](const std::string& one) {
      const auto address = require_ipv4(one);
      return std::pair(!state_.absent_addresses.contains(address),
                       (address & network.mask) == network.address);
    };
    return wanted_.listen.empty() ? 0 : require_ipv4(*std::ranges::max_element(wanted_.listen, {}, rank));
  }

  [[nodiscard]] bool is_own_address(std::uint32_t address) const {
    return std::ranges::count(wanted_.listen, std::optional(address), parse_ipv4) > 0;
  }

  /// `stored` is the value of option 67, and `object` the subnet itself or one of its reservations.
  void add_boot_files(const std::string& stored, const value& object, const value& subnet,
                      const std::string& tag, const std::string& label) {
    const auto next_server = next_server_of(object) != 0 ? next_server_of(object) : next_server_of(subnet);
    const bool served_here = next_server == 0 || is_own_address(next_server);
    const auto own_address = is_own_address(next_server) ? next_server : own_address_for(subnet);
    attempt("option 67 of " + label, [&](const std::string& name) {
      const auto choice = choose_boot_files(stored, wanted_.boot);
      std::string lines;
      for (auto [tags, file] : choice.rules) {
        // Another server may have a default.ipxe of its own.
        if (file == entry_script || (file == rebar_entry_script && served_here && !wanted_.loaders.empty())) {
          boot_warnings_.check_script(file);
          // Without the port, the bare name fails to load. Without a rule, the client could get another rule's file.
          if (state_.boot_port != 0)
            file = fmt::format("http://{}:{}/{}", dotted(own_address), state_.boot_port, file);
        } else if (served_here && wanted_.tftp) {
          boot_warnings_.check_tftp_file(file, stored.find("{{") != std::string::npos ? name : "");
        }
        lines += fmt::format("tag:{},{}67,{}\n", tag, tags, convert_option(boot_file_option, file).value);
      }
      options_ += lines;
      tag_directives_.insert(choice.directives.begin(), choice.directives.end());
    });
  }

  void add_reserved_boot_files(const value& reservation, const value& subnet, const std::string& tag,
                               const std::string& label) {
    if (const auto own = stored_option(reservation, boot_file_option); !own.empty()) {
      add_boot_files(own, reservation, subnet, tag, label);
      without_boot_file_.erase(text(subnet, "Name"));
    } else if (next_server_of(reservation) != 0 && !wanted_.loaders.empty()) {
      // The subnet's rules name the boot port according to the subnet's NextServer.
      add_boot_files(stored_option(subnet, boot_file_option), reservation, subnet, tag,
                     "subnet " + text(subnet, "Name"));
    }
  }

  void add_subnet(const value& subnet, const std::string& label) {
    const auto network = network_of(subnet);
    if (!network)
      throw failure{"expected an IPv4 network"};
    if (!flag(subnet, "Enabled"))
      return;
    if (flag(subnet, "Proxy"))
      throw failure{"proxy DHCP is not supported"};
    const auto tag = fmt::format("subnet{:08x}", network->address);
    const auto range = flag(subnet, "OnlyReservations")
                           ? dotted(network->address) + ",static"
                           : fmt::format("{},{}", dotted(require_ipv4(text(subnet, "ActiveStart"))),
                                         dotted(require_ipv4(text(subnet, "ActiveEnd"))));
    main_ += fmt::format("dhcp-range=set:{},{},{},{}\n", tag, range, dotted(network->mask),
                         lease_seconds(subnet, "ActiveLeaseTime", 120));
    served_[network->address] = &subnet;
    add_options(subnet, tag, label, !flag(subnet, "Unmanaged"));
    if (flag(subnet, "Unmanaged"))
      return;
    add_boot_files(stored_option(subnet, boot_file_option), subnet, subnet, tag, label);
    if (stored_option(subnet, boot_file_option).empty() && wanted_.boot.empty() &&
        !wanted_.boot_in_arguments && (wanted_.tftp || next_server_of(subnet) != 0))
      without_boot_file_.insert(text(subnet, "Name"));
  }

  void add_reservation(const value& reservation, const std::string& label) {
    const auto address = require_ipv4(text(reservation, "Addr"));
    const auto mac = canonical_mac(text(reservation, "Token"));
    const auto* home = find_network(networks_, address);
    if (mac.empty() || home == nullptr)
      throw failure{mac.empty() ? "its Token is not a MAC address" : "it is in no subnet"};
    if (is_own_address(address))
      throw failure{"the DHCP server itself has this address"};
    const auto& subnet = *home->subnet;
    if (const auto [entry, added] = reserved_.try_emplace(std::pair(mac, home->address), address); !added)
      throw failure{fmt::format("{} has the same MAC address", dotted(entry->second))};
    reserved_addresses_.insert(address);
    const auto tag = fmt::format("host{:08x}", address);
    const auto options_before = options_.size();
    add_options(reservation, tag, label, !flag(subnet, "Unmanaged"));
    if (!flag(subnet, "Unmanaged"))
      add_reserved_boot_files(reservation, subnet, tag, label);
    const auto seconds =
        lease_seconds(reservation, "Duration", lease_seconds(subnet, "ReservedLeaseTime", 7200));
    // dnsmasq 2.90 can crash when it reloads a host that sets a tag, so those go into the file that it reads only once.
    if (options_.size() == options_before)
      hosts_ += fmt::format("{},{},{}\n", mac, dotted(address), seconds);
    else
      main_ += fmt::format("dhcp-host={},set:{},{},{}\n", mac, tag, dotted(address), seconds);
  }

  void add_held_leases() {
    for (const auto& [address, lease] : state_.held) {
      const auto* home = find_network(networks_, address);
      // An entry must not let a client renew an address that it could not get otherwise.
      if (home != nullptr && is_in_active_range(*home->subnet, address) &&
          !reserved_addresses_.contains(address) && !reserved_.contains({lease.mac, home->address}))
        hosts_ += fmt::format("{},{}\n", lease.mac, dotted(address));
    }
  }

  /// A relayed request has only the subnet of its relay agent.
  [[nodiscard]] bool shares_link_with_range(const value& subnet) const {
    return std::ranges::any_of(state_.links, [&](const auto& link) {
      bool has_subnet = false;
      bool has_range = false;
      for (const auto address : link.second) {
        const auto* home = find_network(networks_, address);
        if (home == nullptr || !served_.contains(home->address))
          continue;
        has_subnet = has_subnet || home->subnet == &subnet;
        has_range = has_range || !flag(*home->subnet, "OnlyReservations");
      }
      return has_subnet && has_range;
    });
  }

  /// Without this, dnsmasq would answer DHCPINFORM from another server's clients, and refuse their requests if it has any lease
  /// of theirs. An entry applies to the whole link.
  void ignore_unknown_clients() {
    if (wanted_.authoritative || wanted_.ranges_in_arguments)
      return;
    for (const auto& [network, subnet] :
         served_) { // the network's address selects the subnet, and is never leased
      if (flag(*subnet, "OnlyReservations") && !reserved_addresses_.contains(network) &&
          !shares_link_with_range(*subnet))
        hosts_ += fmt::format("*:*:*:*:*:*,{},ignore\n", dotted(network));
    }
  }

  [[nodiscard]] std::string warning() const {
    std::vector<std::string> parts;
    if (!left_out_.empty())
      parts.push_back(fmt::format("left out: {}", fmt::join(left_out_, "; ")));
    parts.insert(parts.end(), remarks_.begin(), remarks_.end());
    if (!without_boot_file_.empty())
      parts.push_back(
          fmt::format("no boot file for subnet {}: set `boot` below `dnsmasq` in the service file, as "
                      "the shipped dhcp.yaml does, or set option 67 or Unmanaged in the subnet",
                      fmt::join(without_boot_file_, ", ")));
    std::ranges::move(boot_warnings_.messages(), std::back_inserter(parts));
    return fmt::format("{}", fmt::join(parts, "; "));
  }

  const dnsmasq_settings& wanted_;
  const dhcp_state& state_;
  const std::vector<dhcp_network> networks_;
  std::map<std::uint32_t, const value*> served_;                            ///< subnets by network address
  std::map<std::pair<std::string, std::uint32_t>, std::uint32_t> reserved_; ///< by MAC and network address
  std::set<std::uint32_t> reserved_addresses_;

  std::string main_ = "port=0\nno-hosts\nno-resolv\ndhcp-no-override\ndhcp-lease-max=65536\n";
  std::set<std::string> tag_directives_;
  std::string hosts_;
  std::string options_ = "option:router\n"; ///< otherwise dnsmasq names itself

  std::vector<std::string> left_out_;
  std::set<std::string> left_out_once_; ///< reservations repeat the boot rules of their subnet
  std::vector<std::string> remarks_;
  std::set<std::string> without_boot_file_; ///< names of subnets
  boot_warnings boot_warnings_;
};

} // namespace

config_set render_dnsmasq(const value& subnets, const value& reservations, const dnsmasq_settings& wanted,
                          const dhcp_state& state) {
  if (!subnets.IsArray() || !reservations.IsArray())
    throw failure{"the server did not return lists of subnets and reservations"};
  return dnsmasq_renderer(subnets, wanted, state).render(subnets, reservations);
}

} // namespace holdfast::cli
