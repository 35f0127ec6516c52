// Checks that precede `ha init` and `ha join`, and change nothing. The admission adds the version and the remaining TCP ports.
// Loop thread only.
#pragma once

#include "actors/cluster/cluster_part.hpp"

#include <array>

namespace holdfast::cluster {

inline constexpr std::array<std::string_view, 5> skippable_checks{"clock", "disk", "memory", "mtu", "udp"};

/// The total size of the files directly in `directory`.
[[nodiscard]] boost::asio::awaitable<std::uint64_t> directory_bytes(own_files& files, std::string directory);

/// Each check returns an empty string, or host, cause and remedy.
class preflight : cluster_part {
public:
  explicit preflight(const cluster_tools& with) : cluster_part(with) {}

  /// `grant` has just arrived. `state` has this node's addresses.
  boost::asio::awaitable<std::string> check_join(const msg::join_grant& grant, const msg::ha_state& state,
                                                 const std::vector<std::string>& skipped);
  /// The API port of a member, and full-size packets in both directions.
  boost::asio::awaitable<std::string> check_path(std::string api_url,
                                                 const std::vector<std::string>& skipped);
  /// Whether members of a cluster still dial `local`, as they do after this host has lost its data.
  boost::asio::awaitable<std::string> check_not_expected(std::string local);

private:
  /// Otherwise nobody can add an option to the join.
  [[nodiscard]] bool is_by_command() const {
    return config_.formation.peers.empty() && config_.join_token_file.empty();
  }
  [[nodiscard]] std::string check_disk(const msg::join_grant& grant) const;
  boost::asio::awaitable<std::string> check_udp(const msg::ha_state& state, std::string member);
};

} // namespace holdfast::cluster
