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

/// A connection stays on its loop, so their number cannot follow the load. The other cores are for the log and the API.
std::size_t etcd_loop_count(const settings& options, const net::loop_pool::options& request_loops) {
  if (!options.core_thread)
    return 0;
  return request_loops.by_load ? std::max<std::size_t>(request_loops.most / 2, 1) : request_loops.most;
}

} // namespace

void service::listen_for_etcd(const net::http_limits& limits) {
  if (!settings_.serves_etcd())
    return;
  std::vector<boost::asio::io_context*> own(etcd_loop_count(settings_, request_loops_));
  for (std::size_t at = 0; at < own.size(); ++at)
    own[at] = &loops_->add_dedicated(at == 0 ? "etcd" : "etcd " + std::to_string(at + 1));
  etcd_listener_ = std::make_shared<api::etcd_listener>(host_.system(), directory_, loop_.context(), own,
                                                        serving_, instances_);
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

/// The listener opens a card for the actor of each loop.
msg::etcd_actor service::start_etcd(const runtime::card_ptr& /*card*/) {
  const auto made = etcd_listener_->start_actors([this](boost::asio::io_context& loop) {
    return etcd::etcd_parts{.store = store_for(loop),
                            .node = serving_,
                            .ask = host_.ask(),
                            .logins = api_.handle(),
                            .name = node_name(settings_, with_.host),
                            .port = settings_.etcd_port,
                            .quota = settings_.etcd_quota,
                            .history = settings_.etcd_history,
                            .life = instances_,
                            .tracker = tracker_};
  });
  for (const auto& one : made)
    feed_->subscribe(one.address());
  return made.front();
}

} // namespace holdfast::daemon
