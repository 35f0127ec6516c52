#include "actors/checkup/checkup_actor.hpp"

#include "actors/checkup/check_program.hpp"
#include "actors/checkup/link_carrier.hpp"
#include "actors/runtime/counting_actor.hpp"
#include "actors/runtime/inspection/actor_state.hpp"
#include "nodefiles/service_files.hpp"
#include "util/log_line.hpp"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <optional>
#include <utility>

namespace holdfast::checkup {

namespace {

using checkup_self = caf::typed_actor<caf::reacts_to<caf::tick_atom>>;

class checkup_impl final : public runtime::counting_actor<checkup_self::base> {
public:
  checkup_impl(caf::actor_config& cfg, runtime::card_ptr card, checkup_config config)
      : counting_actor(cfg, std::move(card)), config_(std::move(config)) {}

  behavior_type make_behavior() override {
    send(this, caf::tick_atom::value);
    return {[this](caf::tick_atom) { tick(); }};
  }

protected:
  void describe_state(runtime::actor_state& out) const override {
    out.add("log disk", "{} of {} MiB free, sync p99 {} us", vitals_.disk_free >> 20U, vitals_.disk_size >> 20U,
            vitals_.sync_p99_us);
    out.add("interface", "{}{}", interface_, vitals_.dead_link.empty() ? "" : ", no carrier");
    for (const auto& service : vitals_.services)
      out.add("service " + service.name, "{}, {} restarts", service.state, service.restarts);
    if (!config_.program.empty())
      out.add("health check", "{}, {} failures in a row", config_.program, vitals_.check_failures);
    if (run_) // its end is noticed only at the next tick
      out.waits_for({"the health check", nullptr, {}, config_.program},
                    std::chrono::steady_clock::now() - (next_check_ - check_every) - look_every);
  }

  void abandon() override {
    run_.reset();
    config_.consensus = nullptr;
  }

private:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr auto measure_every = std::chrono::seconds(1);
  static constexpr auto look_every =
      std::chrono::milliseconds(100); ///< at a carrier and at a program that runs
  static constexpr std::size_t seconds_of_syncs = 10;
  static constexpr unsigned looks_without_carrier = 3;
  static constexpr auto find_interface_every = std::chrono::seconds(10);
  static constexpr auto check_every = std::chrono::seconds(2);
  static constexpr auto check_limit = std::chrono::seconds(5);

  void tick() {
    const auto now = std::chrono::steady_clock::now();
    const auto before = vitals_;
    const bool due = now >= next_measuring_;
    if (due) {
      next_measuring_ = now + measure_every;
      measure_syncs();
      measure_host(now);
      if (config_.check_backups)
        config_.check_backups();
    }
    look_at_carrier(now);
    look_at_program(now);
    if (due || !vitals_.services.empty())
      vitals_.services = services_.read(now);
    if (config_.on_services)
      config_.on_services(vitals_.services);
    if (due || vitals_ != before)
      send(config_.consensus, msg::vitals_atom::value, vitals_);
    if (interface_.empty() && config_.program.empty())
      delayed_send(this, measure_every, caf::tick_atom::value);
    else
      delayed_send(this, look_every, caf::tick_atom::value);
  }

  void measure_syncs() {
    using runtime::time_histogram;
    syncs_.push_back(config_.syncs->take());
    if (syncs_.size() > seconds_of_syncs + 1)
      syncs_.pop_front();
    const auto longest_of = [this](std::uint64_t percent) {
      return static_cast<std::uint32_t>(
          time_histogram::percentile(syncs_.front(), syncs_.back(), static_cast<unsigned>(percent)));
    };
    const auto count = time_histogram::count_between(syncs_.front(), syncs_.back());
    vitals_.sync_p99_us = longest_of(99);
    vitals_.sync_slow_us = count < 3 ? 0 : longest_of((count - 2) * 100 / count);
  }

  void measure_host(time_point now) {
    std::error_code failed;
    const auto space = std::filesystem::space(config_.log_directory, failed);
    vitals_.disk_free = failed ? 0 : space.available;
    vitals_.disk_size = failed ? 0 : space.capacity;
    std::erase_if(config_.crashes_count_until, [now](time_point until) { return until <= now; });
    vitals_.crashes = static_cast<std::uint32_t>(config_.crashes_count_until.size());
  }

  void look_at_carrier(time_point now) {
    if (config_.current_api_ip)
      config_.api_ip = config_.current_api_ip();
    // An interface that is down may have lost its addresses, and is still the one that is meant.
    if (!config_.api_ip.empty() && now >= next_finding_) {
      next_finding_ = now + find_interface_every;
      if (auto found = interface_with(config_.api_ip); !found.empty())
        interface_ = std::move(found);
    }
    missed_ =
        interface_.empty() || has_carrier(interface_) ? 0 : std::min(missed_ + 1, looks_without_carrier);
    vitals_.dead_link = missed_ == looks_without_carrier ? interface_ : std::string();
  }

  void look_at_program(time_point now) {
    if (!run_ && !config_.program.empty() && now >= next_check_) {
      next_check_ = now + check_every;
      run_.emplace(config_.program, now + check_limit);
    }
    const auto outcome = run_ ? run_->outcome(now) : std::nullopt;
    if (!outcome)
      return;
    vitals_.check_failures = outcome->empty() ? 0 : vitals_.check_failures + 1;
    if (std::exchange(vitals_.check_outcome, *outcome) != *outcome)
      msg::log_line("health_check")
          .with("program", config_.program)
          .with("outcome", outcome->empty() ? "ended with 0" : *outcome)
          .warn();
    if (vitals_.check_failures == 0 || vitals_.check_failures >= msg::failures_until_unhealthy)
      msg::log_line("health_check_failing").track(outcome->empty() ? "" : config_.program + " " + *outcome);
    send(config_.consensus, msg::vitals_atom::value, vitals_); // a program that hangs may be slow to die
    run_.reset();
  }

  checkup_config config_;
  cluster::service_monitor services_{{config_.services_root}};
  msg::host_vitals vitals_;
  time_point next_measuring_;
  std::deque<runtime::time_histogram::snapshot> syncs_;
  std::string interface_;
  time_point next_finding_;
  unsigned missed_ = 0; ///< looks in a row that found no carrier
  std::optional<check_program> run_;
  time_point next_check_;
};

} // namespace

caf::actor start_checkup(caf::actor_system& system, runtime::card_ptr card, checkup_config config) {
  return caf::actor_cast<caf::actor>(
      system.spawn<checkup_impl, caf::detached>(std::move(card), std::move(config)));
}

} // namespace holdfast::checkup
