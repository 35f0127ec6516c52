#include "tools/runner/service_runner.hpp"

#include "tools/runner/dhcp/tftp_root.hpp"
#include "tools/runner/service_supervisor.hpp"
#include "tools/runner/signal_queue.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <csignal>

namespace holdfast::cli {

namespace {

std::jthread start_heartbeat(service_context& service) {
  return periodic_thread([&service] {
    service.write_status();
    return std::chrono::milliseconds(100);
  });
}

void supervise_service(service_context& service) {
  static_cast<loaded_service&>(service) = load_service(service.paths.definition(service.name));
  for (const auto& text : service.definition.warnings)
    service.log("warning: " + text);
  if (::geteuid() != 0 && (service.account.uid != ::geteuid() || service.account.capabilities != 0))
    throw failure{"only root can run a service with another user or with capabilities"};
  make_directory(service.paths.state(service.name), ::geteuid(), ::getegid(), 0711);
  make_directory(service.work_directory(), service.account.uid, service.account.gid, 0700);
  if (service.serves_loaders())
    create_tftp_root(service.tftp_root(), service.definition.dnsmasq->loaders, service.file_root);
  service.status.update([&service](auto& status) {
    status.name = service.name;
    status.state = "waiting";
    status.where = service.definition.active_only ? "active" : "all";
    status.config_prefix = service.definition.config_prefix;
  });
  catch_signals({SIGTERM, SIGINT, SIGHUP}, true);
  const auto heartbeat = start_heartbeat(service);
  supervise_program(service);
}

} // namespace

void run_service(service_context& service) {
  ::umask(022); // the daemon reads the status, and the program the directories of its configuration
  const auto runtime = service.paths.runtime(service.name);
  make_directory(runtime, ::geteuid(), ::getegid(), 0755);
  const net::unique_fd only_runner(
      ::open((runtime / "runner.lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (::flock(only_runner.get(), LOCK_EX | LOCK_NB) != 0)
    throw failure{"another runner of " + service.name + " is running on this host"};
  const auto report_exit = [&service](const std::string& error) {
    auto status = service.status.get();
    status.name = service.name;
    status.state = "stopped";
    status.error = error.substr(0, 2000);
    status.failing = !error.empty();
    cluster::write_service_status(service.paths, status, std::chrono::steady_clock::now());
  };
  try {
    supervise_service(service);
  } catch (const std::exception& error) {
    report_exit(error.what());
    throw;
  }
  report_exit("");
}

} // namespace holdfast::cli
