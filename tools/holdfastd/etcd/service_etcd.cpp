// The etcd ports and their actor, which exist only with --etcd-port or --etcd-local.
#include "actors/etcd/etcd_actor.hpp"
#include "net/tls/client_authority.hpp"
#include "tools/holdfastd/service.hpp"
#include "tools/holdfastd/start/node_facts.hpp"
#include "util/log_line.hpp"
#include "util/text_input.hpp"

namespace holdfast::daemon {

namespace {

std::shared_ptr<const net::client_authority> load_client_ca(const settings& options) {
  if (options.etcd_client_ca.empty())
    return nullptr;
  const auto path = (std::filesystem::path(options.base_root) / options.etcd_client_ca).string();
  try {
    return std::make_shared<const net::client_authority>(util::read_file(path), path);
  } catch (const std::exception& error) {
    throw std::runtime_error(std::string("--etcd-client-ca: ") + error.what());
  }
}

} // namespace

void service::listen_for_etcd(const net::http_limits& limits) {
  if (!settings_.serves_etcd())
    return;
  etcd_listener_ = std::make_shared<api::etcd_listener>(loop_.context().get_executor());
  listener_->add_path(std::string(api::etcd_forward_path), etcd_listener_->forward_handler());
  const auto offer = [this](serving::listener one) {
    msg::log_line("etcd_offered")
        .with("address", listeners_->add(std::move(one), requires_all_ports()).text())
        .info();
  };
  if (settings_.etcd_port != 0)
    offer({msg::part::etcd_listener, "--etcd-port",
           etcd_listener_->make_server(certificates_->slot(), limits, load_client_ca(settings_)),
           settings_.etcd_port});
  if (settings_.etcd_local_port != 0)
    offer({msg::part::etcd_listener, "--etcd-local",
           etcd_listener_->make_local_server(limits, settings_.etcd_local_user, settings_.etcd_local_port),
           settings_.etcd_local_port, settings_.etcd_local_ip});
}

node::child_group service::etcd_child() {
  node::child_group child;
  child.name = "etcd";
  child.members = {"etcd"};
  child.start = [this] {
    etcd::etcd_parts parts{.store = store_for(loop_.context()),
                           .node = serving_,
                           .ask = host_.ask(),
                           .logins = api_.handle(),
                           .name = node_name(settings_, with_.host),
                           .port = settings_.etcd_port,
                           .quota = settings_.etcd_quota,
                           .history = settings_.etcd_history,
                           .life = instances_,
                           .tracker = tracker_};
    const auto made =
        api::start_etcd(host_.system(), directory_->open("etcd", "node"), etcd_listener_, std::move(parts));
    feed_->subscribe(made.address());
    etcd_.aim(made);
    return std::vector<caf::actor>{caf::actor_cast<caf::actor>(made)};
  };
  child.stopped = [this] { etcd_.aim(nullptr); };
  return child;
}

} // namespace holdfast::daemon
