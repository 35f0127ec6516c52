// The actors that the root supervisor starts, and what each is given.
#include "actors/runtime/door.hpp"
#include "service.hpp"
#include "tools/holdfastd/consensus_limits.hpp"
#include "tools/holdfastd/start/node_facts.hpp"

#include <utility>

namespace holdfast::daemon {

template <class Handle, class... With>
node::child_group service::child(const child_row& row, std::type_identity_t<runtime::relay<Handle>>* relay,
                                 Handle (service::*start)(const runtime::card_ptr&, const With&...),
                                 With... with) {
  node::child_group group{row.name, {row.name}, nullptr, nullptr};
  group.start = [this, row, relay, start, with...] {
    const auto made = (this->*start)(directory_->open(row.name, "node"), with...);
    if (row.follows_changes) // not only by the actor's own message, which is lost while replay is being restarted
      feed_->subscribe(made.address());
    if (relay != nullptr)
      relay->aim(made);
    if (row.announces)
      tell_cluster(*row.announces);
    return std::vector{caf::actor_cast<caf::actor>(made)};
  };
  if (relay != nullptr)
    group.stopped = [relay] { relay->aim(nullptr); };
  if (row.own_thread)
    group.own_threads = {row.name};
  return group;
}

std::vector<node::child_group> service::children(const std::shared_ptr<node::health_monitor>& monitor,
                                                 const crash_times& crashes) {
  using enum msg::neighbor_event;
  std::vector all{group_.as_child(),
                  child({.name = "links", .announces = links_started}, &links_, &service::start_links),
                  child({.name = "vip", .announces = vip_lost_setup}, &vip_, &service::start_vip),
                  child({.name = "transfer", .follows_changes = true, .announces = transfer_started}, &files_,
                        &service::start_transfer),
                  child({.name = "standby", .follows_changes = true}, &standby_, &service::start_standby),
                  child({.name = "cluster", .follows_changes = true}, &cluster_, &service::start_cluster,
                        make_cluster_config()),
                  child({.name = "rotation"}, &rotation_, &service::start_rotation),
                  child({.name = "api", .follows_changes = true}, &api_, &service::start_api)};
  if (boot_listener_)
    all.push_back(child({.name = "boot", .follows_changes = true}, nullptr, &service::start_boot));
  if (etcd_listener_)
    all.push_back(child({.name = "etcd"}, &etcd_, &service::start_etcd));
  all.push_back(child({.name = "health"}, nullptr, &service::start_health, monitor));
  all.push_back(child({.name = "checkup", .own_thread = true}, nullptr, &service::start_checkup, crashes));
  return all;
}

peer::links_self service::start_links(const runtime::card_ptr& card) {
  auto config = connected_config<peer::links_config>();
  config.executor = links_context().get_executor();
  config.directory = directory_;
  config.limits = consensus_limits(settings_);
  config.run = with_.starts;
  config.supervisor = root_;
  return peer::start_links(host_.system(), card, std::move(config));
}

msg::vip_actor service::start_vip(const runtime::card_ptr& card) {
  auto config = connected_config<vip::vip_config>();
  config.executor = links_context().get_executor();
  config.guard = guard_;
  config.clients = vip_clients_;
  config.end_daemon = [this] { signals_.put(start_again); };
  return vip::start_vip(host_.system(), card, std::move(config));
}

msg::rotation_actor service::start_rotation(const runtime::card_ptr& card) {
  auto config = connected_config<rotation::rotation_config>();
  config.executor = loop_.context().get_executor();
  config.options = {.root_life = settings_.root_life,
                    .root_rotation = settings_.root_rotation,
                    .token_rotation = settings_.token_rotation};
  return host_.system().spawn<rotation::rotation_impl>(card, std::move(config));
}

msg::following_files_actor service::start_transfer(const runtime::card_ptr& card) {
  auto config = connected_config<transfer::transfer_config>();
  config.executor = loop_.context().get_executor();
  config.file_root = with_.layout.tftpboot;
  config.plugin_root = with_.layout.plugins;
  config.files_limit = settings_.files_limit;
  config.log_reserve = log_reserve_of(tracker_, with_.layout.wal);
  config.gate = gate_;
  config.pace = pace_;
  config.worker = file_worker_;
  config.life = instances_;
  return transfer::start_transfer(host_.system(), card, std::move(config));
}

msg::standby_actor service::start_standby(const runtime::card_ptr& card) {
  auto config = connected_config<standby::standby_config>();
  config.tracker = tracker_;
  config.executor = loop_.context().get_executor();
  config.head = group_.consensus();
  if (auto* core = host_.scheduler().core_lane())
    config.head_door = runtime::make_door(loop_.context(), *core, config.head);
  config.gate = gate_;
  config.place = place_;
  config.clients = vip_clients_;
  config.sink = group_.sink();
  config.ha_state = [shown = ha_state_] { return shown->get(); };
  config.cluster_tls = cluster_tls_;
  config.member_key = with_.member_key.value();
  config.keep_trust = keeps_trust();
  config.base_root = with_.layout.root;
  config.file_root = with_.layout.tftpboot;
  config.former_url = with_.former_url;
  config.name = node_name(settings_, with_.host);
  config.api_port = settings_.api_port;
  config.options = {settings_.active_url(), settings_.ha_token, settings_.ha_sync_wait,
                    settings_.ha_sync_strict};
  config.pace = pace_;
  config.life = instances_;
  return standby::start_standby(host_.system(), card, std::move(config));
}

} // namespace holdfast::daemon
