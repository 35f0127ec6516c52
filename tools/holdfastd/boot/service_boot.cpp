// The boot port and its actor, which exist only with --boot-port.
#include "actors/boot/boot_actor.hpp"
#include "actors/serving/actor_file_client.hpp"
#include "tools/agent/static_image.hpp"
#include "tools/holdfastd/service.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

namespace holdfast::daemon {

void service::listen_for_boot(const net::http_limits& limits) {
  if (settings_.boot_port == 0)
    return;
  boot_listener_ = std::make_shared<api::boot_listener>(loop_.context().get_executor(), limits);
  try {
    const auto bound =
        listeners_->add({msg::part::boot_listener, "--boot-port", boot_listener_->http, settings_.boot_port},
                        requires_all_ports());
    msg::log_line("boot_files_offered").with("address", bound.text()).info();
  } catch (const std::runtime_error& error) {
    throw std::runtime_error(std::string(error.what()) +
                             ". If the shipped service `http` has the port, run: holdfast services "
                             "disable http");
  }
  for (const auto* folder : {"/machines/", "/files/"})
    listener_->add_folder(folder, boot_listener_->api_port_handler());
}

msg::boot_actor service::start_boot(const runtime::card_ptr& card) {
  api::boot_parts parts{.store = store_for(loop_.context()),
                        .files = std::make_shared<api::actor_file_client>(host_.ask(), files_.handle()),
                        .node = serving_,
                        .now = [] { return msg::log_time{msg::wall_ms()}; },
                        .life = instances_,
                        .agent = agent::static_image()};
  return api::start_boot(host_.system(), card, *boot_listener_, std::move(parts));
}

} // namespace holdfast::daemon
