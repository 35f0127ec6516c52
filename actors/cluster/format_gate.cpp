#include "actors/cluster/format_gate.hpp"

#include "actors/cluster/commands/settings_plans.hpp"
#include "actors/cluster/enrolment/enrolment_rules.hpp"
#include "store/enrolment_state.hpp"
#include "store/entry_kinds.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

namespace holdfast::cluster {

namespace {

using boost::asio::awaitable;
using namespace std::chrono_literals;

/// A member that was just started with an older version is linked a moment before it says so.
constexpr auto second_look = 2s;

msg::cluster_answer say_format() {
  return msg::cluster_answer::of(msg::finished_upgrade{msg::newest_format});
}

msg::cluster_answer not_finished(const msg::write_result& written) {
  const bool unknown = written.status == msg::write_status::unknown;
  return refused(unknown ? outcome::unknown : outcome::unavailable,
                 "The upgrade is not finished yet (" + written.reason + "): repeat the command to resume");
}

command_step plan_upgrade(const cluster_view& now) {
  if (msg::synchronous(*now.state)) // its log stays at one format, so there is nothing to finish
    return msg::cluster_answer::of(msg::finished_upgrade{msg::pair_format});
  if (!now.records.global || now.members.members.empty())
    return refused(
        outcome::conflict,
        "This node is not in a cluster: a new cluster starts with the newest format automatically");
  if (now.records.format() >= msg::newest_format)
    return say_format();
  // The active member has links with all others, which need none among themselves.
  auto reasons = refuse_gate(now.members, now.records, [&now](const std::string& raft_id) {
    return !now.is_active() || now.linked.contains(raft_id);
  });
  return reasons.empty() ? plan_on_active(now) : refused(outcome::conflict, std::move(reasons));
}

} // namespace

awaitable<msg::cluster_answer> format_gate::finish(msg::finish_upgrade call) {
  const command what{call, plan_upgrade, "finishing an upgrade"};
  const auto begun = co_await runner_.run(what);
  if (!begun.proceeds)
    co_return begun.answer;
  co_await runtime::sleep_for(second_look);
  const auto later = co_await runner_.read();
  if (const auto next = plan_upgrade(later); const auto* answer = std::get_if<msg::cluster_answer>(&next))
    co_return *answer;
  const auto opened = co_await node_.open_gate();
  if (opened.status != msg::write_status::applied)
    co_return not_finished(opened);
  const auto move_on = [](msg::global_record& global) {
    global.format = msg::newest_format;
    global.upgraded_ms = 0;
  };
  const auto written = co_await change_global(move_on, std::move(call.principal));
  if (written.status != msg::write_status::applied)
    co_return not_finished(written);
  msg::log_line("upgrade_finished")
      .with("format", msg::newest_format)
      .journal("the upgrade is finished: members can no longer be downgraded")
      .info();
  co_return say_format();
}

awaitable<msg::write_result> format_gate::change_global(std::function<void(msg::global_record&)> change,
                                                        std::string principal) {
  const auto view = co_await node_.view(msg::consistency::local);
  auto global = known_.records().global;
  if (!view || !global) {
    msg::write_result out;
    out.status = msg::write_status::not_done;
    out.reason = "the cluster's record cannot be read";
    co_return out;
  }
  change(*global);
  auto tx = replace_global(*view, *global, std::move(principal));
  co_return co_await node_.write(std::move(tx));
}

bool format_gate::all_upgraded() const {
  const auto anyway = [](const std::string&) { return true; };
  return known_.records().format() < msg::newest_format &&
         refuse_gate(known_.members(), known_.records(), anyway).empty();
}

bool format_gate::is_due() const {
  const bool active = known_.role.holds_activation();
  return active && !noting_ && !known_.closed && known_.has_members() && known_.records().global &&
         all_upgraded() != (known_.records().global->upgraded_ms != 0);
}

awaitable<void> format_gate::note_upgrade() {
  noting_ = true;
  const std::shared_ptr<void> done(nullptr, [this](void*) { noting_ = false; });
  const auto since = known_.has_members() && all_upgraded() ? static_cast<std::uint64_t>(msg::wall_ms()) : 0;
  const auto note = [since](msg::global_record& global) { global.upgraded_ms = since; };
  co_await change_global(note, "system");
}

} // namespace holdfast::cluster
