#include "tools/chaos/workload/administrators.hpp"

#include "tools/chaos/cluster/json_edit.hpp"
#include "tools/chaos/scenario/scenario_words.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <sys/wait.h>

#include <algorithm>
#include <limits>

namespace holdfast::chaos {

using namespace std::chrono_literals;

namespace {

constexpr auto still_running = std::numeric_limits<std::int64_t>::max() / 2;
/// After the faults. The daemon gives up a join after 60 s without progress.
constexpr milliseconds settles_within = 120s;

bool is_removal(admin_command command) {
  return command == admin_command::leave || command == admin_command::remove;
}

} // namespace

administrators::administrators(cluster& over, const scenario& what, run_record& record, std::uint64_t seed,
                               reporter report)
    : cluster_(over), what_(what), record_(record), dice_(seed ^ 0x61646d696eULL), commands_(over, dice_),
      report_(std::move(report)) {}

void administrators::start(const asio::any_io_executor& executor) {
  const auto ended = [this](const std::exception_ptr& error) {
    --running_;
    if (error)
      failure_ = "an administrator's client failed";
  };
  for (; running_ < what_.admin.clients; ++running_)
    asio::co_spawn(executor, run_client(), ended);
  if (what_.admin.clients > 0)
    asio::co_spawn(executor, restart_daemons(), asio::detached);
}

/// Runs until the event loop stops. A daemon that the scenario has stopped is left to it.
asio::awaitable<void> administrators::restart_daemons() {
  for (;;) {
    co_await sleep_for(500ms);
    for (auto& one : cluster_.members()) {
      const auto status = one->process.running() ? 0 : one->process.status().value_or(0);
      const bool by_itself = WIFEXITED(status) ? status != 0 : WTERMSIG(status) != SIGKILL && !one->leaving;
      if (!one->retired && by_itself) {
        report_("member " + std::to_string(one->number) + " has exited and is started again");
        cluster_.start(*one);
      }
    }
  }
}

asio::awaitable<void> administrators::run_client() {
  const auto& spec = what_.admin;
  while (!stopping_) {
    co_await sleep_for(milliseconds(dice_() % static_cast<std::uint64_t>(spec.longest_pause.count() + 1)) +
                       1ms);
    const auto command = spec.commands[dice_() % spec.commands.size()];
    auto* subject = co_await choose_subject(command);
    if (subject == nullptr || stopping_)
      continue;
    if (command == admin_command::replace)
      co_await replace(*subject);
    else
      co_await perform(command, *subject);
  }
}

bool administrators::may_be_leaving(const member& one) const {
  return std::ranges::any_of(record_.administration, [&one](const admin_operation& other) {
    return other.member == one.number && is_removal(other.command) &&
           other.finished + (other.succeeded ? 0 : failed_command_lingers / 4) > now_ns();
  });
}

asio::awaitable<member*> administrators::choose_subject(admin_command command) {
  auto subjects = cluster_.enrolled();
  const bool shrinks = is_removal(command) || command == admin_command::replace;
  // One join in four is for a node that may be a member already.
  if (shrinks || (command == admin_command::join && dice_() % 4 != 0)) {
    const auto began = now_ns();
    const auto peers = co_await commands_.read_peers();
    if (!peers)
      co_return nullptr;
    std::erase_if(subjects, [&](const member* one) { return is_listed(*peers, one->id) != shrinks; });
    bool all_vote = false;
    if (command == admin_command::replace)
      all_vote = co_await commands_.all_vote(*peers);
    for (auto* one : subjects) { // during a join, the former voters still need their own majority
      if (all_vote && !one->observer)
        all_vote = co_await commands_.has_joined(*one);
    }
    const auto staying =
        std::ranges::count_if(subjects, [this](const member* one) { return !may_be_leaving(*one); });
    const bool changed = std::ranges::any_of(record_.administration, [began](const admin_operation& other) {
      return (is_removal(other.command) || other.command == admin_command::replace) &&
             other.finished >= began;
    });
    const bool is_safe =
        command == admin_command::replace ? all_vote && !changed && staying >= 3 : subjects.size() >= 3;
    if (shrinks && (replacing_ || !is_safe))
      co_return nullptr;
  }
  co_return subjects.empty() ? nullptr : subjects[dice_() % subjects.size()];
}

asio::awaitable<bool> administrators::perform(admin_command command, member& subject) {
  const auto index = record_.administration.size();
  record_.administration.push_back({command, subject.number, now_ns(), still_running, false, {}, {}});
  const auto name = std::string(word_of(command)) + " [" + std::to_string(subject.number) + "]";
  report_(name + " begins");
  const auto result = co_await commands_.run(command, subject);
  auto& done = record_.administration[index];
  done.finished = now_ns();
  done.succeeded = result.succeeded();
  done.response = result.response.text();
  done.contradiction = result.contradiction;
  if (result.unfenced)
    record_.unfenced.push_back({done.called});
  report_(name + ": " + (done.succeeded ? "done" : done.response) +
          (done.contradiction.empty() ? "" : ", but " + done.contradiction));
  co_return done.succeeded;
}

/// The cluster cannot finish this by itself, so the command is repeated as an operator would.
asio::awaitable<void> administrators::replace(member& subject) {
  replacing_ = true;
  subject.enrolled = false; // until it has joined, it is a cluster of its own
  subject.process.kill_and_wait();
  cluster_.empty_disk(subject);
  std::int64_t give_up = still_running;
  while (!subject.enrolled && now_ns() < give_up) {
    if (!subject.process.running()) { // also after a fault that had chosen it before
      cluster_.start(subject);
      co_await cluster_.wait_serving(subject, 5s);
    }
    subject.enrolled = co_await perform(admin_command::replace, subject);
    if (!subject.enrolled)
      subject.enrolled = co_await commands_.has_joined(subject);
    if (stopping_)
      give_up = std::min(give_up, cluster_.deadline(settles_within));
    if (!subject.enrolled)
      co_await sleep_for(1s);
  }
  if (!subject.enrolled)
    failure_ =
        "member " + std::to_string(subject.number) + " could not be replaced although all faults had ended";
  replacing_ = false;
}

/// `members` gets what must not change any more.
asio::awaitable<std::string> administrators::describe_unsettled(std::string& members) {
  if (what_.cluster.standby) {
    const auto* active = co_await cluster_.find_active(0ms);
    if (active == nullptr) { // a pair has no elections, so a yield needs a promotion
      const auto all = cluster_.enrolled();
      co_await perform(admin_command::promote, *all[dice_() % all.size()]);
    }
    const bool in_sync = co_await cluster_.all_in_sync();
    co_return active != nullptr&& in_sync ? "" : "the pair has no active node with a standby in sync";
  }
  const auto peers = co_await commands_.read_peers();
  if (!peers)
    co_return "no member is active";
  members.clear();
  for (const auto& id : column(*peers, "ConsensusID")) {
    const auto& all = cluster_.members();
    const auto found = std::ranges::find_if(all, [&id](const auto& one) { return one->id == id; });
    if (found == all.end())
      co_return id + " is listed, but no longer exists: " + *peers;
    if (is_listed_at(*peers, id, (*found)->other_address)) // an open connection to the old one still works
      std::swap((*found)->address, (*found)->other_address);
    const auto ready = co_await cluster_.ask(**found, "GET", "/health/ready");
    if (!ready.ok())
      co_return "member " + std::to_string((*found)->number) + " is not ready: " + ready.text();
    members += (*found)->address + " ";
  }
  const bool all_vote = co_await commands_.all_vote(*peers);
  co_return all_vote ? "" : "not every listed member votes: " + *peers;
}

asio::awaitable<std::string> administrators::finish() {
  if (what_.admin.clients == 0)
    co_return "";
  while (running_ > 0)
    co_await sleep_for(100ms);
  constexpr int calm_looks = 5;
  const auto end = cluster_.deadline(settles_within);
  std::string members;
  for (int calm = 0; calm < calm_looks && failure_.empty(); co_await sleep_for(1s)) {
    const auto before = members;
    const auto unsettled = co_await describe_unsettled(members);
    calm = unsettled.empty() && members == before ? calm + 1 : 0;
    if (!unsettled.empty() && now_ns() > end)
      co_return "the cluster has not converged: " + unsettled;
  }
  co_return failure_;
}

} // namespace holdfast::chaos
