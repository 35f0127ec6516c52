// What the daemon gives the cluster actor.
#include "nodefiles/damaged_log.hpp"
#include "rebar/content/user_data.hpp"
#include "tools/holdfastd/consensus_limits.hpp"
#include "tools/holdfastd/service.hpp"
#include "tools/holdfastd/start/node_facts.hpp"
#include "tools/holdfastd/start/stored_addresses.hpp"
#include "util/log_line.hpp"

namespace holdfast::daemon {

namespace {

boost::asio::awaitable<std::string> keep_trust(runtime::asker& ask, msg::cluster_actor cluster,
                                               msg::pair_trust trust) {
  const auto asked = co_await ask.ask(cluster, std::chrono::seconds(30), msg::trust_atom::value, trust);
  co_return asked.value.value_or("the cluster actor does not respond: " + asked.error);
}

} // namespace

cluster::cluster_config service::make_cluster_config() {
  auto config = connected_config<cluster::cluster_config>();
  config.executor = loop_.context().get_executor();
  config.group = group_.snapshot();
  config.snapshot = cluster_snapshot_;
  config.tracker = tracker_;
  config.root_rotation = settings_.root_rotation;
  config.end_daemon = [this] {
    if (std::exchange(ending_, true))
      return;
    msg::log_line("identity_change_interrupted")
        .with("reason", "the cluster actor exited during an enrolment or a repair of the log")
        .with("advice", "the daemon exits; its next start completes or undoes the change")
        .critical();
    signals_.put(start_again);
  };
  config.shown_state = ha_state_;
  config.cluster_tls = cluster_tls_;
  config.routing = routing_;
  config.place = place_;
  config.api_fingerprint = [this] {
    std::string why;
    const auto url = net::parse_url(ha_state_->get()->api_url, settings_.api_port, why);
    return certificates_->fingerprint_at(url ? url->host : std::string());
  };
  config.show_cluster = [this](const net::pem_pair& pem, const net::cluster_front& front) {
    certificates_->show_cluster(pem, front);
  };
  connect_certificates(config);
  config.installed = [this] { return installed_.look(); };
  if (settings_.supervised)
    config.restart = [this] { signals_.put(restart_asked); };
  config.base_root = with_.layout.root;
  config.drp_id = with_.node_id;
  config.name = node_name(settings_, with_.host);
  config.hostname = with_.host.hostname;
  config.api_port = settings_.api_port;
  config.has_static_ip = !settings_.static_ip.empty();
  config.consensus_port = settings_.consensus_port;
  config.limits = consensus_limits(settings_);
  config.loaded->state = with_.state;
  config.loaded->join = with_.join;
  config.loaded->incarnation = with_.incarnation;
  config.loaded->copied = with_.copied;
  config.loaded->starts = with_.starts;
  config.verdict = verdict_;
  config.wal = with_.layout.wal;
  config.tree = with_.layout.tftpboot;
  config.loaded->seeds = cluster::load_seeds(cluster::real_files(), with_.layout.root);
  config.loaded->repairs = cluster::load_state_repairs(cluster::real_files(), with_.layout.root);
  config.issuer = with_.issuer;
  config.member_key = with_.member_key.value();
  config.certificate_life = settings_.certificate_life;
  config.preferences = group_.consensus();
  config.static_ip = settings_.static_ip;
  config.listen_ip = settings_.listen;
  config.packaged = settings_.supervised || !settings_.remote_default_password;
  config.join_token_file = settings_.ha_join_token_file;
  config.formation = {settings_.ha_peers, settings_.ha_secret, settings_.ha_secret_file,
                      settings_.ha_found, settings_.ha_id,     settings_.ha_address};
  config.advertise = settings_.ha_advertise;
  config.listen_for = std::bind_front(&service::listen_for, this);
  config.user_data = api::kinds_with_user_data;
  config.life_cycle_memory = life_memory_;
  return config;
}

msg::cluster_actor service::start_cluster(const runtime::card_ptr& card,
                                          const cluster::cluster_config& common) {
  if (ending_)
    throw std::runtime_error("the daemon is stopping");
  auto config = common;
  config.node = root_; // `common` is older than the supervisor
  config.life = instances_;
  return cluster::start_cluster(host_.system(), card, std::move(config), links_.handle());
}

std::string service::listen_for(const msg::ha_state& state) {
  const auto wanted = addresses_for(settings_, state);
  try {
    if (wanted.api != listen_ip_) {
      listeners_->move_to(wanted.api.empty() ? net::any_address() : wanted.api);
      listen_ip_ = wanted.api;
    }
    offer_metrics(wanted.metrics);
  } catch (const std::runtime_error& error) {
    return error.what() + std::string(": free the port, or choose another address");
  }
  return {};
}

standby::keep_trust_call service::keeps_trust() {
  return
      [this](msg::pair_trust trust) { return keep_trust(host_.ask(), cluster_.handle(), std::move(trust)); };
}

void service::tell_cluster(msg::neighbor_event event) const {
  caf::anon_send(cluster_.handle(), msg::neighbor_atom::value, event);
}

} // namespace holdfast::daemon
