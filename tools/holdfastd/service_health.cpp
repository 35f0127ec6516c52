// What consensus is told about this member's health, and by whom: the supervisor, the actor checkup, the probe of the listener.
#include "actors/checkup/checkup_actor.hpp"
#include "nodefiles/backup_timer.hpp"
#include "service.hpp"
#include "store/virtual_ip.hpp"
#include "tools/holdfastd/consensus_limits.hpp"
#include "tools/holdfastd/fatal_exit.hpp"
#include "tools/holdfastd/start/node_facts.hpp"
#include "tools/holdfastd/start/stored_addresses.hpp"
#include "util/ip_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::daemon {

void service::supervise_health(node::supervisor_config& config, const crash_times& crashes) {
  group_.set_digest_links(links_.handle());
  if (!crashes.empty())
    config.restarted_for_fault_until = std::ranges::max(crashes);
  config.pulse = [consensus = group_.consensus()](const msg::actor_health& actors) {
    caf::anon_send(consensus, msg::pulse_atom::value, actors);
  };
  configure_repairs(config);
}

void service::configure_repairs(node::supervisor_config& config) {
  config.run = with_.starts;
  config.paired = with_.pair.paired;
  config.links = links_.handle();
  config.cluster = cluster_.handle();
  config.consensus = group_.consensus();
  config.group = group_.snapshot();
  config.view = supervision_;
  config.member_name = [this](const std::string& raft_id) {
    const auto view = routing_->get();
    for (const auto& member : view ? view->known : std::vector<msg::routed_member>{}) {
      if (member.raft_id == raft_id)
        return member.name;
    }
    const bool own = raft_id == to_string(group_.snapshot()->role.get().self);
    return own ? node_name(settings_, with_.host) : raft_id;
  };
  config.program_defect = [this]() -> std::string {
    const auto program = installed_.look();
    if (!program.trouble.empty() || program.version.empty())
      return "the installed program is not known to run";
    return program.format < cluster_snapshot_->get()->format ? "the installed program cannot read the log" : "";
  };
  if (!settings_.supervised)
    return;
  config.restart_daemon = [this](bool in_order, const std::string& reason) {
    if (!in_order)
      exit_fatally({msg::exit_code::unhealthy, reason,
                    "nothing acknowledged is lost; the service manager starts the daemon again"});
    signals_.put(start_again);
  };
}

caf::actor service::start_checkup(const runtime::card_ptr& card, const crash_times& crashes) {
  auto config = connected_config<checkup::checkup_config>();
  config.on_services = [serves = serves_dhcp_](const std::vector<msg::service_status>& all) {
    *serves = std::ranges::any_of(
        all, [](const auto& one) { return one.name == "dhcp" && one.state != "stopped"; });
  };
  config.check_backups = [root = with_.layout.root, system = settings_.services_root,
                          known = cluster_snapshot_] {
    const auto timer = cluster::check_backup_timer(root, system, known->get()->health.backup_age_s,
                                                   static_cast<std::uint64_t>(msg::wall_ms() / 1000));
    msg::log_line("backup_timer_failed").track(timer.failed);
    msg::log_line("backup_timer_overdue").track(timer.overdue);
  };
  config.syncs = group_.syncs();
  config.log_directory = with_.layout.wal;
  config.current_api_ip = [this] { return addresses_for(settings_, *ha_state_->get()).advertised; };
  config.program = settings_.health_check;
  config.services_root = settings_.services_root;
  config.crashes_count_until = crashes;
  return checkup::start_checkup(host_.system(), card, std::move(config));
}

std::shared_ptr<node::health_monitor> service::make_health_monitor() {
  node::monitor_config config;
  config.source = {.ask = &host_.ask(),
                   .directory = directory_,
                   .consensus = group_.consensus(),
                   .log_writer = group_.log_writer(),
                   .links = links_.handle(),
                   .vip = vip_.handle(),
                   .files = files_.handle(),
                   .ha_state = ha_state_,
                   .cluster = cluster_snapshot_,
                   .place = place_,
                   .verdict = verdict_,
                   .node_status = [this](const auto& consensus) { return serving_.status(consensus); },
                   .installed = [this] { return installed_.look(); },
                   .limits = consensus_limits(settings_),
                   .supervised = settings_.supervised,
                   .tracker = tracker_};
  config.entries = journal_;
  config.supervision = supervision_;
  config.standby = standby_.handle();
  config.api = api_.handle();
  config.named = [this](std::vector<msg::actor_row> rows) { return named(std::move(rows)); };
  config.watchers = api_.handle();
  return std::make_shared<node::health_monitor>(std::move(config));
}

msg::health_actor service::start_health(const runtime::card_ptr& card,
                                        const std::shared_ptr<node::health_monitor>& monitor) {
  return node::start_health(host_.system(), card, loop_.context().get_executor(), monitor, instances_);
}

/// A name that two members have would make their actors one.
std::vector<msg::actor_row> service::named(std::vector<msg::actor_row> rows) const {
  const auto view = routing_->get();
  for (const auto& member : view ? view->known : std::vector<msg::routed_member>{}) {
    const auto row = std::ranges::find(rows, "peer:" + member.raft_id, &msg::actor_row::name);
    if (row != rows.end() && std::ranges::count(view->known, member.name, &msg::routed_member::name) == 1)
      row->name = "peer:" + member.name;
  }
  return rows;
}

boost::asio::awaitable<std::string> service::held_virtual_ip() {
  if (ha_state_->get()->virt_interface.empty())
    co_return std::string();
  const auto vip =
      co_await host_.ask().ask(vip_.handle(), std::chrono::milliseconds(200), msg::status_atom::value);
  const std::string ip(vip && vip.value->holding ? net::without_prefix(vip.value->cidr) : "");
  // A script may route the address elsewhere, as a cloud's floating IP does.
  co_return net::can_bind(ip) ? ip : std::string();
}

void service::watch_listeners() {
  api::listener_probe_config config;
  config.virtual_ip = [this] { return held_virtual_ip(); };
  config.view = [this] { return routing_->get(); };
  listeners_->watch(config, [this] {
    std::vector<std::string> ips;
    const auto state = ha_state_->get();
    if (serving_.is_paired() && !state->load_balanced && !state->observer)
      for (const auto& address : msg::all_virt_addrs(*state))
        ips.push_back(msg::virtual_ip::parse(address).ip());
    return ips;
  });
}

} // namespace holdfast::daemon
