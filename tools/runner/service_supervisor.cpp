#include "tools/runner/service_supervisor.hpp"

#include "tools/runner/config/config_delivery.hpp"
#include "tools/runner/dhcp/addresses.hpp"
#include "tools/runner/lease_sync.hpp"
#include "tools/runner/locks/cluster_lock.hpp"
#include "tools/runner/restart_rules.hpp"
#include "tools/runner/role_watch.hpp"
#include "tools/runner/service_check.hpp"
#include "tools/runner/service_order.hpp"
#include "tools/runner/signal_queue.hpp"

#include <fmt/format.h>

#include <csignal>

namespace holdfast::cli {

namespace {

constexpr std::chrono::milliseconds supervisor_tick{100};
/// After a start or reload. Until then a program may miss the next signal, or still fail on its configuration.
constexpr std::chrono::seconds settling_time{1};
/// How long the runner may be unable to start its program before the service counts as failing.
constexpr std::chrono::seconds start_patience{15};
/// How long a new runner waits for the cluster's configuration before it uses the files on this host, which may be outdated.
constexpr std::chrono::seconds first_read_patience{2};

enum class run_end : std::uint8_t { failed, new_config, role_lost, terminated };

/// One run of the program, since its start or last reload.
struct run_state {
  boot_time settled = boot_now() + settling_time;
  bool reloaded = false;
  bool ran = false;
  bool stable = false;
};

class service_supervisor {
public:
  explicit service_supervisor(service_context& service)
      : service_(service), definition_(service.definition), config_(service), role_(service),
        lock_(service.client, service.name, service.definition.ttl),
        rules_(service.definition.start_timeout) {}

