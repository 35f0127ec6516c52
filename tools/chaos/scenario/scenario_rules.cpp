#include "tools/chaos/scenario/scenario_rules.hpp"

#include "tools/chaos/scenario/plan.hpp"
#include "tools/chaos/scenario/scenario_words.hpp"

#include <algorithm>

namespace holdfast::chaos {

namespace {

class scenario_rules {
public:
  explicit scenario_rules(const scenario& what) : what_(what) {}

  void check() const {
    check_places(what_.steps);
    check_trusting_admins();
    check_rollbacks();
    const bool may_lose_writes =
        forces_promotion(what_.steps) || std::ranges::count(what_.admin.commands, admin_command::promote) > 0;
    if (what_.etcd.clients + what_.lock_clients > 0 && may_lose_writes)
      refuse(1, "no 'promote … forced' and no 'admin … promote' with 'etcd' or 'locks', whose checkers allow "
                "no lost write");
  }

private:
  [[noreturn]] void refuse(unsigned line, const std::string& expected) const {
    throw scenario_error(what_.file + ":" + std::to_string(line) + ":1: expected " + expected);
  }

  /// Refuses faults that the chosen place or disk cannot have.
  void check_places(const std::vector<step>& steps) const {
    const auto& c = what_.cluster;
    if (c.several_ips && c.standby)
      refuse(1, "'address virtual' for a pair, which has one virtual IP");
    if (c.virtual_ip && c.place != place_kind::namespaces)
      refuse(1, "'cluster … place namespaces' for 'address virtual'");
    for (const auto& one : steps) {
      check_places(one.body);
      check_pair(one);
      if (one.kind == step_kind::until && one.condition == condition_kind::address && !c.virtual_ip)
        refuse(one.line, "'cluster … address virtual' to wait for its address");
      if (one.kind == step_kind::until && one.condition == condition_kind::files && what_.files.clients == 0)
        refuse(one.line, "a line 'files …' to wait for them");
      if (one.kind == step_kind::act && needs_frames(one.act.what) && c.place != place_kind::namespaces)
        refuse(one.line,
               "'cluster … place namespaces' for '" + std::string(word_of(one.act.what).word) + "'");
      const auto& drawn = one.swarm.faults;
      if (!c.virtual_ip && std::any_of(drawn.begin(), drawn.end(), [](const auto& fault) {
            return needs_address(find_swarm_action(fault));
          }))
        refuse(one.line, "'cluster … address virtual' for faults of its guard");
      if (std::ranges::count(drawn, "power-cut") > 0 && c.disk == disk_kind::plain)
        refuse(one.line, "'cluster … disk image' for 'power-cut'");
      if (std::ranges::count(drawn, "fill") > 0 && c.disk != disk_kind::small)
        refuse(one.line, "'cluster … disk small' for 'fill'");
      if (one.kind == step_kind::liveness)
        check_liveness(one);
      if (one.kind != step_kind::act)
        continue;
      if ((one.act.what == action_kind::fill || one.act.what == action_kind::fill_files ||
           one.act.what == action_kind::empty) &&
          c.disk != disk_kind::small)
        refuse(one.line, "'cluster … disk small' for 'fill' and 'empty'");
      if (one.act.what == action_kind::power_cut && c.disk == disk_kind::plain)
        refuse(one.line, "'cluster … disk image' for 'power-cut'");
      if (needs_address(one.act.what) && !c.virtual_ip)
        refuse(one.line, "'cluster … address virtual'");
    }
  }

  void check_trusting_admins() const {
    const auto& admin = what_.trusting;
    const auto changes_members = [](action_kind one) {
      using enum action_kind;
      return one == add || one == remove || one == replace || one == wipe || one == forget ||
             one == start_empty;
    };
    const bool has_liveness = std::ranges::count(what_.steps, step_kind::liveness, &step::kind) > 0;
    if (admin.any() && (what_.admin.clients > 0 || has_liveness || acts(what_.steps, changes_members)))
      refuse(1, "no 'admin clients', no 'liveness' and no change of membership with 'admin permitted' or "
                "'admin remedies', "
                "because a permission reserves nothing");
    if (what_.cluster.standby && (admin.remedy_pause || std::ranges::count(admin.wipes, true) > 0))
      refuse(1, "only 'admin permitted … of stop' in a pair");
  }

