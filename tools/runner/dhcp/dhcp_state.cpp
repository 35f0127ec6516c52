#include "tools/runner/dhcp/dhcp_state.hpp"

#include "tools/client/documents/json_access.hpp"
#include "util/http_status.hpp"

#include <ctime>

namespace holdfast::cli {

namespace {

constexpr std::chrono::seconds boot_file_interval{2};
constexpr std::chrono::seconds lease_list_limit{10};
/// A long list of leases that changes all the time takes at most one part in this many of the runner's time.
constexpr int lease_list_share = 20;

} // namespace

const dhcp_state& dhcp_state_poller::poll(member_client& client, const dnsmasq_settings& wanted,
                                          std::uint64_t subnets_revision) {
  poll_leases(client, subnets_revision);
  poll_boot_files(client, wanted);
  poll_addresses(wanted);
  const auto now_s = std::time(nullptr);
  std::erase_if(state_.held, [now_s](const auto& entry) { return entry.second.expires_s <= now_s; });
  return state_;
}

void dhcp_state_poller::poll_leases(member_client& client, std::uint64_t subnets_revision) {
  if (subnets_revision_ != subnets_revision) {
    several_subnets_ = networks_of(client.get("subnets")).size() > 1;
    subnets_revision_ = subnets_revision;
    leases_revision_.clear();
  }
  const auto began = std::chrono::steady_clock::now();
  if ((!several_subnets_ && state_.held.empty()) || began < list_leases_at_)
    return;
  const auto revision = client.call(make_request("HEAD", "leases")).header("x-holdfast-revision");
  if (revision == leases_revision_)
    return;
  auto list = make_request("GET", "leases");
  list.limit = lease_list_limit;
  const auto stored = read_leases(parse_json(client.call(list).body, "the response"));
  const auto subnets = client.get("subnets");
  state_.held = leases_to_hold(stored, state_.held, networks_of(subnets), std::time(nullptr));
  leases_revision_ = revision;
  const auto took = std::chrono::steady_clock::now() - began;
  list_leases_at_ = began + std::min<std::chrono::nanoseconds>(lease_list_share * took, lease_list_limit);
}

void dhcp_state_poller::poll_addresses(const dnsmasq_settings& wanted) {
  state_.links = several_subnets_ || wanted.listen.size() > 1 ? local_links() : link_addresses();
  state_.absent_addresses.clear();
  for (const auto& one : wanted.listen) {
    const auto address = require_ipv4(one);
    const auto has_it = [address](const auto& link) { return link.second.contains(address); };
    if (wanted.listen.size() > 1 && std::ranges::none_of(state_.links, has_it))
      state_.absent_addresses.insert(address);
  }
}

void dhcp_state_poller::poll_boot_files(member_client& client, const dnsmasq_settings& wanted) {
  const auto now = std::chrono::steady_clock::now();
  if (now < check_files_at_)
    return;
  // Only the member on this host responds to this request, and clients reach its port while dnsmasq runs here.
  state_.boot_port = number(client.get("info"), "file_port");
  check_files_at_ = now + boot_file_interval;
  if (!wanted.loaders.empty())
    state_.loaders = check_loaders(wanted.loaders, account_);
  if (wanted.tftp)
    poll_uploads(client, wanted);
}

void dhcp_state_poller::poll_uploads(member_client& client, const dnsmasq_settings& wanted) {
  for (const auto& entry : wanted.boot) {
    const auto& file = entry.second;
    if (!file.starts_with("files/"))
      continue;
    try {
      if (client.call(make_request("HEAD", file), {http_status::not_found}).status == http_status::not_found)
        state_.missing_files.insert(file);
      else
        state_.missing_files.erase(file);
    } catch (const failure&) {
      return; // this only feeds a warning, so it must not hold up the configuration
    }
  }
}

} // namespace holdfast::cli
