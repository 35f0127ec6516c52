// How this node stands in its cluster at this moment. It decides whether a request is answered here or by
// another member. The actor `cluster` makes a new one whenever consensus speaks, and the API reads it
// without asking anybody. Pure value; never changes once made.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

namespace holdfast::net {
struct peer_credentials;
}

namespace holdfast::msg {

struct routed_member {
  std::string consensus_id;
  std::string name;
  std::string raft_id{}; ///< what its certificate names
  std::string api_url{}; ///< empty: not known
  std::string api_fingerprint{};
  bool observer = false;
  bool votes = false;

  bool operator==(const routed_member&) const = default;
};

struct routing_view {
  bool clustered = false; ///< a member of a cluster; false: the node is alone and answers everything
  bool active = false;    ///< this node is the active one
  bool removed = false;   ///< taken out of the cluster for good
  bool forming = false;   ///< it has no data, and waits to found or join the cluster of --ha-peers
  bool disk_full = false;
  std::string hold;              ///< why this member's cluster may not serve; empty: it may
  std::string self_id;           ///< ConsensusID
  std::string own_ip;            ///< of ConsensusAddr; source of every connection to a member
  std::string leader_id;         ///< ConsensusID; empty: none known
  std::string active_id;         ///< ConsensusID; empty: none
  bool active_silent = false;    ///< nothing was heard of it for as long as its lease: it may be gone
  std::string active_raft;       ///< what its certificate names; empty: none
  std::string active_url;        ///< its API, https://ip:port; empty: its record is not here yet
  std::set<std::string> members; ///< raft ids of the configuration in effect
  std::set<std::string> voters;  ///< of these
  bool joint = false;            ///< the voters are changing: nothing gains a majority of both sets by these
  std::string without_files;     ///< ConsensusID of a linked member whose version keeps no files; empty: none
  std::vector<routed_member> known; ///< all members, this one too; empty while consensus has not spoken
  /// What this node shows to members and whom it believes; null: none yet. Holds a key: never logged.
  std::shared_ptr<const net::peer_credentials> credentials;

  bool operator==(const routing_view&) const = default;
};
using routing_view_ptr = std::shared_ptr<const routing_view>;

} // namespace holdfast::msg
