// What the daemon gives the cluster to work with, and what was loaded for it at the start.
#pragma once

#include "actors/cluster/lifecycle/life_memory.hpp"
#include "actors/runtime/asker.hpp"
#include "actors/runtime/published.hpp"
#include "actors/runtime/shared/group_snapshot.hpp"
#include "actors/runtime/shared/state_verdict.hpp"
#include "actors/runtime/watched_value.hpp"
#include "messages/cluster.hpp"
#include "messages/cluster_snapshot.hpp"
#include "messages/files.hpp"
#include "messages/installed_program.hpp"
#include "messages/notice.hpp"
#include "messages/restart_plan.hpp"
#include "messages/role_preferences.hpp"
#include "messages/routing_view.hpp"
#include "messages/vip.hpp"
#include "net/peer/peer_link.hpp"
#include "net/tls/signature.hpp"
#include "net/tls/tls_context.hpp"
#include "nodefiles/host_facts.hpp"
#include "nodefiles/join_file.hpp"
#include "nodefiles/state_repairs.hpp"
#include "store/api_ca.hpp"
#include "store/standby_records.hpp"

#include <boost/asio/any_io_executor.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace holdfast::cluster {

using msg::group_plan;

/// What a run of the actor starts from: the state files as the daemon loaded them, or as the previous run left them.
struct loaded_facts {
  msg::ha_state state;
  std::optional<join_intent> join; ///< a join that was under way when the process ended
  std::uint64_t incarnation = 1;
  std::uint64_t starts = 0;       ///< of this node, with this one (start_count.hpp)
  bool copied = false;            ///< this member runs on a copy of its disk and has no vote for it
  std::vector<join_member> seeds; ///< whom to dial while no configuration is known
  state_repairs repairs;          ///< of this node's state so far

  // After a restart of the actor, so that it does not weaken trust or drop links before it has read the store again.
  bool restarted = false;
  bool starts_settled = false; ///< otherwise this process would mistake its own start for a rollback
  bool told_out = false;
  std::string removed_id;
  msg::cluster_facts records;
  msg::links_setup_ptr links;
};

/// The certificate that this node presents at its own address.
struct own_certificate {
  std::string supplied{};   ///< PEM, if an operator has supplied it
  std::string legacy{};     ///< PEM, if it is self-signed and no CA of the node can vouch for a successor
  net::pem_pair restored{}; ///< if it is the installed cluster certificate of a backup
};

/// --ha-peers and its secret, of which exactly one form is set. No peers: the node forms no cluster by itself.
struct formation_options {
  std::vector<net::ip_endpoint> peers;
  std::string secret;
  std::string secret_file;
  bool may_found_empty = true;
  // --ha-id and --ha-address as given. A member's state has those of its cluster instead.
  std::string name{};
  std::string address{};
};

struct cluster_config {
  boost::asio::any_io_executor executor;
  runtime::asker* ask = nullptr;
  msg::node_actor node;
  msg::replay_group_actor replay; ///< relays, all of them
  msg::consensus_actor consensus;
  msg::links_actor links;
  msg::log_writer_actor log_writer;
  msg::vip_actor vip;
  msg::files_actor files; ///< may be null
  /// What this node runs with, for other threads.
  std::shared_ptr<runtime::published<msg::ha_state_ptr>> shown_state =
      std::make_shared<runtime::published<msg::ha_state_ptr>>();
  std::shared_ptr<net::tls_slot> cluster_tls; ///< the API's context for fellow members
  /// Where this node's place in the cluster is shown to the API; null: nobody looks.
  std::shared_ptr<runtime::watched_value<msg::routing_view_ptr>> routing;
  /// Where the room `standby` shows this node's place in its pair; null: nobody does.
  std::shared_ptr<runtime::watched_value<msg::standby_place_ptr>> place;
  std::function<std::string()> api_fingerprint; ///< of the certificate that is shown at this node's ApiUrl
  /// Of the node's own certificate, whose key is on no other host. It is shown to whoever asks for it by its name.
  std::function<std::string()> own_fingerprint;
  /// Shows this certificate where clients meet the cluster as a whole; an empty one: this node's everywhere.
  std::function<void(const net::pem_pair&, const net::cluster_front&)> show_cluster;
  /// Gives the daemon the API CA, which issues this node's certificate, and the generated cluster certificates.
  std::function<void(const msg::api_ca_record&, std::vector<std::string>)> show_api_ca =
      [](const msg::api_ca_record&, const std::vector<std::string>&) {};
  std::function<own_certificate()> node_certificate = [] { return own_certificate{}; };
  /// Whether the API CA has yet to issue this node's certificate. Asking speeds that up.
  std::function<bool()> awaits_certificate = [] { return false; };
  /// Never waits.
  std::function<msg::installed_program()> installed = [] { return msg::installed_program{}; };
  /// Begins the orderly end of the process. Empty: nobody would start it again.
  std::function<void()> restart;
  std::string base_root;
  std::string wal;  ///< directory of the log
  std::string tree; ///< directory of files/ and isos/; empty: no files are kept
  std::string drp_id;
  std::string name; ///< what people call this member: --drp-id, else the host's name
  std::string hostname;
  std::uint16_t api_port = 0;
  bool has_static_ip = true;
  std::uint16_t consensus_port = 0; ///< where an enrolment names an address alone
  net::peer_limits link_limits;
  raft::limits limits;
  msg::state_verdict_ptr verdict;
  std::optional<net::public_key> issuer; ///< of entitlements; none: nobody asks for one
  net::private_key member_key =
      net::private_key::generate(); ///< its certificates are made for it (member_key.hpp)
  std::chrono::seconds certificate_life = net::node_lifetime; ///< of these certificates
  std::chrono::seconds root_rotation =
      std::chrono::hours(24 * 30); ///< age at which a root is due to be replaced
  msg::notice_sink_actor watchers; ///< a relay
  /// Read at the start, and replaced at the exit.
  std::shared_ptr<loaded_facts> loaded = std::make_shared<loaded_facts>();
  std::shared_ptr<const runtime::group_snapshot> group;
  std::shared_ptr<runtime::published<msg::cluster_snapshot_ptr>> snapshot; ///< never holds null
  /// One thread for all runs, so that their writes keep their order.
  std::shared_ptr<boost::asio::thread_pool> disk = std::make_shared<boost::asio::thread_pool>(1);
  std::function<void()> end_daemon;       ///< see known_facts::changing_identity
  std::shared_ptr<void> life;             ///< the daemon waits for its release before it exits
  msg::preference_sink_actor preferences; ///< consensus; may be null
  std::string static_ip;                  ///< the option as given, like listen_ip
  std::string listen_ip;
  bool packaged = false; ///< a loopback static_ip is the package's default rather than the user's choice
  std::string join_token_file;
  formation_options formation;
  std::string advertise; ///< the default of `ha init` and `ha join`
  /// Makes the API listen where a node with that state must. An empty string, or why it cannot.
  std::function<std::string(const msg::ha_state&)> listen_for = [](const msg::ha_state&) {
    return std::string();
  };
  /// Names what users have stored; empty on a fresh node.
  std::function<std::string(const msg::object_view&)> user_data;
  std::shared_ptr<life_memory> life_cycle_memory = std::make_shared<life_memory>();
  space::tracker_ptr tracker{};
};

} // namespace holdfast::cluster
