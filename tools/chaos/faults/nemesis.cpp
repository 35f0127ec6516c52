#include "tools/chaos/faults/nemesis.hpp"

#include "tools/chaos/faults/disk_faults.hpp"
#include "tools/chaos/faults/guard_faults.hpp"
#include "tools/chaos/faults/health_faults.hpp"
#include "tools/chaos/faults/link_actions.hpp"
#include "tools/chaos/faults/simulated_faults.hpp"
#include "tools/chaos/faults/trust_faults.hpp"
#include "tools/chaos/faults/vip_faults.hpp"
#include "tools/chaos/rehearsal/upgrades.hpp"
#include "tools/chaos/scenario/scenario_words.hpp"
#include "util/http_status.hpp"

#include <algorithm>
#include <csignal>

namespace holdfast::chaos {

namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

std::string names(const std::vector<member*>& all) {
  std::string out;
  for (const auto* one : all)
    out += (out.empty() ? "" : ",") + std::to_string(one->number);
  return out.empty() ? "nobody" : out;
}

bool may_end_an_active(action_kind what) {
  using enum action_kind;
  static constexpr action_kind all[] = {kill,       term,        pause,       restart,  freeze, unplug,
                                        isolate,    power_cut,   reset,       transfer, forget, fail_disk,
                                        kill_guard, pause_guard, kill_keeper, yield,    actor,  fill,
                                        slow_disk,  starve,      unplug_api,  upgrade,  downgrade};
  return std::find(std::begin(all), std::end(all), what) != std::end(all);
}

bool ends_process(action_kind what) {
  using enum action_kind;
  static constexpr action_kind all[] = {kill, term, restart, power_cut, remove, replace, wipe, forget, start_empty, upgrade, downgrade};
  return std::find(std::begin(all), std::end(all), what) != std::end(all);
}

/// False if the action would find nothing to act on.
bool can_affect(const action& what, member& one) {
  using enum action_kind;
  static constexpr action_kind on_a_process[] = {kill, term, restart, starve, slow_disk, fail_disk, stall, power_cut, fail_check};
  if (what.what == pause || what.what == freeze)
    return one.process.running() && !one.paused;
  if (what.what == clock)
    return one.clock_offset != what.time;
  return std::ranges::count(on_a_process, what.what) == 0 || one.process.running();
}

/// The new value of member::weak. Nothing when the action neither begins such a harm nor ends one.
std::optional<bool> weakness_after(const action& what) {
  using enum action_kind;
  static constexpr action_kind harms[] = {starve, slow_disk, fail_disk, fill, pause_keeper, kill_keeper};
  static constexpr action_kind ends[] = {feed, mend_disk, empty, resume};
  if (what.what == actor)
    return what.word != "resume";
  if (std::find(std::begin(harms), std::end(harms), what.what) != std::end(harms))
    return true;
  if (std::find(std::begin(ends), std::end(ends), what.what) != std::end(ends))
    return false;
  return std::nullopt;
}

std::vector<unsigned> numbers(const std::vector<member*>& all) {
  std::vector<unsigned> out;
  for (const auto* one : all)
    out.push_back(one->number);
  return out;
}

void note_times(const action& what, member& one) {
  if (what.what == action_kind::clock) {
    ++one.clock_jumps;
    one.clock_offset = what.time;
  } else if (what.what == action_kind::slow_disk || what.what == action_kind::mend_disk) {
    one.sync_delay = what.time;
  }
}

/// Its settings alone say then that it is a member.
void delete_log(member& one) {
  one.process.kill_and_wait();
  for (const char* folder : {"raft", "wal"})
    fs::remove_all(one.root / folder);
}

asio::awaitable<std::string> wipe_member(cluster& on, member& one) {
  if (on.forms_itself()) {
    one.process.kill_and_wait();
    on.empty_disk(one);
    one.id.clear();
    on.start(one);
    co_return "";
  }
  if (auto why = co_await on.remove(one); !why.empty())
    co_return why;
  on.empty_disk(one);
  one.retired = false;
  on.start(one);
  if (const bool serves = co_await on.wait_serving(one, 60s); !serves)
    co_return "it does not serve after its disk was emptied";
  co_return co_await on.enrol(one);
}

/// How long to look for an active member. A swarm goes on when there is nobody to harm; a step that somebody
/// wrote is meant.
milliseconds patience_of(const action& what, const cluster& on) {
  return on.limit(what.drawn ? 2s : 15s);
}

/// True for targets that may be empty: all, those that are down, a minority of one.
bool may_be_nobody(target_kind who) {
  return who == target_kind::all || who == target_kind::down || who == target_kind::minority;
}

} // namespace

