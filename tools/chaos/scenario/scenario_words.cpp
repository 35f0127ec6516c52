#include "tools/chaos/scenario/scenario_words.hpp"

#include <algorithm>
#include <array>

namespace holdfast::chaos {

namespace {

using enum action_kind;

constexpr auto table = std::to_array<action_word>({
    {"kill", kill, "WHO", false, "SIGKILL"},
    {"term", term, "WHO", false, "SIGTERM: a graceful stop"},
    {"pause", pause, "WHO", false, "SIGSTOP"},
    {"continue", resume, "WHO", false, "SIGCONT, also to its guard"},
    {"start", start, "WHO", false, "start the members that are not running"},
    {"restart", restart, "WHO", false, "stop gracefully and start again, one member at a time"},
    {"freeze", freeze, "WHO", true, "cgroup freezer: the daemon and its guard"},
    {"thaw", thaw, "WHO", true, "end of freeze"},
    {"starve", starve, "WHO PERCENT", true, "limit to a share of one CPU"},
    {"feed", feed, "WHO", true, "end of starve"},
    {"cut", cut, "WHO from OTHER", false, "drop all packets both ways"},
    {"block", block, "WHO to OTHER", false,
     "drop the packets that go from WHO to OTHER; the way back stays open"},
    {"isolate", isolate, "WHO", false, "partition it from all other members; clients still reach it"},
    {"unplug", unplug, "WHO", true, "take its link down: members and clients lose it"},
    {"partition", partition, "halves|ring|bridge", false,
     "halves: a minority against the rest; ring: each sees its two neighbours; bridge: two groups share one "
     "member"},
    {"lose", lose, "PERCENT at WHO", false, "drop this share of what arrives"},
    {"reset", reset, "WHO", false, "reject its TCP traffic with RST"},
    {"cap", cap, "WHO to KBIT", false, "limit what it sends"},
    {"mtu", mtu, "BYTES at WHO", true, "MTU black hole: silently drop larger packets that arrive"},
    {"delay", delay, "WHO by TIME", false, "delay each frame it sends by TIME; replaces an earlier delay"},
    {"jitter", jitter, "WHO by TIME", false, "delay each frame it sends by up to TIME; replaces an earlier jitter"},
    {"reorder", reorder, "PERCENT at WHO", true,
     "this share of the frames it sends overtakes the delayed ones"},
    {"duplicate", duplicate, "PERCENT at WHO", true, "this share of the frames it sends arrives twice"},
    {"heal", heal, "", false, "undo every network fault"},
    {"fill", fill, "WHO", true, "fill its disk (cluster … disk small)"},
    {"empty", empty, "WHO", true, "end of fill"},
    {"slow-disk", slow_disk, "WHO by TIME", true, "each fsync takes this much longer"},
    {"fail-disk", fail_disk, "WHO", true, "the next fsync fails with EIO"},
    {"mend-disk", mend_disk, "WHO", false, "end of slow-disk and fail-disk"},
    {"power-cut", power_cut, "WHO", true,
     "kill them simultaneously and discard unsynced data (cluster … disk image, or small with --simulate)"},
    {"rot", rot, "log|snapshot|file of WHO", false,
     "flip a bit in a file of a stopped member; file: the content of one that clients uploaded"},
    {"fill files", fill_files, "of WHO", true,
     "fill its disk until it refuses files, leaving space for the log (cluster … disk small); undo with "
     "empty"},
    {"lose files", lose_files, "of WHO", false, "delete the content of all files of a stopped member"},
    {"add", add, "", false, "start one more member and enroll it"},
    {"remove", remove, "WHO", false, "remove it from the cluster and stop it"},
    {"replace", replace, "WHO", false, "remove it, then add a new one"},
    {"wipe", wipe, "WHO", false, "stop, remove, empty its disk, start and enroll it again"},
    {"start-empty", start_empty, "WHO", false,
     "start it once on an empty directory, as if its disk were not mounted (cluster peers)"},
    {"forget", forget, "WHO", false,
     "kill it, delete its log and identity, start it: its settings still call it a member"},
    {"transfer", transfer, "", false, "planned hand-over"},
    {"actor", actor, "kill|suspend|resume NAME at WHO", false, "one actor, through the API"},
    {"clock", clock, "WHO SIGNED-TIME", true,
     "offset its wall clock (needs clock_shift.so beside this program)"},
    {"rotate", rotate, "[now]", false, "rotate the trust root; now: revoke earlier roots immediately"},
    {"forge", forge, "WHO as OTHER", false,
     "a removed member impersonates another with the root key it kept; every member must reject it"},
    {"delete-vip", vip_delete, "", true, "delete the virtual IP from its holder's interface"},
    {"claim-vip", vip_claim, "", true, "an outside host briefly claims the virtual IP"},
    {"kill-guard", kill_guard, "WHO", true, "SIGKILL to the guard, which adds and removes the virtual IP"},
    {"pause-guard", pause_guard, "WHO", true, "SIGSTOP to the guard; continue ends it"},
    {"kill-keeper", kill_keeper, "WHO", true,
     "SIGKILL to the guard's parent process: the daemon exits and must be restarted"},
    {"pause-keeper", pause_keeper, "WHO", true, "SIGSTOP to the guard's parent; continue ends it"},
    {"promote", promote, "WHO [forced]", false,
     "promote a standby (cluster standby …); forced: even if it lacks writes or the other node may still be "
     "active"},
    {"yield", yield, "WHO", false, "demote the active node (cluster standby …)"},
    {"hold-queue", hold_queue, "WHO", true, "its API accepts no new connections; existing ones continue"},
    {"block-api", block_api, "WHO", true,
     "the other members do not reach its API; their links and clients do"},
    {"unplug-api", unplug_api, "WHO", true,
     "the interface with the address of its API loses its carrier: clients lose it, members do not"},
    {"fail-check", fail_check, "WHO", false, "its --health-check exits with 1 from now on"},
    {"mend-check", mend_check, "WHO", false, "end of fail-check"},
    {"stall", stall, "WHO by TIME", false, "one of its threads does not run for TIME (needs --simulate)"},
    {"upgrade", upgrade, "WHO", false, "restart it on the daemon under test, the active member last (needs --previous)"},
    {"downgrade", downgrade, "WHO", false, "restart it on the daemon of --previous again"},
    {"finish-upgrade", finish_upgrade, "", false, "as 'holdfast ha upgrade --finish'"},
});

struct condition_word {
  std::string_view word;
  condition_kind what;
};
constexpr auto condition_table = std::to_array<condition_word>({{"active", condition_kind::active},
                                                           {"new-active", condition_kind::new_active},
                                                           {"serving", condition_kind::serving},
                                                           {"writes", condition_kind::writes},
                                                           {"address", condition_kind::address},
                                                           {"snapshot", condition_kind::snapshot},
                                                           {"files", condition_kind::files},
                                                           {"no-parts", condition_kind::no_parts},
                                                           {"in-sync", condition_kind::in_sync},
                                                           {"down", condition_kind::down},
                                                           {"settled", condition_kind::settled}});

constexpr auto swarm_words = std::to_array<std::string_view>(
    {"kill", "term", "pause", "cut", "block", "isolate", "partition", "lose", "transfer", "member",
     "kill-guard", "pause-guard", "kill-keeper", "pause-keeper", "delay", "reset", "stall", "slow-disk", "fail-disk",
     "power-cut", "clock", "wrong-clock", "fill"});

/// In the order of admin_command.
constexpr auto admin_words = std::to_array<std::string_view>({"join", "leave", "remove", "replace", "transfer", "drain",
                                                              "priority", "rotate", "renumber", "promote", "yield", "kill-actor"});

} // namespace

std::span<const action_word> action_words() {
  return table;
}

const action_word* find_action(std::string_view word) {
  const auto found =
      std::find_if(table.begin(), table.end(), [word](const auto& row) { return row.word == word; });
  return found == table.end() ? nullptr : &*found;
}

const action_word& word_of(action_kind what) {
  return *std::find_if(table.begin(), table.end(), [what](const auto& row) { return row.what == what; });
}

std::span<const std::string_view> swarm_faults() {
  return swarm_words;
}

action_kind find_swarm_action(std::string_view fault) {
  const auto* row = find_action(fault == "wrong-clock" ? "clock" : fault);
  return row ? row->what : add;
}

std::string_view fault_name(const action& what) {
  static constexpr action_kind repairs[] = {resume, start, thaw, feed, heal, empty, mend_disk, mend_check};
  if (std::ranges::count(repairs, what.what) > 0 || is_upgrade_step(what.what) || (what.what == actor && what.word == "resume") ||
      (what.what == clock && what.time.count() == 0))
    return {};
  if (what.drawn && what.what == clock && std::chrono::abs(what.time) >= std::chrono::hours(1))
    return "wrong-clock";
  return what.drawn && (what.what == add || what.what == remove) ? "member" : word_of(what.what).word;
}

std::span<const std::string_view> admin_commands() {
  return admin_words;
}

std::string_view word_of(admin_command what) {
  return admin_words.at(static_cast<std::size_t>(what));
}

std::string_view condition_words() {
  return "active|new-active|serving|writes|address|snapshot|files|no-parts|in-sync|down|settled";
}

condition_kind find_condition(std::string_view word) {
  return std::find_if(condition_table.begin(), condition_table.end(),
                      [word](const auto& row) { return row.word == word; })
      ->what;
}

std::string_view word_of(condition_kind what) {
  return std::find_if(condition_table.begin(), condition_table.end(),
                      [what](const auto& row) { return row.what == what; })
      ->word;
}

bool is_network_fault(action_kind what) {
  static constexpr action_kind all[] = {cut,        block,     isolate,    unplug, partition, lose,
                                        reset,      cap,       delay,      jitter, reorder,   duplicate,
                                        hold_queue, block_api, unplug_api, mtu};
  return std::find(std::begin(all), std::end(all), what) != std::end(all);
}

bool is_upgrade_step(action_kind what) {
  return what == upgrade || what == downgrade || what == finish_upgrade;
}

bool harms_guard(action_kind what) {
  return what == kill_guard || what == pause_guard || what == kill_keeper || what == pause_keeper;
}

bool needs_frames(action_kind what) {
  return what == unplug || what == reorder || what == duplicate || what == hold_queue || what == block_api ||
         what == unplug_api || what == mtu;
}

bool needs_switch(action_kind what) {
  return what == delay || what == jitter || what == reorder || what == duplicate;
}

std::string to_text(const target& who) {
  switch (who.kind) {
  case target_kind::member:
    return std::to_string(who.number);
  case target_kind::active:
    return "active";
  case target_kind::passive:
    return "passive";
  case target_kind::observer:
    return "observer";
  case target_kind::any:
    return "any";
  case target_kind::all:
    return "all";
  case target_kind::down:
    return "down";
  case target_kind::minority:
    return "minority";
  }
  return {};
}

std::string to_text(const action& what) {
  const auto& row = word_of(what.what);
  std::string out(row.word);
  std::size_t from = 0;
  while (from < row.form.size()) {
    const auto end = std::min(row.form.find(' ', from), row.form.size());
    const auto part = row.form.substr(from, end - from);
    from = end + 1;
    if (part.starts_with('[')) { // as written, or left out
      out += (what.word.empty() ? "" : " ") + what.word;
      continue;
    }
    out += ' ';
    if (part == "WHO")
      out += to_text(what.who);
    else if (part == "OTHER")
      out += to_text(what.other);
    else if (part == "TIME" || part == "SIGNED-TIME")
      out += std::to_string(what.time.count()) + "ms";
    else if (part == "PERCENT")
      out += std::to_string(what.amount) + "%";
    else if (part == "KBIT")
      out += std::to_string(what.amount) + "kbit";
    else if (part == "BYTES")
      out += std::to_string(what.amount);
    else if (part == "NAME")
      out += what.name;
    else if (part.find('|') != std::string_view::npos)
      out += what.word;
    else
      out += part;
  }
  return out;
}

} // namespace holdfast::chaos
