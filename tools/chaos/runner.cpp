#include "tools/chaos/runner.hpp"

#include "tools/chaos/checks/final_state.hpp"
#include "tools/chaos/checks/held_files.hpp"
#include "tools/chaos/checks/instant.hpp"
#include "tools/chaos/checks/logged_terms.hpp"
#include "tools/chaos/cluster/conditions.hpp"
#include "tools/chaos/diagnosis/trusting_admins.hpp"
#include "tools/chaos/faults/fault_monitor.hpp"
#include "tools/chaos/faults/nemesis.hpp"
#include "tools/chaos/rehearsal/backup_copy.hpp"
#include "tools/chaos/rehearsal/upgrades.hpp"
#include "tools/chaos/rehearsal/user_programs.hpp"
#include "tools/chaos/report/inspections.hpp"
#include "tools/chaos/scenario/scenario_words.hpp"
#include "tools/chaos/workload/administrators.hpp"
#include "tools/chaos/workload/etcd_clients.hpp"
#include "tools/chaos/workload/file_clients.hpp"
#include "tools/chaos/workload/liveness.hpp"
#include "tools/chaos/workload/lock_clients.hpp"
#include "tools/chaos/workload/samplers.hpp"
#include "tools/chaos/workload/status_sampler.hpp"
#include "tools/chaos/workload/workload.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/signal_set.hpp>

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <filesystem>

namespace holdfast::chaos {

namespace {

using namespace std::chrono_literals;

bool moves_clocks(const scenario& what) {
  return acts(what.steps, [](action_kind one) { return one == action_kind::clock; });
}

cluster_config config_of(const scenario& what, const run_options& options) {
  cluster_config out;
  out.spec = what.cluster;
  out.daemon = what.cluster.unsafe.empty() ? options.daemon : options.unsafe_daemon;
  out.disk_program = options.disk_program;
  out.folder = options.folder;
  if (moves_clocks(what) && options.simulated == nullptr)
    out.clock_shift = options.clock_shift;
  out.simulated = options.simulated;
  out.renumbers = std::ranges::count(what.admin.commands, admin_command::renumber) > 0;
  out.own_switch = what.cluster.place == place_kind::namespaces && acts(what.steps, needs_switch);
  out.link_faults = acts(what.steps, is_network_fault);
  out.fronts = acts(what.steps, [](action_kind one) { return one == action_kind::unplug_api; });
  out.health_checks = acts(what.steps, [](action_kind one) { return one == action_kind::fail_check; });
  out.seed = options.seed;
  out.cli = options.cli;
  out.previous_daemon = options.previous_daemon;
  return out;
}

bool expects(const scenario& what, expectation_kind kind) {
  return std::any_of(what.expectations.begin(), what.expectations.end(),
                     [kind](const auto& one) { return one.kind == kind; });
}

class runner {
public:
  runner(asio::io_context& io, const scenario& what, const run_options& options, run_outcome& out)
      : io_(io), what_(what), options_(options), out_(out),
        cluster_(io.get_executor(), config_of(what, options)), nemesis_(cluster_, options.seed),
        monitor_(cluster_, out.record),
        workload_(cluster_, what, out.record, options.seed),
        file_clients_(cluster_, what, out.record, options.seed),
        etcd_clients_(io.get_executor(), cluster_, what, out.record, options.seed, [this](const tick& one) { workload_.note(one); }),
        samplers_(cluster_, out.record, [this](unsigned active) { workload_.hint(active); }),
        status_(cluster_, out.record.status, meant_to_break() ? "" : options.cli, options.folder),
        admins_(cluster_, what, out.record, options.seed, [this](const std::string& text) { say(text); }),
        reports_(cluster_, monitor_, out.record),
        trusting_(cluster_, what.trusting, out.record, monitor_, reports_, [this](const std::string& text) { say(text); }),
        locks_(io.get_executor(), cluster_, what, out.record, options.seed), programs_(cluster_, what),
        final_(cluster_, what, meant_to_break(), troubles_) {}