nemesis::nemesis(cluster& on, std::uint64_t seed) : cluster_(on), dice_(seed ^ 0x6e656d65736973ULL) {}

asio::awaitable<std::vector<member*>> nemesis::resolve(target who, milliseconds patience) {
  auto all = cluster_.enrolled();
  const auto one_of = [this](std::vector<member*> from) {
    std::shuffle(from.begin(), from.end(), dice_);
    from.resize(std::min<std::size_t>(from.size(), 1));
    return from;
  };
  switch (who.kind) {
  case target_kind::all:
    co_return all;
  case target_kind::member:
    std::erase_if(all, [&](const auto* one) { return one->number != who.number; });
    co_return all;
  case target_kind::any:
    co_return one_of(all);
  case target_kind::observer:
    std::erase_if(all, [](const auto* one) { return !one->observer; });
    co_return one_of(all);
  case target_kind::down:
    std::erase_if(all, [](auto* one) { return one->process.running(); });
    co_return all;
  case target_kind::minority:
    std::shuffle(all.begin(), all.end(), dice_);
    all.resize(all.empty() ? 0 : (all.size() - 1) / 2);
    co_return all;
  case target_kind::active:
  case target_kind::passive:
    break;
  }
  auto* active = co_await cluster_.find_active(patience);
  if (who.kind == target_kind::active) {
    std::vector<member*> out;
    if (active)
      out.push_back(active);
    co_return out;
  }
  std::erase_if(all, [active](auto* one) { return one == active || !one->process.running(); });
  co_return one_of(all);
}

std::vector<member*> nemesis::removed_ones(target who) {
  std::vector<member*> out;
  for (auto& one : cluster_.members()) {
    if (one->retired && (who.kind != target_kind::member || who.number == one->number))
      out.push_back(one.get());
  }
  return out;
}

/// Stops the process and waits until it stands still: on a busy machine the kernel takes its time.
asio::awaitable<std::string> nemesis::halt(member& one) {
  if (!one.process.running())
    co_return "it is not running";
  one.process.signal(SIGSTOP);
  one.paused = true;
  const auto end = cluster_.deadline(5s);
  while (cluster_.simulated_host(one) == nullptr && !one.process.stopped()) {
    if (now_ns() > end)
      co_return "it does not stop";
    co_await sleep_for(1ms);
  }
  co_return "";
}

asio::awaitable<std::string> nemesis::stop(member& one) {
  one.leaving = true;
  // A stopped process takes no SIGTERM.
  one.process.signal(SIGCONT);
  one.process.signal(SIGTERM);
  const auto end = cluster_.deadline(20s);
  while (one.process.running()) {
    if (now_ns() > end) {
      one.process.kill_and_wait();
      co_return "it did not exit within " + std::to_string(cluster_.limit(20s) / 1s) +
          " s of SIGTERM and was killed";
    }
    co_await sleep_for(10ms);
  }
  co_return "";
}

void nemesis::unfreeze(member& one) {
  if (!one.frozen)
    return;
  groups_.thaw(one.number);
  one.frozen = false;
  one.paused = false;
}

std::string nemesis::act_on_process(const action& what, member& one) {
  switch (what.what) {
  case action_kind::kill:
    one.process.kill_and_wait();
    one.paused = false;
    one.leaving = false;
    break;
  case action_kind::resume:
    wake(one);
    one.paused = one.frozen;
    break;
  case action_kind::start:
    if (!one.process.running())
      cluster_.start(one);
    break;
  case action_kind::freeze:
    groups_.freeze(one.number, one.process.pid());
    one.paused = true;
    one.frozen = true;
    break;
  case action_kind::thaw:
    unfreeze(one);
    break;
  case action_kind::starve:
    groups_.limit(one.number, one.process.pid(), what.amount);
    break;
  case action_kind::feed:
    groups_.unlimit(one.number);
    break;
  default:
    act_on_health(what.what, cluster_, one);
  }
  return {};
}

