// What the links between members need: who this node is to them, and whom to dial. Loop thread only.
#pragma once

#include "actors/cluster/cluster_part.hpp"

namespace holdfast::cluster {

/// A certificate for this member's key and that node id under the first root, and whom to believe. Throws net::identity_error.
[[nodiscard]] net::peer_credentials make_credentials(const std::vector<msg::trust_root>& roots,
                                                     const std::string& node_id, const std::string& address,
                                                     const cluster_config& config);

/// The same for the address in `state`. An advertised one cannot be compared with the addresses of a connection.
[[nodiscard]] net::peer_credentials credentials_for(const msg::ha_state& state, const std::string& node_id,
                                                    const cluster_config& config);

class member_links : cluster_part {
public:
  explicit member_links(const cluster_tools& with)
      : cluster_part(with), setup_(with.config.loaded->links), may_listen_(with.config.loaded->restarted) {}

  [[nodiscard]] const msg::links_setup_ptr& setup() const { return setup_; }

  /// Brings the links in step with the state this node runs with. Empty, or what failed.
  boost::asio::awaitable<std::string> set_up();
  /// False if the actor `links` has not confirmed it, and so may still hold the consensus address.
  boost::asio::awaitable<bool> drop();
  /// The actor `links` has begun a new life and knows nothing.
  void mark_stale() { stale_ = true; }
  [[nodiscard]] bool are_up() const { return setup_ != nullptr; }
  /// Null: nothing is shown.
  [[nodiscard]] std::shared_ptr<const net::peer_credentials> shown() const;
  /// Tells the others how far this node is, and learns which of them are linked.
  boost::asio::awaitable<void> exchange(std::uint64_t handled);
  void tell_members();

private:
  void note_rank();
  void take_rows(const std::vector<msg::link_row>& rows);

  msg::links_setup_ptr setup_;
  /// A request that timed out is still handled later, so only a confirmed drop clears this.
  bool may_listen_;
  std::uint64_t requests_ = 0; ///< numbers the set-ups and drops
  std::uint64_t last_drop_ = 0;
  std::uint64_t last_set_up_ = 0;
  bool stale_ = true;
  bool meets_standbys_ = false; ///< whom the API's context believes at any address
};

} // namespace holdfast::cluster