  asio::awaitable<void> run() {
    std::exception_ptr thrown;
    try {
      co_await run_and_judge();
    } catch (const std::exception&) {
      thrown = std::current_exception();
    }
    if (thrown || !out_.verdict.passed)
      co_await save_inspections(cluster_, options_.folder, "end");
    if (thrown)
      std::rethrow_exception(thrown);
  }

private:
  asio::awaitable<void> prepare() {
    expect_success(true);
    if (!options_.previous_daemon.empty())
      versions_ = {version_of(options_.previous_daemon), version_of(cluster_.config().daemon)};
    if (::strverscmp(versions_.first.c_str(), versions_.second.c_str()) > 0)
      throw std::runtime_error("--previous has the version " + versions_.first + ", which is newer than the " + versions_.second + " of --daemon");
    if (!options_.backup.empty()) {
      cluster_.begin_step(1h); // a backup may have any size
      out_.restored = co_await restore_backup(cluster_, options_.backup, options_.recovery_key);
    }
    co_await cluster_.form();
    for (const auto end = cluster_.deadline(0s); !options_.backup.empty(); co_await sleep_for(200ms)) {
      if (const bool copied = co_await all_have_files(cluster_); copied)
        break;
      if (now_ns() > end || any_is_down(cluster_))
        throw std::runtime_error("the members do not all get the files of the backup");
    }
    first_active_ = co_await workload_.prepare();
    co_await file_clients_.prepare();
    co_await programs_.prepare();
    out_.record.etcd.has_other_writers = what_.lock_clients > 0 || !options_.backup.empty() || !program_steps(what_.steps).empty();
  }

  asio::awaitable<void> run_and_judge() {
    co_await prepare();
    start_run_clock();
    out_.record.unix_ns_at_zero = std::chrono::system_clock::now().time_since_epoch() / 1ns - now_ns();
    expect_success(true); // its time limit counts on the new clock
    say("the cluster of " + std::to_string(what_.cluster.members) + " is formed");
    monitor_.start(io_.get_executor());
    co_await etcd_clients_.start();
    samplers_.start(io_.get_executor());
    workload_.start(io_.get_executor());
    status_.start(io_.get_executor());
    check_status_after("start");
    file_clients_.start(io_.get_executor());
    locks_.start();
    admins_.start(io_.get_executor());
    trusting_.start(io_.get_executor());
    if (what_.admin.clients == 0) // otherwise the runner does not know who is a member
      reports_.start(io_.get_executor());
    for (const auto& one : make_plan(what_, options_.seed))
      co_await carry_out(one);
    admins_.stop();
    co_await trusting_.stop();
    if (enforces_reports(what_))
      co_await reports_.await_decision();
    co_await reports_.stop();
    expect_success(!meant_to_break());
    const bool checks_progress = reports_times() && !meant_to_break();
    if (checks_progress)
      co_await finish_load();
    out_.record.load_until = now_ns();
    co_await workload_.stop();
    co_await file_clients_.stop();
    co_await locks_.stop();
    say("the load is off, everything is healed");
    status_.end_phase();
    co_await nemesis_.recover();
    monitor_.note_healed(cluster_.enrolled());
    if (auto unsettled = co_await admins_.finish(); !unsettled.empty())
      troubles_.push_back(std::move(unsettled));
    if (auto unsettled = co_await trusting_.finish(); !unsettled.empty())
      troubles_.push_back(std::move(unsettled));
    if (checks_progress && what_.cluster.virtual_ip)
      co_await wait_at_end(condition_kind::address, 0);
    co_await final_.learn_members();
    co_await programs_.stop_clients();
    co_await etcd_clients_.finish(30s);
    co_await settle();
    co_await samplers_.stop();
    troubles_.insert(troubles_.end(), samplers_.failures().begin(), samplers_.failures().end());
    out_.record.true_clocks = !moves_clocks(what_);
    note_errors();
    if (const auto founded = what_.cluster.peers ? cluster_.count_foundings() : 1; founded > 1)
      troubles_.push_back("the peers founded " + std::to_string(founded) + " clusters");
    read_terms(cluster_, first_active_, out_.record);
    for (const auto& failure : {workload_.failure(), file_clients_.failure(), etcd_clients_.failure(), locks_.failure()}) {
      if (!failure.empty())
        troubles_.push_back("a client failed: " + failure);
    }
    give_verdict();
    if (out_.verdict.passed)
      co_return;
    if (const bool moved = co_await final_.await_late_entry(); moved)
      give_verdict();
  }

  [[nodiscard]] bool reports_times() const { return options_.times == time_bounds::reported; }

  /// Long enough for an election.
  [[nodiscard]] milliseconds settling_time() const { return 2 * what_.cluster.election + 500ms; }

  /// While administrators change the membership, the true failure tolerance is not known.
  void check_status_after(const std::string& event) {
    if (what_.admin.clients == 0 && !what_.trusting.any())
      status_.begin_phase(event, settling_time());
  }