asio::awaitable<std::string> nemesis::hand_over(milliseconds patience) {
  auto* active = co_await cluster_.find_active(patience);
  if (!active)
    co_return "no active member";
  const auto end = now_ns() + patience.count() * 1'000'000;
  for (;;) {
    const auto got = co_await cluster_.ask(*active, "POST", "/api/v3/system/consensus/transfer", "{}",
                                           cluster_.limit(10s));
    // 504: the role may have moved, and an active member proves that it has.
    if (got.ok() || (got.seen.status == http_status::gateway_timeout &&
                     co_await cluster_.find_active(patience) != nullptr))
      co_return "";
    // 503: nothing was done, so the same may be asked again.
    if (got.seen.status != http_status::service_unavailable || now_ns() > end)
      co_return got.text();
    co_await sleep_for(100ms);
    if (auto* now = co_await cluster_.find_active(0ms))
      active = now;
  }
}

asio::awaitable<std::string> nemesis::control_actor(const action& what, member& one) {
  const auto path = "/api/v3/system/actors/" + what.name + "/" + what.word + "?force=true&why=chaos";
  const auto got = co_await cluster_.ask(one, "POST", path, "", cluster_.limit(5s));
  co_return got.ok() ? "" : got.text();
}

asio::awaitable<std::string> nemesis::act_on(const action& what, member& one) {
  using enum action_kind;
  std::string why;
  switch (what.what) {
  case term:
    why = co_await stop(one);
    break;
  case pause:
    why = co_await halt(one);
    break;
  case restart:
    why = co_await stop(one);
    cluster_.start(one);
    if (const bool serves = co_await cluster_.wait_serving(one, 30s); !serves)
      why += " it does not serve again";
    break;
  case upgrade:
  case downgrade:
    why = co_await stop(one);
    why += co_await start_on_release(cluster_, one, what.what == upgrade);
    break;
  case remove:
    why = co_await cluster_.remove(one);
    break;
  case replace:
    why = co_await cluster_.remove(one);
    if (why.empty())
      why = co_await cluster_.add();
    break;
  case start_empty:
    cluster_.start(one, true);
    break;
  case wipe:
    why = co_await wipe_member(cluster_, one);
    break;
  case forget:
    delete_log(one);
    cluster_.start(one);
    break;
  case actor:
    why = co_await control_actor(what, one);
    break;
  case promote:
  case yield:
    why = co_await cluster_.change_role(one, what.what == promote, !what.word.empty());
    break;
  case clock:
    set_clock(one, what.time);
    break;
  case fill:
  case empty:
  case slow_disk:
  case fail_disk:
  case mend_disk:
  case rot:
  case fill_files:
  case lose_files:
    why = co_await act_on_disk(what, one);
    break;
  case kill_guard:
  case pause_guard:
  case kill_keeper:
  case pause_keeper:
    why = co_await act_on_guard(what.what, one, cluster_.limit(2s));
    break;
  default:
    why = act_on_process(what, one);
  }
  co_return why;
}

