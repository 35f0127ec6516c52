// The listeners of all ports. They follow the node's address and its virtual IPs, and fail independently: one that
// cannot listen or does not respond is reported as a fault, and is tried again every second. First request loop only.
#pragma once

#include "actors/runtime/tasks.hpp"
#include "actors/serving/listener_probe.hpp"
#include "messages/supervision.hpp"
#include "net/http/http_server.hpp"

#include <list>

namespace holdfast::serving {

struct listener {
  msg::part part;     ///< that is faulty while this listener is
  std::string option; ///< that configures it, for messages
  std::shared_ptr<net::http_server> server;
  std::uint16_t port;
  std::string fixed_ip{}; ///< if set, it listens only there
};

class listener_set : public std::enable_shared_from_this<listener_set> {
public:
  listener_set(boost::asio::any_io_executor loop, std::string ip, msg::supervised_actor consensus)
      : loop_(std::move(loop)), ip_(std::move(ip)), consensus_(std::move(consensus)) {}

  /// Returns its address. If it cannot listen and is `required`, throws std::runtime_error.
  net::net_address add(listener added, bool required);
  /// Starts the retries and the probes, after the last add(). `common` has the probes' `view` and `virtual_ip`.
  /// `standby_ips` are the virtual IPs that this node would get by a promotion, so that a busy port shows early.
  void watch(const api::listener_probe_config& common, std::function<std::vector<std::string>()> standby_ips);
  void stop_watching();
  /// An actor without state of its own, so that the virtual IP depends on the actor of no port.
  [[nodiscard]] msg::vip_clients_actor spawn_handle(caf::actor_system& system);

  /// Throws std::runtime_error if a working listener cannot move, and then all listen as before.
  void move_to(const std::string& ip);
  /// Ends the connections to the virtual IPs.
  runtime::task vacate();
  runtime::task stop(std::chrono::milliseconds drain);

private:
  struct entry : listener {
    bool is_open = false;
    // Each is empty if there is no such error.
    std::string own_error{};
    std::string virtual_error{};
    std::string probe_error{};
    std::shared_ptr<api::listener_probe> probe{};
  };

  [[nodiscard]] net::net_address address_of(const entry& one) const;
  void listen(entry& one);
  void listen_all();
  void report();
  runtime::task on_each(std::function<runtime::task(net::http_server&)> work);

  boost::asio::any_io_executor loop_;
  std::string ip_;
  msg::supervised_actor consensus_;
  std::vector<std::string> virtual_ips_;
  std::function<std::vector<std::string>()> standby_ips_ = [] { return std::vector<std::string>(); };
  std::list<entry> entries_;
  runtime::timer retry_{loop_};
  bool has_faults_ = false;
  bool watching_ = false;
};

} // namespace holdfast::serving
