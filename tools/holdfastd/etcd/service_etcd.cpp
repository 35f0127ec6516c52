// The etcd ports and their actor, which exist only with --etcd-port or --etcd-local.
#include "actors/etcd/etcd_actor.hpp"
#include "net/tls/client_authority.hpp"
#include "tools/holdfastd/service.hpp"
#include "tools/holdfastd/start/node_facts.hpp"
#include "util/log_line.hpp"
#include "util/text_input.hpp"

namespace holdfast::daemon {

namespace {

void open_etcd_port(net::http_server& server, const net::net_address& where, const char* option) {
  try {
    msg::log_line("etcd_offered").with("address", server.listen(where).text()).info();
  } catch (const std::runtime_error& error) {
    throw std::runtime_error(std::string(error.what()) + " (" + option + ")");
  }
}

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

void service::listen_for_etcd(const std::string& ip, const net::http_limits& limits) {
  if (!settings_.serves_etcd())
    return;
  etcd_listener_ = std::make_shared<api::etcd_listener>(loop_.context().get_executor());
  listener_->add_path(std::string(api::etcd_forward_path), etcd_listener_->forward_handler());
  if (settings_.etcd_port != 0) {
    auto server = etcd_listener_->make_server(certificates_->slot(), limits, load_client_ca(settings_));
    open_etcd_port(*server, {ip, settings_.etcd_port}, "--etcd-port");
    listener_->add_server(std::move(server));
  }
  if (settings_.etcd_local_port != 0) {
    auto server =
        etcd_listener_->make_local_server(limits, settings_.etcd_local_user, settings_.etcd_local_port);
    open_etcd_port(*server, {settings_.etcd_local_ip, settings_.etcd_local_port}, "--etcd-local");
    listener_->stop_with(std::move(server));
  }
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
                           .life = instances_};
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
