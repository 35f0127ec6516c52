// Everything that lives while the daemon serves, in the order in which it may go: loops, actor system, the
// group that holds the replicated state, the API's listener, the root supervisor.
#pragma once

#include "actors/api/actor_clients.hpp"
#include "actors/api/api_actor.hpp"
#include "actors/cluster/cluster_actor.hpp"
#include "actors/health/health_actor.hpp"
#include "actors/peer/links_actor.hpp"
#include "actors/rotation/rotation_actor.hpp"
#include "actors/runtime/actor_host.hpp"
#include "actors/serving/listener_set.hpp"
#include "actors/serving/node_state.hpp"
#include "actors/serving/replay_client.hpp"
#include "actors/standby/standby_impl.hpp"
#include "actors/transfer/transfer_actor.hpp"
#include "actors/vip/vip_actor.hpp"
#include "consensus_group.hpp"
#include "messages/boot.hpp"
#include "messages/etcd.hpp"
#include "net/event_loop.hpp"
#include "prepare.hpp"
#include "program_watch.hpp"
#include "signal_inbox.hpp"
#include "tools/holdfastd/start/space_setup.hpp"

#include <boost/asio/steady_timer.hpp>

#include <atomic>
#include <memory>
#include <set>
#include <thread>

namespace holdfast::api {
struct boot_listener;
class etcd_listener;
}

namespace holdfast::daemon {

class service {
public:
  /// Listens and starts the root supervisor; nothing runs yet. Throws std::runtime_error when it cannot
  /// listen.
  service(const settings& settings, const prepared& with, vip::guard_handle guard,
          std::shared_ptr<node::journal> journal);

  /// Runs the loops on threads of their own until SIGTERM, SIGINT or a need to be started again, then ends
  /// everything. Main thread.
  [[nodiscard]] msg::exit_code serve();

private:
  using crash_times = std::vector<std::chrono::steady_clock::time_point>;
  struct child_row {
    std::string name;
    bool follows_changes = false;                   ///< it is subscribed to the change feed
    std::optional<msg::neighbor_event> announces{}; ///< sent to `cluster` after each start
    bool own_thread = false;
  };
  /// The supervised groups, in the order of their start.
  [[nodiscard]] std::vector<node::child_group> children(const std::shared_ptr<node::health_monitor>& monitor,
                                                        const crash_times& crashes);
  /// The group of one actor, which `start` spawns with copies of `with`. `relay` follows its restarts, and may be null.
  template <class Handle, class... With>
  [[nodiscard]] node::child_group
  child(const child_row& row, std::type_identity_t<runtime::relay<Handle>>* relay,
        Handle (service::*start)(const runtime::card_ptr&, const With&...), With... with);
  /// An actor's configuration, with the handles of the other actors that it has fields for.
  template <class Config>
  [[nodiscard]] Config connected_config();
  api::api_handle start_api(const runtime::card_ptr& card);
  msg::boot_actor start_boot(const runtime::card_ptr& card);
  caf::actor start_checkup(const runtime::card_ptr& card, const crash_times& crashes);
  msg::cluster_actor start_cluster(const runtime::card_ptr& card, const cluster::cluster_config& common);
  msg::etcd_actor start_etcd(const runtime::card_ptr& card);
  msg::health_actor start_health(const runtime::card_ptr& card,
                                 const std::shared_ptr<node::health_monitor>& monitor);
  peer::links_self start_links(const runtime::card_ptr& card);
  msg::rotation_actor start_rotation(const runtime::card_ptr& card);
  msg::standby_actor start_standby(const runtime::card_ptr& card);
  msg::following_files_actor start_transfer(const runtime::card_ptr& card);
  msg::vip_actor start_vip(const runtime::card_ptr& card);

  /// Throws std::runtime_error when it cannot listen.
  void listen_for_boot(const net::http_limits& limits);
  /// Throws std::runtime_error when it cannot listen or read --etcd-client-ca.
  void listen_for_etcd(const net::http_limits& limits);
  [[nodiscard]] std::shared_ptr<node::health_monitor> make_health_monitor();
  /// `peer:` actors get the name of their member.
  [[nodiscard]] std::vector<msg::actor_row> named(std::vector<msg::actor_row> rows) const;
  // What the rules of the active role are told (service_health.cpp).
  void supervise_health(node::supervisor_config& config, const crash_times& crashes);
  void configure_repairs(node::supervisor_config& config);

