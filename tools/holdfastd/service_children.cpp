// How the root supervisor starts each room but the API, and what each is given.
#include "actors/runtime/door.hpp"
#include "fatal_exit.hpp"
#include "service.hpp"
#include "tools/holdfastd/consensus_limits.hpp"
#include "tools/holdfastd/start/node_facts.hpp"

#include <utility>

namespace holdfast::daemon {

node::child_group service::links_child() {
  node::child_group child;
  child.name = "links";
  child.members = {"links"};
  child.start = [this] {
    peer::links_config config{
        links_context().get_executor(), directory_,      group_.consensus(), vip_.handle(),
        consensus_limits(settings_),    files_.handle(), with_.starts,
        root_};
    const auto made = peer::start_links(host_.system(), directory_->open("links", "node"), std::move(config));
    links_.aim(made);
    tell_cluster(msg::neighbor_event::links_started);
    return std::vector<caf::actor>{caf::actor_cast<caf::actor>(made)};
  };
  child.stopped = [this] { links_.aim(nullptr); };
  return child;
}

node::child_group service::cluster_child() {
  node::child_group child;
  child.name = "cluster";
  child.members = {"cluster"};
  child.start = [this, common = make_cluster_config()] {
    if (ending_)
      throw std::runtime_error("the daemon is stopping");
    auto config = common;
    config.node = root_;
    config.life = instances_;
    const auto made = cluster::start_cluster(host_.system(), directory_->open("cluster", "node"),
                                             std::move(config), links_.handle());
    cluster_.aim(made);
    feed_->subscribe(made.address());
    return std::vector<caf::actor>{caf::actor_cast<caf::actor>(made)};
  };
  child.stopped = [this] { cluster_.aim(nullptr); };
  return child;
}

node::child_group service::vip_child() {
  node::child_group child;
  child.name = "vip";
  child.members = {"vip"};
  child.start = [this] {
    vip::vip_config config;
    config.executor = links_context().get_executor();
    config.guard = guard_;
    config.clients = vip_clients_;
    config.consensus = group_.consensus();
    config.links = links_.handle();
    config.watchers = api_.handle();
    config.end_daemon = [this] { signals_.put(start_again); };
    const auto made = vip::start_vip(host_.system(), directory_->open("vip", "node"), std::move(config));
    vip_.aim(made);
    tell_cluster(msg::neighbor_event::vip_lost_setup);
    return std::vector<caf::actor>{caf::actor_cast<caf::actor>(made)};
  };
  child.stopped = [this] { vip_.aim(nullptr); };
  return child;
}

node::child_group service::rotation_child() {
  node::child_group child;
  child.name = "rotation";
  child.members = {"rotation"};
  child.start = [this] {
    rotation::rotation_config config;
    config.executor = loop_.context().get_executor();
    config.ask = &host_.ask();
    config.replay = group_.replay();
    config.consensus = group_.consensus();
    config.links = links_.handle();
    config.watchers = api_.handle();
    config.options = {.root_life = settings_.root_life,
                      .root_rotation = settings_.root_rotation,
                      .token_rotation = settings_.token_rotation};
    const auto made = host_.system().spawn<rotation::rotation_impl>(directory_->open("rotation", "node"),
                                                                    std::move(config));
    rotation_.aim(made);
    return std::vector<caf::actor>{caf::actor_cast<caf::actor>(made)};
  };
  child.stopped = [this] { rotation_.aim(nullptr); };
  return child;
}

node::child_group service::transfer_child() {
  node::child_group child;
  child.name = "transfer";
  child.members = {"transfer"};
  child.start = [this] {
    transfer::transfer_config config;
    config.executor = loop_.context().get_executor();
    config.ask = &host_.ask();
    config.replay = group_.replay();
    config.consensus = group_.consensus();
    config.links = links_.handle();
    config.watchers = api_.handle();
    config.file_root = with_.layout.tftpboot;
    config.plugin_root = with_.layout.plugins;
    config.files_limit = settings_.files_limit;
    config.log_reserve = log_reserve_of(tracker_, with_.layout.wal);
    config.gate = gate_;
    config.pace = pace_;
    config.worker = file_worker_;
    config.life = instances_;
    const auto made =
        transfer::start_transfer(host_.system(), directory_->open("transfer", "node"), std::move(config));
    files_.aim(made);
    feed_->subscribe(made.address());
    tell_cluster(msg::neighbor_event::transfer_started);
    return std::vector<caf::actor>{caf::actor_cast<caf::actor>(made)};
  };
  child.stopped = [this] { files_.aim(nullptr); };
  return child;
}

node::child_group service::standby_child() {
  node::child_group child;
  child.name = "standby";
  child.members = {"standby"};
  child.start = [this] {
    standby::standby_config config;
    config.tracker = tracker_;
    config.executor = loop_.context().get_executor();
    config.ask = &host_.ask();
    config.replay = group_.replay();
    config.head = group_.consensus();
    if (auto* core = host_.scheduler().core_lane())
      config.head_door = runtime::make_door(loop_.context(), *core, config.head);
    config.log_writer = group_.log_writer();
    config.files = files_.handle();
    config.vip = vip_.handle();
    config.watchers = api_.handle();
    config.gate = gate_;
    config.place = place_;
    config.clients = vip_clients_;
    config.cluster = cluster_.handle();
    config.sink = group_.sink();
    config.ha_state = [shown = ha_state_] { return shown->get(); };
    config.cluster_tls = cluster_tls_;
    config.member_key = with_.member_key.value();
    config.keep_trust = keeps_trust();
    config.node = root_;
    config.base_root = with_.layout.root;
    config.file_root = with_.layout.tftpboot;
    config.former_url = with_.former_url;
    config.name = node_name(settings_, with_.host);
    config.api_port = settings_.api_port;
    config.options = {settings_.active_url(), settings_.ha_token, settings_.ha_sync_wait,
                      settings_.ha_sync_strict};
    config.pace = pace_;
    config.life = instances_;
    const auto made =
        standby::start_standby(host_.system(), directory_->open("standby", "node"), std::move(config));
    standby_.aim(made);
    feed_->subscribe(made.address());
    return std::vector<caf::actor>{caf::actor_cast<caf::actor>(made)};
  };
  child.stopped = [this] { standby_.aim(nullptr); };
  return child;
}

} // namespace holdfast::daemon