asio::awaitable<std::string> nemesis::act(const action& what, std::vector<member*> whom, std::vector<unsigned>& affected) {
  using enum action_kind;
  std::string why;
  if (ends_process(what.what)) {
    for (auto* one : whom)
      unfreeze(*one); // a frozen process cannot even die
  }
  switch (what.what) {
  case heal:
    if (cluster_.links())
      cluster_.links()->heal();
    break;
  case partition: {
    auto all = numbers(cluster_.enrolled());
    std::shuffle(all.begin(), all.end(), dice_);
    divide(*cluster_.links(), what.word, all);
    break;
  }
  case cut:
  case block:
  case isolate: {
    const auto far_side = what.what == isolate ? target{.kind = target_kind::all} : what.other;
    const auto others = co_await resolve(far_side, patience_of(what, cluster_));
    if (others.empty() && !may_be_nobody(what.other.kind))
      co_return "there is no such member on the far side";
    act_on_links(*cluster_.links(), what, numbers(whom), numbers(others));
    break;
  }
  case unplug:
  case lose:
  case reset:
  case cap:
  case delay:
  case jitter:
  case reorder:
  case duplicate:
  case mtu:
    act_on_links(*cluster_.links(), what, numbers(whom), {});
    break;
  case transfer:
    why = co_await hand_over(patience_of(what, cluster_));
    break;
  case add:
    why = co_await cluster_.add();
    break;
  case finish_upgrade:
    why = co_await finish_cluster_upgrade(cluster_);
    break;
  case power_cut:
    cluster_.cut_power(whom);
    for (auto* one : whom)
      note_torn_files(*one);
    break;
  case rotate:
    why = co_await rotate_roots(cluster_, what.word == "now", patience_of(what, cluster_));
    break;
  case forge: {
    const auto named = co_await resolve(what.other, patience_of(what, cluster_));
    if (named.empty())
      co_return "there is no such member to impersonate";
    for (const auto* one : whom)
      why += co_await forge_certificates(cluster_, *one, *named.front());
    break;
  }
  case vip_delete:
    why = co_await delete_address(cluster_);
    break;
  case vip_claim:
    why = co_await claim_address(cluster_);
    break;
  default:
    for (auto* one : whom) {
      one->weak = weakness_after(what).value_or(one->weak);
      one->corrupted = one->corrupted || what.what == rot || what.what == forget;
      note_times(what, *one);
      if (auto* host = cluster_.simulated_host(*one); host != nullptr && act_on_simulated_host(what, *host))
        continue;
      const auto failed = co_await act_on(what, *one);
      if (failed.empty())
        continue;
      why += (why.empty() ? "" : "; ") + std::to_string(one->number) + ": " + failed;
      std::erase(affected, one->number);
    }
  }
  co_return why;
}

asio::awaitable<timeline_event> nemesis::perform(action what) {
  using enum action_kind;
  const bool aimed = word_of(what.what).form.find("WHO") != std::string_view::npos;
  std::vector<member*> whom;
  if (what.what == forge)
    whom = removed_ones(what.who);
  else if (aimed)
    whom = co_await resolve(what.who, patience_of(what, cluster_));
  const bool found = !whom.empty();
  if (aimed && is_upgrade_step(what.what))
    whom = co_await upgrade_order(cluster_, std::move(whom), what.what == upgrade);
  if (!whom.empty())
    last_harmed_ = whom.front();
  corrects_clocks_ = corrects_clocks_ || (what.what == clock && what.drawn && std::chrono::abs(what.time) >= 1h);
  timeline_event event;
  // Asked before the action, which may end the active member.
  if (may_end_an_active(what.what)) {
    auto* active = co_await cluster_.find_active(0ms);
    event.harms_active = what.what == transfer || std::find(whom.begin(), whom.end(), active) != whom.end();
  }
  event.at = now_ns();
  event.what = to_text(what) + (aimed ? " [" + names(whom) + "]" : "");
  event.act = what;
  for (auto* one : whom) {
    if (can_affect(what, *one))
      event.affected.push_back(one->number);
  }
  const auto blocked_before = cluster_.health().blocked.size();
  try {
    if (aimed && !found && !may_be_nobody(what.who.kind))
      event.failure = "there is no such member";
    else
      event.failure = co_await act(what, whom, event.affected);
  } catch (const std::exception& error) {
    event.failure = error.what();
    event.affected.clear();
  }
  if (what.what == cut || what.what == block || what.what == isolate || what.what == partition)
    event.took_effect = cluster_.health().blocked.size() > blocked_before;
  else
    event.took_effect = aimed ? !event.affected.empty() : event.failure.empty();
  if (!event.failure.empty())
    event.what += ": " + event.failure;
  co_return event;
}

} // namespace holdfast::chaos