  void check_rollbacks() const {
    bool finished = false;
    for (const auto& one : what_.steps) {
      finished = finished ||
                 chaos::acts({one}, [](action_kind kind) { return kind == action_kind::finish_upgrade; });
      if (finished && chaos::acts({one}, [](action_kind kind) { return kind == action_kind::downgrade; }))
        refuse(one.line, "no 'downgrade' after 'finish-upgrade', which is irreversible");
    }
  }

  void check_liveness(const step& one) const {
    if (&one != &what_.steps.back())
      refuse(one.line, "'liveness' as the last step, because its faults stay");
    if (what_.cluster.standby)
      refuse(one.line, "no 'liveness': 'cluster standby' has no majority");
    const auto draws_members = [](const step& any) {
      return std::ranges::count(any.swarm.faults, "member") > 0;
    };
    if (what_.admin.clients > 0 || std::ranges::any_of(what_.steps, draws_members))
      refuse(one.line, "no 'admin' and no fault 'member' with 'liveness', which must know the majority");
  }

  void check_pair(const step& one) const {
    const auto& c = what_.cluster;
    const bool moves = one.act.what == action_kind::promote || one.act.what == action_kind::yield;
    const bool waits = one.kind == step_kind::until && one.condition == condition_kind::in_sync;
    if (!c.standby && (waits || (one.kind == step_kind::act && moves)))
      refuse(one.line, "'cluster standby …' for 'promote', 'yield' and 'in-sync'");
    if (c.standby && one.kind == step_kind::act && one.act.what == action_kind::finish_upgrade)
      refuse(one.line, "no 'finish-upgrade': a pair uses the new format at once");
    if (!c.peers && one.kind == step_kind::act && one.act.what == action_kind::start_empty)
      refuse(one.line, "'cluster peers …' for 'start-empty'");
    if (c.standby && std::ranges::count(one.swarm.faults, "member") > 0)
      refuse(one.line, "no fault 'member': nobody joins or leaves 'cluster standby'");
    if (c.standby && c.place == place_kind::loopback && acts({one}, is_network_fault))
      refuse(one.line, "'cluster standby … place namespaces' for faults of the network");
  }

  static bool needs_address(action_kind what) {
    return what == action_kind::vip_delete || what == action_kind::vip_claim || harms_guard(what);
  }

  const scenario& what_;
};

} // namespace

std::string why_option_is_refused(const std::vector<std::string>& words) {
  const auto name = words.back().substr(0, words.back().find('='));
  const auto is_one_of = [&name](std::initializer_list<std::string_view> names) {
    return std::ranges::count(names, name) > 0;
  };
  if (is_one_of({"--heartbeat", "--election-timeout", "--lease", "--timing"}))
    return "the statement 'timing' sets the timeouts";
  if (is_one_of({"--base-root", "--wal-root", "--file-root", "--plugin-root", "--user"}))
    return "each member gets directories of its own";
  if (is_one_of({"--static-ip", "--listen", "--api-port", "--consensus-port", "--etcd-port", "--drp-id",
                 "--dial-map"}))
    return "the runner chooses the names, addresses and ports";
  if (name.starts_with("--ha-") && !is_one_of({"--ha-sync", "--ha-sync-wait", "--ha-signals"}))
    return "the statement 'cluster' says how the members meet";
  if (name == "--admin-password-file")
    return "the runner's clients use the default password";
  const auto level = words.size() > 1 && words[words.size() - 2] == "--log-level"
                         ? "--log-level=" + words.back()
                         : words.back();
  if (name == "--log-format" || level == "--log-level=warn" || level == "--log-level=error")
    return "the checkers read the logs, as text and at the level info";
  return {};
}

void check_statements_fit(const scenario& what) {
  scenario_rules(what).check();
}

} // namespace holdfast::chaos
