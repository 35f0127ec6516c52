// Calls to the actor `cluster` that form a cluster or change its addresses and priorities. See cluster_calls.hpp.
#pragma once

#include "messages/cluster_replies.hpp"
#include "nodefiles/renumbering.hpp"

namespace holdfast::msg {

/// What is empty is inferred.
struct node_options {
  std::string address{};   ///< IP[:PORT]
  std::string advertise{}; ///< HOST[:PORT]
  std::string interface {};
  std::string script{};
  bool observer = false;
  static void fields(auto& self, auto&& map) {
    map("Address", self.address, "Advertise", self.advertise, "Interface", self.interface, "InterfaceScript",
        self.script, "Observer", self.observer);
  }
};

struct init_cluster {
  static constexpr std::string_view name = "init";
  node_options node{};
  std::vector<std::string> vips{};
  std::string load_balancer{};
  std::string ha_id{};
  bool force = false;
  bool unattended = false; ///< see enrol_node
  static void fields(auto& self, auto&& map) {
    node_options::fields(self.node, map);
    map("VirtAddrs", self.vips, "LoadBalancer", self.load_balancer, "HaID", self.ha_id);
  }
};

struct join_cluster {
  static constexpr std::string_view name = "join";
  node_options node{};
  std::string token{};    ///< secret
  std::string replace{};  ///< name or ConsensusID of a dead member
  bool confirmed = false; ///< this node may hold users' data
  std::vector<std::string> skipped_checks{};
  static void fields(auto& self, auto&& map) {
    node_options::fields(self.node, map);
    map("Token", self.token, "Replace", self.replace, "Confirmed", self.confirmed, "SkipChecks",
        self.skipped_checks);
  }
};

/// Open to the holder of the token, because a join replaces the node's users.
struct get_join_progress {
  static constexpr std::string_view name = "progress";
  node_options node{};
  std::string token{};
  std::string replace{};
  static void fields(auto& self, auto&& map) {
    node_options::fields(self.node, map);
    map("Token", self.token, "Replace", self.replace);
  }
};

/// With neither `seconds` nor `revoke` it lists the valid tokens.
struct manage_join_tokens {
  static constexpr std::string_view name = "joinTokens";
  static constexpr std::string_view verb = name;
  using reply = join_token_list;
  std::optional<std::uint64_t> seconds{}; ///< creates a token with this lifetime
  std::string revoke{};                   ///< an id
  std::string principal{};
  static void fields(auto& self, auto&& map) {
    map("Seconds", self.seconds, "Revoke", self.revoke, "Principal", self.principal);
  }
};

/// Open to anybody.
struct redeem_join_token {
  static constexpr std::string_view name = "redeem";
  static constexpr std::string_view verb = name;
  using reply = join_grant;
  std::string id{};
  std::string secret{};
  std::string replace{};
  bool remove = false; ///< the checks have passed: remove that member now
  static void fields(auto& self, auto&& map) {
    map("Id", self.id, "Secret", self.secret, "Replace", self.replace, "Remove", self.remove);
  }
};

/// From a host of --ha-peers; see actors/cluster/formation/peer_exchange.hpp. Open to anybody.
struct query_peer {
  static constexpr std::string_view name = "form";
  std::string nonce{};
  bool join = false; ///< it asks for a join token
  std::string proof{};
  static void fields(auto& self, auto&& map) {
    map("Nonce", self.nonce, "Join", self.join, "Proof", self.proof);
  }
};

struct renumber_node : cluster::renumber_request {
  static constexpr std::string_view name = "renumber";
  static void fields(auto& self, auto&& map) {
    map("Rules", self.rules, "Advertise", self.advertise, "Interface", self.interface, "InterfaceScript",
        self.script);
  }
};

/// Without values it only reads.
struct manage_priorities {
  static constexpr std::string_view name = "priorities";
  static constexpr std::string_view verb = name;
  using reply = priority_list;
  std::string member{}; ///< name or ConsensusID
  std::optional<std::uint64_t> priority{};
  std::optional<bool> failback{};
  std::string principal{};
  static void fields(auto& self, auto&& map) {
    map("Member", self.member, "Priority", self.priority, "Failback", self.failback, "Principal",
        self.principal);
  }
};

} // namespace holdfast::msg
