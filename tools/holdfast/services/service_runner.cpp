#include "tools/holdfast/services/service_runner.hpp"

#include "tools/holdfast/services/cluster_lock.hpp"
#include "tools/holdfast/services/config_delivery.hpp"
#include "tools/holdfast/services/lease_sync.hpp"
#include "tools/holdfast/services/restart_rules.hpp"
#include "tools/holdfast/services/role_watch.hpp"
#include "tools/holdfast/services/service_check.hpp"
#include "tools/holdfast/services/signal_queue.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <csignal>

namespace holdfast::cli {

namespace {

constexpr std::chrono::milliseconds supervisor_tick{100};
/// After a start or reload. Until then a program may miss the next signal, or still fail on its configuration.
constexpr std::chrono::seconds settling_time{1};
/// How long the runner may be unable to start its program before the service counts as failing.
constexpr std::chrono::seconds start_patience{15};

class service_supervisor {
public:
  explicit service_supervisor(service_context& service)
      : service_(service), config_(service), role_(service),
        lock_(service.client, service.name, service.definition.ttl) {}

  void run() {
    while (!terminating()) {
      try {
        step();
        unblocked_at_ = boot_now();
        if (std::exchange(blocked_, false) && !rules_.failing(boot_now()))
          report_error("");
      } catch (const std::exception& error) {
        report_error(error.what());
        blocked_ = true;
        std::this_thread::sleep_for(supervisor_tick);
      }
      publish("waiting");
    }
  }

private:
  bool terminating() { return terminating_ = terminating_ || take_signal() != 0; }
  void report_error(const std::string& message) { service_.report(&msg::service_status::error, message); }

  void publish(const std::string& state) {
    const bool rejected = !config_.usable() && !service_.status.get().config_error.empty();
    if (rejected)
      report_error("it has no usable configuration");
    const bool failing =
        rejected || rules_.failing(boot_now()) || (blocked_ && boot_now() - unblocked_at_ > start_patience);
    service_.status.update([&](auto& status) {
      status.failing = failing;
      status.fence = state == "waiting" ? 0 : lock_.revision();
    });
    service_.report(&msg::service_status::state, state);
  }

  void step() {
    const bool locked = service_.definition.active_only;
    if (config_.offered() && config_.activate() && !rules_.failing(boot_now()))
      report_error("");
    const bool wanted = !locked || role_.should_start();
    if (!wanted)
      config_.end_trial();
    if (!config_.usable() && service_.status.get().config_error.empty())
      throw failure{service_.status.get().error}; // not fetched yet
    if (!wanted || !config_.usable() || !rules_.may_start(boot_now()))
      std::this_thread::sleep_for(supervisor_tick);
    else if (!locked || lock_.try_acquire(5 * supervisor_tick))
      run_program();
    else
      report_error("the lock is held by " + lock_.holder());
  }

  void run_program() {
    const bool locked = service_.definition.active_only;
    std::optional<lease_sync> leases;
    if (service_.definition.dnsmasq)
      leases.emplace(service_);
    const auto command = service_.command(service_.definition.run, service_.config_link());
    std::optional<service_check> check; // outlives the lock, which must not wait for a slow check
    fence_exit ended;
    // Also after an exception: the same acquisition must never start a second program.
    const std::shared_ptr<void> release(nullptr, [&](void*) {
      if (locked)
        lock_.release(ended.reaped);
    });
    fenced_process process(locked ? lock_.fenced(command) : command);
    const auto renewal = locked ? lock_.keep_renewing(process) : std::jthread();
    if (std::exchange(blocked_, false) || service_.status.get().error.starts_with("the lock is held"))
      report_error("");
    supervise(process, check.emplace(service_));
    ended = stop(process);
    if (leases && !ended.expired)
      leases->finish();
  }

  /// Returns when the program has exited or must stop.
  void supervise(fenced_process& process, const service_check& check) {
    const auto started = boot_now();
    auto settled = started + settling_time;
    while (!terminating()) {
      if (const auto ended = process.wait(supervisor_tick)) {
        // A stopped fence dies by its timer without a report. That is no fault of the program.
        if (ended->expired || (!ended->reaped && service_.definition.active_only))
          return report_error("stopped because its lock could not be renewed");
        return count_failure(
            fmt::format("{} exited with status {}", service_.definition.run[0], ended->status));
      }
      if (service_.definition.active_only && role_.should_stop())
        return;
      const auto results = check.results();
      if (results.failures >= 3) {
        if (!config_.on_trial())
          rules_.failed_checks(boot_now());
        return count_failure("its check failed three times: " + results.error);
      }
      if (results.passed_at >= settled && results.failures == 0) {
        rules_.healthy(boot_now() - started);
        config_.confirm();
      }
      publish(results.passed_at.count() == 0 ? "starting" : "running");
      if (!config_.offered() || boot_now() < settled)
        continue;
      if (config_.needs_restart())
        return;
      if (config_.activate()) {
        service_.log("reloading");
        process.signal(service_.definition.reload_signal);
        settled = boot_now() + settling_time;
      }
    }
  }

  void count_failure(const std::string& reason) {
    report_error(reason);
    service_.status.update([](auto& status) { ++status.restarts; });
    rules_.exited(boot_now());
    config_.roll_back(reason);
  }

  fence_exit stop(fenced_process& process) {
    publish("stopping");
    process.signal(SIGTERM);
    const auto kill_at = boot_now() + service_.definition.stop_timeout;
    for (;;) {
      if (const auto ended = process.wait(supervisor_tick))
        return *ended;
      if (boot_now() >= kill_at)
        process.signal(SIGKILL);
    }
  }

  service_context& service_;
  config_delivery config_;
  role_watch role_;
  cluster_lock lock_;
  restart_rules rules_;
  bool terminating_ = false;
  bool blocked_ = false; ///< the last step failed before the program started
  boot_time unblocked_at_ = boot_now();
};

std::jthread start_heartbeat(service_context& service) {
  return periodic_thread(
      [&service, written = msg::service_status(), due = std::chrono::steady_clock::time_point()]() mutable {
        const auto now = std::chrono::steady_clock::now();
        if (const auto status = service.status.get(); status != written || now >= due) {
          written = status;
          due = now + std::chrono::milliseconds(500);
          cluster::write_service_status(service.paths, status, now);
        }
        return supervisor_tick;
      });
}

void supervise_service(service_context& service) {
  static_cast<loaded_service&>(service) = load_service(service.paths.definition(service.name));
  if (::geteuid() != 0 && (service.account.uid != ::geteuid() || service.account.capabilities != 0))
    throw failure{"only root can run a service with another user or with capabilities"};
  make_directory(service.paths.state(service.name), ::geteuid(), ::getegid(), 0711);
  make_directory(service.work_directory(), service.account.uid, service.account.gid, 0700);
  service.status.update([&service](auto& status) {
    status.name = service.name;
    status.state = "waiting";
    status.config_prefix = service.definition.config_prefix;
  });
  catch_signals({SIGTERM, SIGINT, SIGHUP}, true);
  const auto heartbeat = start_heartbeat(service);
  service_supervisor(service).run();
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
