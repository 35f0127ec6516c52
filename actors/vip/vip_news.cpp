// The part of the vip actor that says what became of the address: what the guard noted is counted, written to
// the log and told to the watchers of every member.
#include "actors/runtime/inspection/actor_state.hpp"
#include "actors/vip/guard/script_runner.hpp"
#include "actors/vip/vip_actor.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <spdlog/spdlog.h>

#include <memory>

namespace holdfast::vip {

void vip_impl::report(spdlog::level::level_enum level, const char* line, vip_change what, std::uint64_t epoch,
                      const std::string& detail) {
  msg::log_line told(line);
  told.with("address", setup_.cidr)
      .with("interface", setup_.interface)
      .with("epoch", epoch)
      .with("detail", detail);
  if (setup_.managed)
    told.journal("address " + setup_.cidr + " on " + setup_.interface + ": " + std::string(to_string(what)) +
                 (detail.empty() ? "" : " (" + detail + ")"));
  if (level >= spdlog::level::err)
    told.error();
  else if (level == spdlog::level::warn)
    told.warn();
  else
    told.info();
  tell_watchers(what, epoch, detail);
}

/// A watcher is connected to the active, wherever the change was: so the others hear of it as well.
void vip_impl::tell_watchers(vip_change what, std::uint64_t epoch, const std::string& detail) {
  if (!setup_.managed)
    return;
  const vip_notice notice{.what = what,
                          .epoch = epoch,
                          .time_ms = msg::wall_ms(),
                          .address = setup_.cidr,
                          .interface = setup_.interface,
                          .detail = detail};
  pass_on(setup_.self, notice);
  send(config_.links, msg::notice_atom::value, encode_notice(notice));
}

void vip_impl::tell_health(const std::string& trouble) {
  trouble_told_ = trouble;
  const bool fit = trouble.empty();
  spdlog::log(fit ? spdlog::level::info : spdlog::level::err,
              msg::log_line("vip_health").with("fit", fit).with("reason", trouble).str());
  tell_watchers(fit ? vip_change::fit : vip_change::unfit, rules_.last_lease().epoch, trouble);
}

void vip_impl::pass_on(const std::string& member, const vip_notice& notice) {
  const auto known = setup_.members.find(member);
  const auto& name = known != setup_.members.end() ? known->second : member;
  send(config_.watchers, msg::notice_atom::value,
       msg::notice_ptr(std::make_shared<const msg::notice>(to_event(notice, name))));
}

void vip_impl::on_paused(mono_ns length) {
  ++counts_.pauses;
  const auto ms = length / mono_ms;
  msg::log_line("host_paused")
      .with("ms", ms)
      .journal("all processes of this member were paused for about " + std::to_string(ms) +
               " ms, as during a VM snapshot or migration")
      .warn();
}

void vip_impl::on_note(const to_daemon::note& note) {
  using enum spdlog::level::level_enum;
  const auto now = mono_now();
  const auto detail = readable(note.detail);
  const auto say = [&](spdlog::level::level_enum level, const char* line, vip_change what) {
    report(level, line, what, note.epoch, detail);
  };
  switch (note.what) {
  case guard_note::held:
    if (!rules_.holding()) {
      ++counts_.taken;
      say(info, "vip_taken", vip_change::taken);
    }
    break;
  case guard_note::released:
    if (rules_.taken()) {
      ++counts_.released;
      say(info, "vip_released", vip_change::released);
    }
    break;
  case guard_note::lapsed:
    if (!note.in_pause || !config_.guard->just_resumed()) // else it counts as a pause
      ++counts_.lapsed;
    say(warn, "vip_lapsed", vip_change::lost);
    break;
  case guard_note::restored:
    ++counts_.restored;
    say(warn, "vip_restored", vip_change::restored);
    break;
  case guard_note::stray:
    ++counts_.strays;
    say(warn, "vip_stray_removed", vip_change::stray_removed);
    break;
  case guard_note::claim_heard:
    conflict_at_ = now;
    if (counts_.conflict_mac != detail || counts_.conflicts % 100 == 0)
      say(warn, "vip_conflict", vip_change::conflict);
    ++counts_.conflicts;
    counts_.conflict_mac = detail;
    break;
  case guard_note::announced:
    ++counts_.announcements;
    announced_at_ = now;
    break;
  case guard_note::link_lost:
    say(warn, "vip_link_lost", vip_change::link_lost);
    break;
  case guard_note::link_back:
    say(info, "vip_link_back", vip_change::link_back);
    break;
  case guard_note::failed:
  case guard_note::remove_failed:
    if (counts_.last_error != detail)
      say(err, "vip_failed", vip_change::failed);
    counts_.last_error = detail;
    break;
  case guard_note::adding:
  case guard_note::remove_recovered:
  case guard_note::none:
    break;
  }
  perform(rules_.noted(now, note.what, detail, note.order));
  tell_fitness();
}

void vip_impl::describe_state(runtime::actor_state& out) const {
  const auto now = status();
  if (!now.managed)
    return out.add("address", "none");
  for (const auto& one : now.addresses)
    out.add("address", "{} on {}, {}", one.cidr, one.interface, now.holding ? "held" : "not held");
  out.add("lease", "{} ms left in epoch {}", now.lease_left_ms, now.epoch);
  out.add("guard", "process {}, {}", now.guard_pid, now.guard_ready ? "ready" : "not ready");
  out.add("script", "{}", now.script);
  out.add("last error", "{}", now.last_error);
  if (const auto change = rules_.pending_change(); !change.empty() && now.script.empty())
    out.waits_for({"the guard process", nullptr, {}, fmt::format("to {} {}", change, now.cidr)});
  else if (!change.empty())
    out.waits_for({"the address script", nullptr, {}, fmt::format("{} to {} {}", now.script, change, now.cidr)});
  if (!now.trouble.empty())
    out.waits_for({"a fault to clear:", nullptr, {}, now.trouble});
}

} // namespace holdfast::vip
