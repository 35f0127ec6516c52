// What the actor `cluster` replies to calls. The keys are part of the API and of the protocol between members.
#pragma once

#include "messages/outcome.hpp"
#include "nodefiles/join_file.hpp"
#include "store/cluster_records.hpp"

namespace holdfast::msg {

struct node_settings {
  ha_state state{};
  secrets shown{};
};

[[nodiscard]] inline std::string to_json(const node_settings& settings) {
  return to_json(settings.state, settings.shown);
}

struct introduction {
  bool load_balanced = false;
  bool enabled = false;
  bool consensus_enabled = false;
  std::string consensus_join{};
  std::string virt_addr{};
  std::string hostname{};
  std::string active_uri{};
  std::string token{};
  std::string ha_id{};
  bool valid = false;
  std::vector<trust_root> roots{};
  std::optional<std::vector<std::string>> extra_virt_addrs{};
  static void fields(auto& self, auto&& map) {
    map("LoadBalanced", self.load_balanced, "Enabled", self.enabled, "ConsensusEnabled",
        self.consensus_enabled, "ConsensusJoin", self.consensus_join, "VirtAddr", self.virt_addr,
        "ServerHostname", self.hostname, "ActiveUri", self.active_uri, "Token", self.token, "HaID",
        self.ha_id, "Valid", self.valid, "Roots", self.roots, "ExtraVirtAddrs", self.extra_virt_addrs);
  }
};

struct join_ticket {
  std::string url{};
  std::string fingerprint{};
  std::string id{};
  std::string secret{};
  std::uint64_t expires_ms = 0;
  static void fields(auto& self, auto&& map) {
    map("Url", self.url, "Fingerprint", self.fingerprint, "Id", self.id, "Secret", self.secret, "Expires",
        self.expires_ms);
  }
};

struct cluster_proof {
  std::string signature{};
  std::string root{};
  std::optional<std::string> padding{};
  static void fields(auto& self, auto&& map) {
    map("Signature", self.signature, "Root", self.root, "Padding", self.padding);
  }
};

/// Each step of the exchange sets some of these.
struct trust_reply {
  std::optional<std::string> challenge{};
  std::optional<std::string> raft_id{};
  std::optional<bool> removed{};
  std::optional<std::vector<trust_root>> roots{};
  std::optional<std::string> signature{};
  static void fields(auto& self, auto&& map) {
    map("Challenge", self.challenge, "RaftID", self.raft_id, "Removed", self.removed, "Roots", self.roots,
        "Signature", self.signature);
  }
};

struct admission_offer {
  std::string cluster_id{};
  std::string raft_id{};
  std::uint64_t incarnation = 0;
  bool keeps_log = false;
  std::vector<cluster::join_member> members{};
  // Bytes; see store/space/members.hpp.
  std::uint64_t needed_memory = 0;
  std::uint64_t needed_disk = 0;
  std::uint64_t inherited = 0;
  std::vector<std::string> down{}; ///< raft ids of the members that the active one has no link to
  static void fields(auto& self, auto&& map) {
    map("ClusterID", self.cluster_id, "RaftID", self.raft_id, "Incarnation", self.incarnation, "KeepsLog",
        self.keeps_log, "Members", self.members);
    map("NeededMemory", self.needed_memory, "NeededDisk", self.needed_disk, "InheritedData", self.inherited);
    map("Down", self.down);
  }
};

struct removed_member {
  std::string consensus_id{};
  std::optional<std::string> consensus_addr{};
  std::optional<std::string> warning{};
  static void fields(auto& self, auto&& map) {
    map("ConsensusID", self.consensus_id, "ConsensusAddr", self.consensus_addr, "Warning", self.warning);
  }
};

struct finished_upgrade {
  std::uint64_t format = 0;
  static void fields(auto& self, auto&& map) { map("Format", self.format); }
};

struct accepted_restart {
  std::string consensus_id{};
  std::string version{};
  std::string installed{};
  static void fields(auto& self, auto&& map) {
    map("ConsensusID", self.consensus_id, "Version", self.version, "Installed", self.installed);
  }
};

struct changed_address {
  std::string address{};
  std::string before{};
  std::optional<std::vector<std::string>> extra{};
  static void fields(auto& self, auto&& map) {
    map("VirtAddr", self.address, "Before", self.before, "ExtraVirtAddrs", self.extra);
  }
};

struct backup_assignment {
  bool named = false;
  std::string member{};
  static void fields(auto& self, auto&& map) { map("Named", self.named, "Member", self.member); }
};

struct membership_reply {
  bool active = false; ///< the member that responds
  bool member = false;
  std::uint64_t starts = 0;
  std::uint64_t acknowledged = 0;
  static void fields(auto& self, auto&& map) {
    map("Active", self.active, "Member", self.member, "Starts", self.starts, "Acknowledged",
        self.acknowledged);
  }
};

struct digest_reply {
  bool known = false;
  std::uint64_t commands = 0;
  std::uint64_t contents = 0;
  static void fields(auto& self, auto&& map) {
    map("Known", self.known, "Commands", self.commands, "Contents", self.contents);
  }
};

struct copy_reply {
  bool votes = false;
  bool copied = false;
  bool leader = false;
  std::uint64_t last_term = 0;
  std::uint64_t last_index = 0;
  static void fields(auto& self, auto&& map) {
    map("Votes", self.votes, "Copied", self.copied, "Leader", self.leader, "LastTerm", self.last_term,
        "LastIndex", self.last_index);
  }
};

struct join_token_info {
  std::string id{};
  std::uint64_t expires_ms = 0;
  std::string created_by{};
  std::optional<std::string> token{}; ///< only when it is created
  static void fields(auto& self, auto&& map) {
    map("Id", self.id, "Expires", self.expires_ms, "CreatedBy", self.created_by, "Token", self.token);
  }
};

struct join_token_list {
  std::vector<join_token_info> tokens{};
  static void fields(auto& self, auto&& map) { map("Tokens", self.tokens); }
};

/// What a join token is exchanged for.
struct join_grant {
  introduction cluster{};
  std::vector<holdfast::cluster::join_member> members{}; ///< the voters that are up, but the one to replace
  std::string replaces{};                                ///< its ConsensusID; empty: none
  std::string issuer{};                                  ///< the name of the member that responds
  std::uint64_t time_ms = 0;                             ///< its clock
  std::uint64_t log_bytes = 0;
  std::uint64_t file_bytes = 0;
  static void fields(auto& self, auto&& map) {
    map("Cluster", self.cluster, "Members", self.members, "Replaces", self.replaces, "Issuer", self.issuer,
        "Time", self.time_ms, "LogBytes", self.log_bytes, "FileBytes", self.file_bytes);
  }
};

struct setup_report {
  std::string stage{};                   ///< standalone, waiting or member
  std::optional<std::string> progress{}; ///< while it is waiting
  std::string ha_id{};
  std::string name{};
  std::string consensus_id{};
  std::string consensus_addr{};
  std::string bind_addr{};
  std::string api_url{};
  std::string active_uri{};
  std::string virt_addr{};
  std::string virt_interface{};
  std::vector<std::string> extra{};
  bool observer = false;
  std::optional<bool> needs_password{}; ///< other hosts cannot log in until the default password is changed
  std::optional<std::string> script{};
  static void fields(auto& self, auto&& map) {
    map("Stage", self.stage, "Progress", self.progress, "HaID", self.ha_id, "Name", self.name, "ConsensusID",
        self.consensus_id, "ConsensusAddr", self.consensus_addr, "BindAddr", self.bind_addr, "ApiUrl",
        self.api_url, "ActiveUri", self.active_uri, "VirtAddr", self.virt_addr, "VirtInterface",
        self.virt_interface, "ExtraVirtAddrs", self.extra, "Observer", self.observer, "NeedsPassword",
        self.needs_password, "VirtInterfaceScript", self.script);
  }
};

/// What a host of --ha-peers tells the others about itself.
struct peer_status {
  std::string instance{}; ///< random; changes when its actor `cluster` restarts
  std::string stage{};    ///< see cluster::peer_stage
  std::string peer{};     ///< its own entry in --ha-peers; empty: none
  std::string address{};  ///< the consensus address that it has, or would join with
  std::string settings{}; ///< see cluster::formation_digest()
  bool observer = false;
  bool founding = false;
  // Of a member.
  std::string cluster_id{};
  bool active = false;
  std::string active_url{}; ///< empty: no member is active
  // If a join token was asked for, one of these.
  std::string token{}; ///< secret
  std::string refusal{};
  // Release 0.5.0 sends none of the following.
  bool may_found_empty = true;
  std::string trouble{};        ///< why it is no member yet
  std::string option_address{}; ///< its --ha-address
  std::string cluster_name{};
  std::vector<std::string> cluster_addresses{};
  std::string recovered_from{}; ///< see global_record
  bool operator==(const peer_status&) const = default;
  static void fields(auto& self, auto&& map) {
    map("Instance", self.instance, "Stage", self.stage, "Peer", self.peer, "Address", self.address,
        "Settings", self.settings, "Observer", self.observer, "Founding", self.founding, "ClusterID",
        self.cluster_id, "Active", self.active, "ActiveUrl", self.active_url, "Token", self.token, "Refusal",
        self.refusal);
    map("MayFoundEmpty", self.may_found_empty, "Trouble", self.trouble, "OptionAddress", self.option_address);
    map("ClusterName", self.cluster_name, "ClusterAddresses", self.cluster_addresses, "RecoveredFrom",
        self.recovered_from);
  }
};

struct peer_reply {
  std::string status{}; ///< a peer_status as JSON text, so that the proof also covers keys of later releases
  std::string proof{};
  static void fields(auto& self, auto&& map) { map("Status", self.status, "Proof", self.proof); }
};

struct member_priority {
  std::string consensus_id{};
  std::string name{};
  std::uint64_t priority = 0;
  static void fields(auto& self, auto&& map) {
    map("ConsensusID", self.consensus_id, "Name", self.name, "Priority", self.priority);
  }
};

struct priority_list {
  bool failback = false;
  std::vector<member_priority> members{};
  static void fields(auto& self, auto&& map) { map("Failback", self.failback, "Members", self.members); }
};

struct stop_verdict {
  std::string consensus_id{};
  std::string name{};
  bool ok = false;
  std::vector<std::string> reasons{}; ///< empty exactly if `ok`
  static void fields(auto& self, auto&& map) {
    map("ConsensusID", self.consensus_id, "Name", self.name, "OK", self.ok, "Reasons", self.reasons);
  }
};

using consensus_id = std::string;
using cluster_answer =
    call_result<bool, consensus_id, node_settings, introduction, join_ticket, cluster_proof, trust_reply,
                admission_offer, removed_member, finished_upgrade, accepted_restart, changed_address,
                backup_assignment, membership_reply, digest_reply, copy_reply, join_token_list, join_grant,
                setup_report, priority_list, stop_verdict, peer_reply>;

} // namespace holdfast::msg