  /// Empty unless this node holds the virtual IP as a local address.
  boost::asio::awaitable<std::string> held_virtual_ip();
  void watch_listeners();
  /// Others depend on a member of a cluster or pair, so it starts although a further port is in use.
  [[nodiscard]] bool requires_all_ports() const { return !with_.state.consensus_enabled && !with_.pair.paired; }
  void tell_cluster(msg::neighbor_event event) const;
  [[nodiscard]] standby::keep_trust_call keeps_trust();
  [[nodiscard]] cluster::cluster_config make_cluster_config();
  [[nodiscard]] api::instance_parts make_parts();
  void start_root();
  void make_node_client(const std::shared_ptr<node::health_monitor>& monitor);
  /// Of the timers of consensus.
  [[nodiscard]] boost::asio::io_context& core_context();
  /// Of the links and the virtual address.
  [[nodiscard]] boost::asio::io_context& links_context();
  [[nodiscard]] std::shared_ptr<api::store_client> store_for(boost::asio::io_context& loop);
  void stop_loops();
  void start_loops();
  void feed_watchdog();
  /// With --metrics-listen. Throws std::runtime_error when it cannot listen.
  void offer_metrics(const std::string& ip);
  /// See cluster_config::listen_for.
  [[nodiscard]] std::string listen_for(const msg::ha_state& state);
  [[nodiscard]] api::node_figures figures();
  boost::asio::awaitable<void> keep_status_text();
  boost::asio::awaitable<void> await_logins();
  /// Main thread: answers signals until one asks for the end, and returns that.
  int wait_for_end();
  void renew_certificate();

  // access/service_access.cpp. Loop thread, except update_access().
  struct access_facts {
    std::string api_url;                ///< for clients on this host
    std::string certificate;            ///< the node's own, as it is served
    std::vector<std::string> renew_for; ///< the names of a new one; empty: none is needed
    msg::api_ca_record issuer;          ///< of the new one; empty: it is self-signed
    bool separate;                      ///< see needs_separate_certificate()
    std::string cluster_certificate;    ///< local clients get it behind a load balancer; the node's if there is none
    bool operator==(const access_facts&) const = default;
  };
  /// Before the loops run, so that the files exist when the first request is served.
  void start_access();
  [[nodiscard]] access_facts current_access() const;
  [[nodiscard]] net::public_certificates public_certificates() const;
  void connect_certificates(cluster::cluster_config& config);
  [[nodiscard]] bool serves_generated_certificate() const;
  /// Whether this member presents a restored cluster certificate that is not valid at its own address.
  [[nodiscard]] bool needs_separate_certificate() const;
  /// What is to issue this node's certificate: an empty record for a self-signed one, and nothing while that is unknown.
  [[nodiscard]] std::optional<msg::api_ca_record> current_issuer() const;
  [[nodiscard]] bool has_wrong_issuer() const;
  /// Those of store/certificate_names.hpp, or nothing until the log is replayed. The first call sets `log_end`.
  boost::asio::awaitable<std::optional<std::vector<std::string>>>
  read_added_names(std::optional<std::uint64_t>& log_end);
  boost::asio::awaitable<void> watch_access();
  /// Main thread; blocks on the disk.
  void update_access(const access_facts& facts, const net::pem_pair& served);

  /// A signal asks for another role in the synchronous pair.
  void switch_pair(bool active);
  msg::state_verdict_ptr verdict_ = std::make_shared<msg::state_verdict>();
  boost::asio::awaitable<void> hand_over();
  /// False when something still waits for the disk.
  bool wait_for_instances();
  boost::asio::awaitable<void> take_address_off();
  void end(msg::exit_code code);

  const settings& settings_;
  const prepared& with_;
  program_watch installed_;
  std::shared_ptr<node::journal> journal_;
  net::event_loop loop_;
  net::event_loop core_loop_; ///< does not run with `--io-threads none`
  const net::loop_pool::options request_loops_;
  const std::unique_ptr<net::event_loop> links_loop_; ///< null: the core's runs them
  std::shared_ptr<net::loop_pool> loops_;
  std::thread loop_thread_;
  std::thread core_thread_;
  std::thread links_thread_;
  runtime::actor_host host_;
  runtime::directory_ptr directory_ = std::make_shared<runtime::actor_directory>();
  std::shared_ptr<runtime::bulk_pace> pace_ = std::make_shared<runtime::bulk_pace>();
  std::shared_ptr<runtime::latency_buckets> syncs_ = std::make_shared<runtime::latency_buckets>();
  std::shared_ptr<replay::change_feed> feed_ = std::make_shared<replay::change_feed>();
  std::shared_ptr<runtime::published<msg::ha_state_ptr>> ha_state_ =
      std::make_shared<runtime::published<msg::ha_state_ptr>>();
  msg::apply_gate_ptr gate_ = std::make_shared<msg::apply_gate>();
  std::shared_ptr<runtime::watched_value<msg::standby_place_ptr>> place_ =
      std::make_shared<runtime::watched_value<msg::standby_place_ptr>>();
  space::tracker_ptr tracker_ = make_space_tracker(settings_, with_.layout.root, with_.layout.wal);
  consensus_group group_;
  runtime::relay<peer::links_self> links_;
  runtime::relay<msg::cluster_actor> cluster_;
  runtime::relay<msg::vip_actor> vip_;
  runtime::relay<msg::rotation_actor> rotation_;
  runtime::relay<msg::following_files_actor> files_;
  runtime::relay<msg::standby_actor> standby_;
  runtime::relay<api::api_handle> api_;
  runtime::relay<msg::etcd_actor> etcd_;