  void run() {
    while (!terminating()) {
      try {
        step();
        unblocked_at_ = boot_now();
        if (std::exchange(blocked_, false))
          clear_error();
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
  void report_error(const std::string& message) {
    waiting_ = false;
    service_.report(&msg::service_status::error, message);
  }
  /// The message is withdrawn when the wait ends.
  void report_wait(const std::string& message) {
    report_error(message);
    waiting_ = true;
  }
  void end_wait() {
    if (waiting_)
      clear_error();
  }
  /// A failing service keeps showing why its program failed.
  void clear_error() { report_error(rules_.failing() ? last_failure_ : ""); }

  void publish(const std::string& state) {
    const bool rejected = !config_.usable() && !service_.status.get().config_error.empty();
    if (rejected)
      report_error("it has no usable configuration");
    const bool failing =
        rejected || rules_.failing() || (blocked_ && boot_now() - unblocked_at_ > start_patience);
    service_.status.update([&](auto& status) {
      status.failing = failing;
      status.fence = state == "waiting" ? 0 : lock_.revision();
    });
    service_.report(&msg::service_status::state, state);
  }

  void step() {
    if (!config_.up_to_date() && boot_now() - created_at_ < first_read_patience)
      return std::this_thread::sleep_for(supervisor_tick / 10);
    const bool live = std::exchange(stopped_for_config_, false);
    if (config_.change_pending() && config_.activate(live)) {
      new_start_ = new_start_ || !config_.history().all_have_failed();
      if (!rules_.failing())
        report_error("");
    }
    if (!config_.usable() && service_.status.get().config_error.empty())
      throw failure{service_.status.get().error}; // not fetched yet
    if (definition_.active_only && !role_.should_start())
      return stay_passive();
    if (!may_start())
      return std::this_thread::sleep_for(supervisor_tick);
    if (definition_.dnsmasq && !definition_.dnsmasq->listen.empty())
      require_one_local(definition_.dnsmasq->listen);
    auto command = service_.command(definition_.run, service_.config_link());
    if (!definition_.active_only || lock_.try_acquire(5 * supervisor_tick))
      run_program(std::move(command));
    else
      report_wait("the lock is held by " + lock_.holder() +
                  (lock_.held_on_this_host() ? ", and expires only while writes are possible" : ""));
  }

  bool may_start() {
    if (!config_.usable() || !rules_.may_start(boot_now()))
      return false;
    const auto missing = missing_predecessor(service_.paths, definition_);
    if (missing.empty())
      return true;
    report_wait("waiting for the service " + missing);
    new_start_ = true;
    return false;
  }

  /// A stopping service writes its status before it reads ours, and we do the same, so at least one sees the other.
  bool announce_start() {
    if (definition_.after.empty())
      return true;
    publish("starting");
    service_.write_status();
    return missing_predecessor(service_.paths, definition_).empty();
  }

  /// Each run has its own acquisition of the lock, so the age of the lock is the uptime of the program.
  void stay_passive() {
    config_.idle();
    end_wait();
    if (definition_.dnsmasq) // it has no leases to store now
      service_.report(&msg::service_status::storage_error, "");
    new_start_ = true;
    if (rules_.failing()) {
      const auto token = lock_.current_token();
      if (std::exchange(token_elsewhere_, token) != token || token == 0)
        token_seen_at_ = boot_now();
      rules_.runs_elsewhere(boot_now() - token_seen_at_);
    }
    std::this_thread::sleep_for(supervisor_tick);
  }

  void run_program(fence_options command) {
    const bool locked = definition_.active_only;
    std::optional<lease_sync> leases;
    std::optional<service_check> check; // outlives the lock, which must not wait for a slow check
    fence_exit ended{.reaped = true};
    // Also after an exception: the same acquisition must never start a second program.
    const std::shared_ptr<void> release(nullptr, [&](void*) {
      if (locked)
        lock_.release(ended.reaped);
    });
    if (definition_.dnsmasq)
      leases.emplace(service_);
    if (!announce_start())
      return;
    ended.reaped = false;
    if (locked)
      command = lock_.fenced(std::move(command));
    fenced_process process(command);
    const auto renewal = locked ? lock_.keep_renewing(process) : std::jthread();
    if (std::exchange(blocked_, false))
      clear_error();
    end_wait();
    if (std::exchange(new_start_, false))
      rules_.begin_start(boot_now());
    config_.started();
    const auto why = supervise(process, check.emplace(service_, process.id()));
    stopped_for_config_ = why == run_end::new_config;
    ended = stop(process, why);
    if (leases && !ended.expired)
      leases->finish();
  }

  /// Returns when the program has exited or must stop.
  run_end supervise(fenced_process& process, const service_check& check) {
    run_state run;
    std::optional<boot_time> healthy_since;
    while (!terminating()) {
      if (const auto ended = process.wait(supervisor_tick)) {
        // A stopped fence dies by its timer without a report. That is no fault of the program.
        if (ended->expired || (!ended->reaped && definition_.active_only)) {
          report_error("stopped because its lock could not be renewed");
          new_start_ = true;
          return run_end::failed;
        }
        return count_failure(fmt::format("{} exited with status {}{}", definition_.run[0], ended->status,
                                         ended->status == 0 ? ": it must stay in the foreground" : ""));
      }
      if (definition_.active_only && role_.should_stop())
        return run_end::role_lost;
      const auto results = check.results();
      if (results.failures >= 3) {
        if (run.ran || !config_.history().can_fall_back())
          rules_.fail(boot_now());
        return count_failure("its check failed three times: " + results.error);
      }
      if (results.passed_at >= run.settled && results.failures == 0) {
        healthy_since = healthy_since.value_or(boot_now() - settling_time);
        rules_.healthy(boot_now() - *healthy_since);
        note_health(run, boot_now() - std::max(*healthy_since, run.settled - settling_time));
      }
      publish(results.passed_at.count() == 0 ? "starting" : "running");
      if (!run.ran || !config_.change_pending())
        continue;
      if (config_.needs_restart() || discards_reload(process))
        return run_end::new_config;
      if (config_.activate(true)) {
        service_.log("reloading");
        process.signal(definition_.reload_signal);
        rules_.begin_start(boot_now());
        config_.started();
        run = {.reloaded = true};
      }
    }
    return run_end::terminated;
  }

  void note_health(run_state& run, boot_time healthy_for) {
    if (!std::exchange(run.ran, true))
      config_.ran();
    // Without a check, only its survival shows that the start is over.
    const bool checked = definition_.check_socket || !definition_.check_command.empty();
    const auto needed =
        std::max<boot_time>(restart_rules::stable_time, checked ? boot_time(0) : definition_.start_timeout);
    if (healthy_for >= needed && !std::exchange(run.stable, true))
      config_.stable(run.reloaded);
  }

  bool discards_reload(const fenced_process& process) {
    const bool ignored = process.ignores(definition_.reload_signal);
    if (ignored)
      service_.log("restarting, because the program ignores its reload signal");
    return ignored;
  }

  run_end count_failure(const std::string& reason) {
    report_error(last_failure_ = reason);
    service_.status.update([](auto& status) { ++status.restarts; });
    rules_.exited(boot_now());
    config_.failed(reason);
    return run_end::failed;
  }

  fence_exit stop(fenced_process& process, run_end why) {
    publish("stopping");
    if (why == run_end::role_lost || why == run_end::terminated) {
      service_.write_status();
      stop_order order(service_.paths, service_.name, why == run_end::role_lost && !terminating());
      for (std::string later, told; !(later = order.waits_for()).empty() && !process.wait(supervisor_tick);) {
        if (std::exchange(told, later) != later)
          service_.log("waiting for " + later + " to stop first");
      }
    }
    process.stop();
    const auto began = boot_now();
    for (bool killed = false;;) {
      if (const auto ended = process.wait(supervisor_tick))
        return *ended;
      // Each process has the whole time from its own signal, and its parents must outlive it.
      if (!killed && boot_now() < std::max(began, process.last_stop_signal()) + definition_.stop_timeout)
        continue;
      if (!std::exchange(killed, true))
        report_error(
            "it was killed, because it did not stop within stop_timeout: see stop_signal and stop_mode");
      process.signal(SIGKILL);
    }
  }

  service_context& service_;
  const service_definition& definition_;
  config_delivery config_;
  role_watch role_;
  cluster_lock lock_;
  restart_rules rules_;
  bool terminating_ = false;
  bool new_start_ = true; ///< the next run begins a start_timeout
  bool stopped_for_config_ = false;
  std::string last_failure_;
  bool waiting_ = false;
  bool blocked_ = false; ///< the last step failed before the program started
  boot_time created_at_ = boot_now();
  boot_time unblocked_at_ = boot_now();
  std::uint64_t token_elsewhere_ = 0;
  boot_time token_seen_at_{0};
};

} // namespace

void supervise_program(service_context& service) {
  service_supervisor(service).run();
}

} // namespace holdfast::cli