  void note_errors() {
    out_.record.internal_errors = cluster_.client().internal_errors();
    for (auto& one : cluster_.members()) {
      note_crash(*one);
      for (const auto& how : one->crashes)
        out_.record.crashes.push_back("member " + std::to_string(one->number) + " ended with " + how + "; see " + one->log.filename().string());
    }
  }

  /// Steps that are allowed to fail keep their short limits, or each would take the whole deadline.
  void expect_success(bool expected) {
    cluster_.begin_step(expected && reports_times() ? hang_deadline : 0ms);
  }

  void give_verdict() {
    auto rehearsed = programs_.checks();
    if (!options_.previous_daemon.empty())
      rehearsed.push_back(judge_upgrade(what_, out_.record, versions_.first, versions_.second));
    out_.verdict = judge(what_, out_.record, final_.members(), troubles_, options_.times, rehearsed);
    out_.verdict.figures.insert(out_.verdict.figures.end(), waits_.begin(), waits_.end());
  }

  /// Keeps the load on until the expected writes have happened, so that they are required but their rate is not.
  asio::awaitable<void> finish_load() {
    const auto end = cluster_.deadline(hang_deadline);
    for (const auto& one : what_.expectations) {
      if (one.kind == expectation_kind::failover_below)
        co_await wait_at_end(condition_kind::writes, one.line);
      if (one.kind != expectation_kind::acknowledged)
        continue;
      while (summarize(out_.record.ticks, true).acknowledged < one.number && now_ns() < end)
        co_await sleep_for(100ms);
    }
  }

  asio::awaitable<void> wait_at_end(condition_kind condition, unsigned line) {
    step last;
    last.condition = condition;
    last.time = hang_deadline;
    last.line = line;
    co_await wait_until(last);
  }

  void say(const std::string& text, bool harms = false) {
    out_.record.events.push_back({now_ns(), text, harms});
    tell(out_.record.events.back());
  }
  void tell(const timeline_event& event) const {
    if (options_.follow)
      std::fprintf(stderr, "%10s  %s\n", instant(event.at).c_str(), event.what.c_str());
  }

  /// True for a must-fail scenario.
  [[nodiscard]] bool meant_to_break() const { return expects(what_, expectation_kind::violation); }

  asio::awaitable<void> carry_out(const step& one) {
    if (one.kind == step_kind::wait) {
      co_await sleep_for(one.time);
    } else if (one.kind == step_kind::at) {
      co_await sleep_for(one.time - std::chrono::nanoseconds{now_ns()});
    } else if (one.kind == step_kind::until) {
      const auto began = now_ns();
      expect_success(true);
      co_await wait_until(one);
      if (reports_times())
        waits_.push_back(
            {"wait for " + std::string(word_of(one.condition)) + ", line " + std::to_string(one.line),
             std::chrono::nanoseconds{now_ns() - began}, one.time});
    } else if (one.kind == step_kind::run || one.kind == step_kind::client) {
      say(co_await programs_.carry_out(one));
    } else if (one.kind == step_kind::liveness) {
      expect_success(true);
      const auto majority = nemesis_.heal_majority();
      monitor_.note_healed(majority);
      liveness_phase phase(cluster_, etcd_clients_, status_, majority);
      say("members " + phase.majority_text() + " are healed, all other faults stay");
      out_.record.liveness = co_await phase.run(one.time);
    } else {
      auto what = one.act;
      what.drawn = what.drawn || meant_to_break(); // such a cluster may have nobody to be harmed
      if (enforces_reports(what_))
        co_await reports_.await_decision();
      const auto turn = co_await trusting_.take_turn();
      expect_success(!what.drawn);
      status_.end_phase();
      const auto event = co_await nemesis_.perform(what);
      monitor_.note(event);
      if (forces_promotion({one}))
        out_.record.unfenced.push_back({event.at});
      check_status_after(event.what);
      out_.record.events.push_back(event);
      tell(event);
      if (event.failure.empty() || what.drawn)
        co_return;
      troubles_.push_back(what_.file + ":" + std::to_string(one.line) + ": expected '" + to_text(one.act) +
                          "' to be done at " + instant(event.at) + ": " + event.failure);
      if (is_upgrade_step(what.what)) // a member that cannot run its daemon would hold up every later wait
        throw std::runtime_error(troubles_.back());
    }
  }

