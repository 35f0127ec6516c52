#include "tools/chaos/diagnosis/trusting_admins.hpp"

#include "tools/chaos/checks/instant.hpp"
#include "tools/chaos/cluster/cli_call.hpp"
#include "tools/chaos/cluster/json_edit.hpp"
#include "tools/chaos/diagnosis/service_probe.hpp"

#include <boost/asio/co_spawn.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <csignal>

namespace holdfast::chaos {

using namespace std::chrono_literals;

namespace {

/// Some limits follow the members that respond, so the first writes after a stop prove too little.
constexpr milliseconds absence_noticed = 3s;

/// Whether a fault had begun shortly before `at` that only further packets or writes reveal. No report can allow for it yet.
bool had_unseen_fault(const run_record& record, std::int64_t at) {
  return std::ranges::any_of(record.faults, [at](const lasting_fault& one) {
    const bool shows_late = one.kind == fault_kind::lossy || one.kind == fault_kind::full_disk ||
                            one.kind == fault_kind::slow_disk;
    return shows_late && one.until == lasting_fault::open && one.from > at - 8s / 1ns;
  });
}

} // namespace

trusting_admins::trusting_admins(cluster& over, const trusting_admin_spec& spec, run_record& record,
                                 fault_monitor& faults, const report_sampler& reports, reporter report)
    : cluster_(over), spec_(spec), record_(record), faults_(faults), reports_(reports),
      report_(std::move(report)), dice_(over.config().seed ^ 0x7472757374ULL), commands_(over, dice_) {}

void trusting_admins::start(const asio::any_io_executor& executor) {
  executor_ = executor;
  if (!spec_.wipes.empty())
    spawn(follow_permissions());
  if (spec_.remedy_pause)
    spawn(follow_remedies());
}

void trusting_admins::spawn(asio::awaitable<void> work) {
  ++running_;
  asio::co_spawn(executor_, std::move(work), [this](const std::exception_ptr& error) {
    --running_;
    try {
      if (error)
        std::rethrow_exception(error);
    } catch (const std::exception& why) {
      failure_ = std::string("an administrator failed: ") + why.what();
    }
  });
}

asio::awaitable<trusting_admins::turn> trusting_admins::take_turn() {
  while (turn_taken_)
    co_await sleep_for(20ms);
  turn_taken_ = true;
  ++turns_;
  co_return turn(nullptr, [this](void*) { turn_taken_ = false; });
}

asio::awaitable<void> trusting_admins::stop() {
  stopping_ = true;
  co_await take_turn();
}

asio::awaitable<std::string> trusting_admins::finish() {
  give_up_at_ = cluster_.deadline(120s);
  do {
    while (running_ > 0)
      co_await sleep_for(100ms);
    if (spec_.remedy_pause && failure_.empty()) // a removal whose outcome was unknown
      co_await replace_removed_members();
  } while (running_ > 0);
  co_return failure_;
}

asio::awaitable<void> trusting_admins::pause(milliseconds longest) {
  const auto end =
      now_ns() + (1ms + milliseconds(dice_() % static_cast<std::uint64_t>(longest.count() + 1))) / 1ns;
  while (!stopping_ && now_ns() < end)
    co_await sleep_for(std::min<std::chrono::nanoseconds>(200ms, std::chrono::nanoseconds(end - now_ns())));
}

std::vector<member*> trusting_admins::running_members() {
  auto out = cluster_.enrolled();
  std::erase_if(out, [](member* one) { return !one->process.running() || one->paused; });
  return out;
}

/// Enough for several elections, and for the syncs of a compaction on the slowest disk.
milliseconds trusting_admins::service_limit() {
  milliseconds slowest{0};
  for (const auto* one : cluster_.enrolled())
    slowest = std::max(slowest, one->sync_delay);
  return 10s + 10 * cluster_.config().spec.election + 8 * slowest;
}

asio::awaitable<void> trusting_admins::stop_daemon(member& one, int signal) {
  one.leaving = true;
  wake(one);
  one.process.signal(signal);
  for (const auto end = cluster_.deadline(20s); one.process.running() && now_ns() < end;)
    co_await sleep_for(10ms);
  one.process.kill_and_wait();
  faults_.look();
}

/// The members take turns, as under a script that replaces one host after another.
asio::awaitable<void> trusting_admins::follow_permissions() {
  for (auto next = dice_(); !stopping_;) {
    co_await pause(spec_.permission_pause);
    const auto& all = cluster_.members();
    auto& subject = *all[next++ % all.size()];
    if (stopping_ || turn_taken_ || reports_.is_deciding() ||
        std::ranges::count(running_members(), &subject) == 0)
      continue;
    const bool wipes = spec_.wipes[dice_() % spec_.wipes.size()];
    const auto turns = turns_;
    const auto asked = now_ns();
    const bool permitted = co_await is_permitted(subject, wipes);
    faults_.look();
    const auto began_since = [asked](const lasting_fault& one) { return one.from > asked; };
    if (!permitted || stopping_ || turns != turns_ || std::ranges::any_of(record_.faults, began_since))
      continue;
    const auto held = co_await take_turn();
    co_await use_permission(subject, wipes);
  }
}

/// Releases before 0.6.0 have no such question. Their manual asks for ready members and `failOverSafe`.
asio::awaitable<bool> trusting_admins::is_permitted(member& subject, bool wipes) {
  ++record_.diagnosis.questions;
  const auto answer =
      co_await cluster_.ask(subject, "GET", wipes ? "/health/ok-to-destroy" : "/health/ok-to-stop", "", 10s);
  if (answer.seen.status != http_status::not_found)
    co_return answer.ok();
  for (std::size_t at = 0; at < cluster_.members().size(); ++at) {
    if (const auto ready = co_await cluster_.ask(*cluster_.members()[at], "GET", "/health/ready", "", 2s);
        !ready.ok())
      co_return false;
  }
  const auto safe =
      co_await cluster_.ask(subject, "POST", "/api/v3/system/consensus/failOverSafe?waitFor=2s", "", 10s);
  co_return safe.ok() && safe.body.starts_with("true");
}

/// The disk is emptied only after the others have been seen to serve, so that a false permission does not also end the run.
asio::awaitable<void> trusting_admins::use_permission(member& subject, bool wipes) {
  const auto told = now_ns();
  const auto act = fmt::format("member {} may be {}", subject.number, wipes ? "destroyed" : "stopped");
  report_(act + ", and is stopped");
  const auto others = running_members().size() - 1;
  co_await stop_daemon(subject, wipes ? SIGKILL : SIGTERM);
  co_await sleep_for(absence_noticed);
  const auto lost = co_await lost_service(cluster_, record_, service_limit());
  // A disk that fails with its next sync ends a daemon that had seemed well.
  const bool has_new_fault = running_members().size() < others || had_unseen_fault(record_, told);
  if (!lost.empty() && !has_new_fault)
    record_.diagnosis.add(
        report_property::true_permission,
        fmt::format("at {} the answer was that {}, but without it {}", instant(told), act, lost));
  if (wipes && lost.empty()) {
    ++record_.diagnosis.wipes;
    rebuild(subject);
  } else {
    ++record_.diagnosis.stops;
    cluster_.start(subject);
  }
}

asio::awaitable<void> trusting_admins::follow_remedies() {
  std::map<std::vector<std::string>, std::int64_t> repeat_at;
  while (!stopping_) {
    co_await pause(spec_.remedy_pause.value());
    const auto hosts = running_members();
    if (stopping_ || hosts.empty())
      continue;
    auto& host = *hosts[dice_() % hosts.size()];
    const auto source = dice_() % 2 == 0 ? report_source::status : report_source::doctor;
    const auto report = co_await read_command_report(cluster_, host, source);
    if (!report)
      continue;
    const auto advised = advised_commands(*report, cluster_.members().size());
    for (const auto& command : advised) {
      if (repeat_at[command.words] > now_ns())
        continue;
      co_await reports_.await_decision();
      const auto held = co_await take_turn();
      if (stopping_ || std::ranges::count(running_members(), &host) == 0)
        break;
      co_await run_remedy(host, command);
      repeat_at[command.words] = now_ns() + 20s / 1ns;
    }
  }
}

asio::awaitable<void> trusting_admins::run_remedy(member& at, remedy_command command) {
  const auto text = fmt::format("'holdfast {}'", fmt::join(command.words, " "));
  const auto lost_before = co_await lost_service(cluster_, record_, 2s);
  auto& host = command.stopped_member != 0 ? *cluster_.members().at(command.stopped_member - 1) : at;
  cli_call call{std::move(command.words), &host, false, 15s};
  if (command.stopped_member != 0) {
    co_await stop_daemon(host, SIGTERM);
    call.words.emplace_back("--yes");
  }
  const auto began = now_ns();
  const auto ran = co_await run_cli(cluster_, std::move(call));
  ++record_.diagnosis.remedies;
  report_(fmt::format("the remedy {} at member {}: {}", text, host.number,
                      ran.status == 0 ? "done" : ran.failure()));
  if (command.stopped_member != 0) {
    record_.diagnosis.membership_remedies += ran.status == 0 ? 1 : 0;
    cluster_.start(host);
  }
  if (lost_before.empty()) {
    const auto before = running_members().size();
    const auto lost = co_await lost_service(cluster_, record_, service_limit());
    bool is_harmful =
        !lost.empty() && running_members().size() == before && !had_unseen_fault(record_, began);
    // A refusal that changed nothing is not the cause: the clients may have filled a small disk meanwhile.
    if (is_harmful && ran.status == 1 && command.stopped_member == 0) {
      const auto peers = co_await commands_.read_peers();
      is_harmful = !peers || !std::ranges::all_of(cluster_.enrolled(), [&peers](const member* one) {
        return is_listed(*peers, one->id);
      });
    }
    if (is_harmful)
      record_.diagnosis.add(
          report_property::safe_advice,
          fmt::format("at {} member {} advised {}, and after it {}", instant(began), at.number, text, lost));
  }
  co_await replace_removed_members();
}

/// A member is removed because it is lost for good, so its data must not come back.
asio::awaitable<void> trusting_admins::replace_removed_members() {
  const auto before = cluster_.enrolled();
  const auto peers = co_await commands_.read_peers();
  for (auto* one : peers ? before : std::vector<member*>()) {
    if (!one->enrolled || is_listed(*peers, one->id))
      continue;
    ++record_.diagnosis.membership_remedies;
    report_(fmt::format("member {} has been removed", one->number));
    rebuild(*one);
  }
}

void trusting_admins::rebuild(member& one) {
  report_(fmt::format("member {} is wiped", one.number));
  one.enrolled = false; // until it has joined, it is a cluster of its own
  one.process.kill_and_wait();
  cluster_.empty_disk(one);
  one.disk->grow_to(cluster_.config().spec.disk_mib);
  cluster_.start(one);
  spawn(rejoin(one));
}

asio::awaitable<void> trusting_admins::rejoin(member& one) {
  for (std::string failure = "it waits for its peers";;
       co_await sleep_for(cluster_.forms_itself() ? 200ms : 1s)) {
    if (!one.process.running())
      cluster_.start(one);
    co_await cluster_.wait_serving(one, cluster_.forms_itself() ? 0s : 5s);
    bool joined = co_await commands_.has_joined(one);
    if (!joined && !cluster_.forms_itself()) {
      const auto outcome = co_await commands_.run(admin_command::replace, one);
      joined = outcome.succeeded();
      failure = outcome.response.text();
    }
    if (joined)
      break;
    if (give_up_at_ && now_ns() > *give_up_at_) {
      one.retired = true; // it would pass for a member that has lost everything
      one.process.kill_and_wait();
      failure_ = fmt::format("member {} could not join again although all faults had ended: {}", one.number,
                             failure);
      co_return;
    }
  }
  one.enrolled = true;
  report_(fmt::format("member {} has joined again", one.number));
}

} // namespace holdfast::chaos