  std::shared_ptr<vip::guard_link> guard_;
  std::shared_ptr<runtime::watched_value<msg::routing_view_ptr>> routing_ =
      std::make_shared<runtime::watched_value<msg::routing_view_ptr>>();
  std::shared_ptr<net::tls_slot> cluster_tls_ = std::make_shared<net::tls_slot>(nullptr);
  std::shared_ptr<net::served_certificates> certificates_ =
      std::make_shared<net::served_certificates>(with_.certificate, cluster_tls_, settings_.tls13_only);
  std::shared_ptr<runtime::published<msg::cluster_snapshot_ptr>> cluster_snapshot_ =
      std::make_shared<runtime::published<msg::cluster_snapshot_ptr>>();
  std::shared_ptr<cluster::life_memory> life_memory_ = std::make_shared<cluster::life_memory>();
  serving::node_state serving_{routing_, place_, ha_state_, gate_, feed_->local_view, {},
                               std::make_shared<api::write_book>(directory_), std::make_shared<api::write_book>(directory_)};
  std::shared_ptr<api::log_ring> ring_ = std::make_shared<api::log_ring>();
  std::shared_ptr<api::api_listener> listener_;
  std::shared_ptr<api::boot_listener> boot_listener_; ///< null without --boot-port
  std::shared_ptr<std::atomic<bool>> serves_dhcp_ = std::make_shared<std::atomic<bool>>(false);
  std::shared_ptr<api::etcd_listener> etcd_listener_; ///< null unless etcd is served
  std::shared_ptr<serving::listener_set> listeners_;
  msg::vip_clients_actor vip_clients_;
  std::shared_ptr<api::actor_node_client> node_client_;
  std::shared_ptr<void> instances_ =
      std::make_shared<int>(); ///< also held by the actors whose tasks wait for other threads
  std::shared_ptr<transfer::file_worker> file_worker_ = std::make_shared<transfer::file_worker>();
  msg::member_supervisor_actor root_;
  std::shared_ptr<runtime::published<msg::supervision_view_ptr>> supervision_ =
      std::make_shared<runtime::published<msg::supervision_view_ptr>>();
  boost::asio::steady_timer watchdog_;
  std::uint64_t core_job_ = 0; ///< that the core had in hand when the watchdog last looked; loop thread
  signal_inbox signals_;
  runtime::published<std::pair<access_facts, net::pem_pair>> access_work_; ///< for update_access()
  runtime::published<std::vector<std::string>> generated_certificates_;
  runtime::published<std::string> node_ca_;
  std::optional<msg::api_ca_record> api_ca_;               ///< nothing until the store is readable; loop thread
  std::vector<std::string> cluster_certificates_;          ///< those generated with the current key; loop thread
  boost::asio::steady_timer access_pause_{loop_.context()}; ///< cancelled to check the certificate at once
  std::atomic<bool> access_failed_ = false;
  bool loops_stopped_ = false;
  bool ending_ = false;               ///< loop thread
  std::string listen_ip_;             ///< of the API; empty: every address
  std::set<std::string> metrics_ips_; ///< where metrics are served
};

// Each field keeps its own narrow interface type, which one shared struct of handles would widen.
template <class Config>
Config service::connected_config() {
  Config config;
  if constexpr (requires { config.ask; })
    config.ask = &host_.ask();
  if constexpr (requires { config.node; })
    config.node = root_;
  if constexpr (requires { config.replay; })
    config.replay = group_.replay();
  if constexpr (requires { config.consensus; })
    config.consensus = group_.consensus();
  if constexpr (requires { config.log_writer; })
    config.log_writer = group_.log_writer();
  if constexpr (requires { config.links; })
    config.links = links_.handle();
  if constexpr (requires { config.vip; })
    config.vip = vip_.handle();
  if constexpr (requires { config.files; })
    config.files = files_.handle();
  if constexpr (requires { config.cluster; })
    config.cluster = cluster_.handle();
  if constexpr (requires { config.watchers; })
    config.watchers = api_.handle();
  return config;
}

} // namespace holdfast::daemon