  asio::awaitable<void> wait_until(const step& one) {
    const auto began = now_ns();
    const auto end = cluster_.deadline(one.time);
    const auto before = samplers_.active();
    for (;;) {
      bool holds = false;
      if (one.condition == condition_kind::writes)
        holds = workload_.newest_acknowledged_call() > began;
      else if (one.condition == condition_kind::serving)
        holds = co_await all_serve(cluster_);
      else if (one.condition == condition_kind::snapshot)
        holds = co_await all_have_snapshots(cluster_);
      else if (one.condition == condition_kind::in_sync)
        holds = co_await cluster_.all_in_sync();
      else if (one.condition == condition_kind::files)
        holds = co_await all_have_files(cluster_);
      else if (one.condition == condition_kind::no_parts)
        holds = have_no_parts(cluster_, std::chrono::nanoseconds{now_ns() - began});
      else if (one.condition == condition_kind::address)
        holds = co_await address_answers(cluster_);
      else if (one.condition == condition_kind::settled)
        holds = status_.phase_checked();
      else if (one.condition == condition_kind::down)
        holds = any_is_down(cluster_);
      else if (auto* active = co_await cluster_.find_active(0ms))
        holds = one.condition == condition_kind::active || active->number != before;
      if (holds)
        co_return;
      if (now_ns() > end) {
        troubles_.push_back(what_.file + ":" + std::to_string(one.line) + ": expected " +
                            std::string(word_of(one.condition)) + " within " +
                            std::to_string(cluster_.limit(one.time).count()) + " ms, by " + instant(now_ns()));
        say(troubles_.back());
        if (!meant_to_break()) // the healing will remove the cause
          co_await save_inspections(cluster_, options_.folder, "timeout");
        co_return;
      }
      co_await sleep_for(reports_times() ? 50ms : 10ms); // polling adds to the load of a busy host
    }
  }

  asio::awaitable<void> settle() {
    status_.begin_phase("everything is healed", 0ms);
    co_await wait_at_end(condition_kind::settled, 0);
    co_await status_.stop();
    auto* active = co_await cluster_.find_active(cluster_.limit(1s));
    if (!active)
      co_return;
    co_await workload_.read_all(*active);
    co_await final_.read(out_.record);
  }

  asio::io_context& io_;
  const scenario& what_;
  const run_options& options_;
  run_outcome& out_;
  cluster cluster_;
  nemesis nemesis_;
  fault_monitor monitor_;
  workload workload_;
  file_clients file_clients_;
  etcd_clients etcd_clients_;
  samplers samplers_;
  status_sampler status_;
  administrators admins_;
  report_sampler reports_;
  trusting_admins trusting_;
  lock_clients locks_;
  user_programs programs_;
  std::pair<std::string, std::string> versions_; ///< of the previous daemon, and of the one under test
  std::vector<time_figure> waits_;
  std::vector<std::string> troubles_; ///< of the run itself, and what members did not do in time
  final_state final_;
  unsigned first_active_ = 0;
};

} // namespace

run_outcome run_scenario(const scenario& what, const run_options& options) {
  run_outcome out;
  out.what = what;
  // Where an unanswered request fails the run, the clients' patience is a time bound too.
  if (options.times == time_bounds::reported && expects(what, expectation_kind::no_failed))
    out.what.patience = std::max(what.patience, hang_deadline);
  out.seed = options.seed;
  try {
    if (!options.backup.empty() && options.simulated == nullptr) // a simulation has no route anyway
      isolate_from_site(options.folder);
    asio::io_context io(1);
    asio::signal_set ended(io, SIGINT, SIGTERM);
    ended.async_wait([&](const boost::system::error_code& cancelled, int) {
      if (cancelled)
        return;
      out.error = "interrupted";
      io.stop();
    });
    // Outlives the loop's last handler: coroutines that are cut off hold references into it.
    runner run(io, out.what, options, out);
    asio::co_spawn(io, run.run(), [&](const std::exception_ptr& error) {
      try {
        if (error)
          std::rethrow_exception(error);
      } catch (const missing_ability& why) {
        out.error = out.missing = why.what();
      } catch (const std::exception& why) {
        out.error = why.what();
      }
      io.stop();
    });
    io.run();
  } catch (const missing_ability& why) {
    out.error = out.missing = why.what();
  } catch (const std::exception& why) {
    out.error = why.what();
  }
  return out;
}

} // namespace holdfast::chaos
