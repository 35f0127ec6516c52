#include "nodefiles/node_id.hpp"

#include "crypto/digest.hpp"

#include <algorithm>
#include <set>

namespace holdfast::cluster {

namespace {

constexpr std::size_t largest_node_id_file = 256;
constexpr std::size_t node_id_suffix_digits = 8;

std::string derive_node_id(const host_facts& host, const node_id_inputs& node) {
  auto lowest = host.lowest_mac();
  if (node.licensed)
    return lowest;
  // Bridges and the links of containers come and go.
  const bool has_physical = std::ranges::any_of(host.links, &host_link::physical);
  std::set<std::string> macs;
  for (const auto& link : host.links) {
    if (link.physical || !has_physical)
      macs.insert(link.mac);
  }
  auto seed = node.consensus_id;
  for (const auto& mac : macs)
    seed += mac;
  return (lowest.empty() ? lowest : lowest + "-") + net::sha256_hex(seed).substr(0, node_id_suffix_digits);
}

} // namespace

msg::result<std::string> default_node_id(wal::file_system& files, const std::string& base_root,
                                         const host_facts& host, const node_id_inputs& node) {
  const auto path = base_root + "/raft/node-id";
  io_error error;
  const auto stored = read_state_file(files, path, largest_node_id_file, error);
  if (!error.empty())
    return msg::failure(error);
  if (!stored && !node.first_start)
    return host.lowest_mac();
  if (stored && node.joined) {
    auto id = stored->substr(0, stored->find('\n'));
    if (id.find_first_not_of("0123456789abcdef:-") != std::string::npos)
      return msg::failure(path + " is corrupt");
    return id;
  }
  auto id = derive_node_id(host, node);
  if (stored != id + "\n")
    error = write_atomically(files, base_root + "/raft", "node-id", id + "\n");
  if (!error.empty())
    return msg::failure(error);
  return id;
}

} // namespace holdfast::cluster
