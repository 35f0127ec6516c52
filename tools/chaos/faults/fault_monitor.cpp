#include "tools/chaos/faults/fault_monitor.hpp"

#include "tools/chaos/scenario/scenario_words.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>

#include <fstream>

namespace holdfast::chaos {

using namespace std::chrono_literals;

namespace {

struct hidden_fault_rule {
  action_kind what;
  std::optional<action_kind> ended_by; ///< nothing: the member recovers by itself
};

constexpr hidden_fault_rule hidden_fault_rules[] = {
    {action_kind::starve, action_kind::feed},
    {action_kind::fail_disk, action_kind::mend_disk},
    {action_kind::fill_files, action_kind::empty},
    {action_kind::fail_check, action_kind::mend_check},
    {action_kind::mtu, action_kind::heal},
    {action_kind::hold_queue, action_kind::heal},
    {action_kind::block_api, action_kind::heal},
    {action_kind::unplug_api, action_kind::heal},
    {action_kind::pause_guard, action_kind::resume},
    {action_kind::pause_keeper, action_kind::resume},
    {action_kind::kill_guard, std::nullopt},
    {action_kind::kill_keeper, std::nullopt},
    {action_kind::stall, std::nullopt},
    {action_kind::actor, std::nullopt},
    {action_kind::rot, std::nullopt},
    {action_kind::lose_files, std::nullopt},
    {action_kind::wipe, std::nullopt},
    {action_kind::forget, std::nullopt},
    {action_kind::start_empty, std::nullopt},
};
/// A suspended actor resumes after a minute, which is the longest of those recoveries.
constexpr milliseconds longest_recovery = 60s;

} // namespace

void fault_monitor::start(const asio::any_io_executor& executor) {
  for (auto* one : cluster_.forms_itself() ? cluster_.enrolled()
                                           : std::vector<member*>()) // as they were while they formed
    record_.faults.push_back(
        {.kind = fault_kind::paused, .member = one->number, .from = now_ns(), .until = now_ns()});
  asio::co_spawn(executor, run(), asio::detached);
}

asio::awaitable<void> fault_monitor::run() {
  for (;;) {
    look();
    for (auto& one : cluster_.members())
      read_findings(*one);
    co_await sleep_for(100ms);
  }
}

void fault_monitor::note(const timeline_event& event) {
  const auto& done = event.act.value();
  for (const auto& rule : hidden_fault_rules) {
    if (rule.ended_by == done.what)
      std::erase_if(hidden_, [&](const hidden_fault& one) {
        return one.what == rule.what &&
               (done.what == action_kind::heal || std::ranges::count(event.affected, one.member) > 0);
      });
    const auto lasts = done.what == action_kind::stall ? done.time : longest_recovery;
    for (const auto number : rule.what == done.what ? event.affected : std::vector<unsigned>())
      hidden_.push_back({number, done.what, rule.ended_by ? lasting_fault::open : now_ns() + lasts / 1ns});
  }
  look();
}

void fault_monitor::note_healed(const std::vector<member*>& members) {
  std::erase_if(hidden_, [&members](const hidden_fault& one) {
    return one.until == lasting_fault::open && std::ranges::count(members, one.member, &member::number) > 0;
  });
  look();
}

void fault_monitor::add_faults_of(member& one, std::vector<lasting_fault>& out) {
  const auto add_if = [&](bool present, fault_kind kind, std::int64_t amount = 0, const char* name = "") {
    if (present)
      out.push_back({kind, one.number, 0, amount, name});
  };
  const bool runs = one.process.running();
  add_if(!runs, fault_kind::down);
  add_if(runs && one.paused, fault_kind::paused);
  add_if(runs && !one.answered, fault_kind::other, 0, "starting");
  add_if(runs && one.leaving, fault_kind::other, 0, "stopping");
  add_if(!one.enrolled, fault_kind::other, 0, "joining");
  add_if(runs && one.sync_delay > 0ms, fault_kind::slow_disk, one.sync_delay.count());
  add_if(one.disk->mib() < cluster_.config().spec.disk_mib, fault_kind::small_disk, one.disk->mib());
  add_if(one.clock_offset != 0ms, fault_kind::wrong_clock, one.clock_offset.count());
  const auto filled_files = [&one](const hidden_fault& fault) {
    return fault.member == one.number && fault.what == action_kind::fill_files;
  };
  std::error_code unknown;
  add_if(std::ranges::none_of(hidden_, filled_files) &&
             std::filesystem::exists(one.root / "ballast", unknown),
         fault_kind::full_disk);
  if (const auto* links = cluster_.links()) {
    add_if(links->disconnected(one.number), fault_kind::disconnected);
    add_if(links->loss_percent(one.number) > 0, fault_kind::lossy, links->loss_percent(one.number));
    add_if(links->slowed(one.number), fault_kind::slow_link);
  }
}

void fault_monitor::look() {
  const auto now = now_ns();
  std::erase_if(hidden_, [now](const hidden_fault& one) { return one.until < now; });
  std::vector<lasting_fault> present;
  for (auto& one : cluster_.members()) {
    if (!one->retired)
      add_faults_of(*one, present);
  }
  for (const auto& one : hidden_)
    present.push_back({fault_kind::other, one.member, 0, 0, std::string(word_of(one.what).word)});
  if (const auto* links = cluster_.links()) {
    for (const auto& [from, to] : links->blocked())
      present.push_back({fault_kind::blocked, from, to});
  }
  if (update_faults(record_.faults, std::move(present), now))
    changed_at_ = now;
}

/// A line gets the time at which it is read, because the member's own clock may be wrong.
void fault_monitor::read_findings(member& one) {
  auto& position = logs_[one.number];
  if (std::exchange(position.starts, one.starts) != one.starts || !one.process.running())
    end_findings(record_.findings, one.number, now_ns());
  std::error_code unknown;
  if (std::filesystem::file_size(one.log, unknown) == static_cast<std::uintmax_t>(position.read))
    return;
  std::ifstream log(one.log, std::ios::binary);
  log.seekg(position.read);
  for (std::string line; std::getline(log, line) && !log.eof(); position.read = log.tellg())
    note_finding(record_.findings, one.number, line, now_ns());
}

} // namespace holdfast::chaos
