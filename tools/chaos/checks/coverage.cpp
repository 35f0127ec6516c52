#include "tools/chaos/checks/coverage.hpp"

#include "tools/chaos/checks/instant.hpp"
#include "tools/chaos/scenario/scenario_words.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <set>

namespace holdfast::chaos {

namespace {

/// In order of time, without overlaps.
std::vector<unfenced_interval> merged_intervals(std::vector<unfenced_interval> all) {
  std::ranges::sort(all, {}, &unfenced_interval::from);
  std::vector<unfenced_interval> out;
  for (const auto& one : all) {
    if (!out.empty() && one.from <= out.back().until)
      out.back().until = std::max(out.back().until, one.until);
    else
      out.push_back(one);
  }
  return out;
}

/// Earlier writes become concurrent ones just before `from`, so that any one of them can be the initial value.
history registers_between(const history& all, std::int64_t from, std::int64_t until) {
  history out;
  std::set<std::uint64_t> observed;
  for (auto op : all) {
    if (op.called < from || op.called >= until)
      continue;
    if (op.outcome == op_outcome::ok && op.returned > until)
      op.outcome = op_outcome::unknown;
    if (op.outcome != op_outcome::refused && (op.kind == op_kind::get || op.kind == op_kind::conditional_put))
      observed.insert(op.kind == op_kind::get ? op.value : op.expected);
    out.push_back(std::move(op));
  }
  std::set<std::uint32_t> written;
  for (auto op : all) {
    if (op.called >= from || op.kind == op_kind::get || op.outcome == op_outcome::refused)
      continue;
    if (written.insert(op.key).second)
      out.push_back({op.client, op.key, op_kind::remove, op_outcome::ok, 0, 0, from - 1, from - 1,
                     "a fork may lose all writes"});
    const bool finished = op.outcome == op_outcome::ok && op.returned < from;
    if (finished && (op.kind == op_kind::remove || !observed.contains(op.value)))
      continue;
    op.kind = op.kind == op_kind::remove ? op_kind::remove : op_kind::put;
    op.outcome = finished ? op_outcome::ok : op_outcome::unknown;
    if (finished)
      op.returned = from - 1;
    out.push_back(std::move(op));
  }
  return out;
}

fenced_part part_between(const run_record& run, std::int64_t from, std::int64_t until) {
  fenced_part out;
  out.registers = registers_between(run.registers, from, until);
  std::ranges::copy_if(run.acknowledged, std::back_inserter(out.acknowledged),
                       [&](const auto& one) { return one.called >= from && one.returned <= until; });
  std::ranges::copy_if(run.roles, std::back_inserter(out.roles),
                       [&](const auto& one) { return one.asked >= from && one.answered <= until; });
  if (run.true_clocks || run.unfenced.empty())
    std::ranges::copy_if(run.terms, std::back_inserter(out.terms),
                         [&](const auto& one) { return one.at >= from && one.at <= until; });
  return out;
}

void skip_unfenced(const run_record& run, std::vector<skipped_check>& out) {
  const auto moment = [](std::int64_t at) { return at == unfenced_interval::open ? "the end" : instant(at); };
  for (const auto& one : merged_intervals(run.unfenced))
    out.push_back(
        {"linearizable, one-writer, one-leader",
         fmt::format("from {} to {}, after an unfenced promotion", moment(one.from), moment(one.until))});
}

void add_planned_faults(const std::vector<step>& steps, std::set<std::string>& out) {
  for (const auto& one : steps) {
    if (one.kind == step_kind::act && !fault_name(one.act).empty())
      out.emplace(fault_name(one.act));
    out.insert(one.swarm.faults.begin(), one.swarm.faults.end());
    add_planned_faults(one.body, out);
  }
}

void skip_absent_faults(const scenario& what, const run_record& run, std::vector<skipped_check>& out) {
  std::set<std::string> absent;
  add_planned_faults(what.steps, absent);
  for (const auto& [name, count] : count_faults(run))
    absent.erase(name);
  if (!absent.empty())
    out.push_back({fmt::format("{}", fmt::join(absent, ", ")), "no such fault took effect"});
}

} // namespace

std::map<std::string, std::size_t> count_faults(const run_record& run) {
  std::map<std::string, std::size_t> out;
  for (const auto& event : run.events) {
    if (event.took_effect && event.act && !fault_name(*event.act).empty())
      ++out[std::string(fault_name(*event.act))];
  }
  return out;
}

void mark_inconclusive(judged& verdict, const scenario& what, const run_record& run, std::size_t members) {
  const auto require = [&verdict](bool seen, std::initializer_list<std::string_view> names,
                                  const std::string& reason) {
    for (auto& check : verdict.checks) {
      if (!seen && check.lacks.empty() && std::ranges::count(names, check.name) > 0)
        check.lacks = reason;
    }
  };
  const auto any_succeeded = [](const auto& all, auto test) {
    return std::ranges::any_of(
        all, [&test](const auto& one) { return one.outcome == op_outcome::ok && test(one); });
  };
  const auto is_any = [](const addition&) { return true; };
  const auto is_repeated = [](const addition& one) { return one.attempts > 1; };
  require(what.workload.clients > 0, {"linearizable"}, "no 'workload' statement");
  require(any_succeeded(run.registers, [](const operation& op) { return op.kind != op_kind::get; }),
          {"linearizable"}, "no write to a register was acknowledged");
  require(what.set.clients + what.append.clients > 0, {"no-lost-write", "retries-once"},
          "no 'set' or 'append' statement");
  require(any_succeeded(run.set, is_any) || any_succeeded(run.appended, is_any), {"no-lost-write"},
          "no addition was acknowledged");
  require(any_succeeded(run.set, is_repeated) || any_succeeded(run.appended, is_repeated), {"retries-once"},
          "no acknowledged request was repeated");
  require(members > 1, {"equal-logs", "equal-states", "equal-trees"},
          "fewer than two members were read back");
  require(members > 0, {"no-secret", "no-leftovers"}, "no member was read back");
  require(!run.acknowledged.empty(), {"one-writer"},
          "no write of 'workload', 'set' or 'append' was acknowledged");
  require(!run.terms.empty(), {"one-leader", "never-moved"}, "no log names a leader");
  require(any_succeeded(run.files, [](const file_operation& op) { return op.kind == file_op::put; }),
          {"no-lost-file", "equal-trees", "no-leftovers", "whole-files"}, "no upload was acknowledged");
  require(
      any_succeeded(run.files,
                    [](const file_operation& op) { return op.kind == file_op::get && !op.digest.empty(); }),
      {"right-bytes"}, "no download succeeded");
  require(count_faults(run).contains("power-cut"), {"whole-files"}, "no power cut took effect");
  require(
      std::ranges::any_of(run.address.samples, [](const holder_sample& one) { return !one.holders.empty(); }),
      {"one-holder"}, "no member held the virtual IP");
  require(std::ranges::any_of(run.address.health, [](const auto& one) { return one.majority; }),
          {"no-holder", "address-gap"}, "no majority was healthy");
  require(std::ranges::any_of(run.administration, &admin_operation::succeeded), {"really-done"},
          "no command succeeded");
  for (const bool etcd : {false, true})
    require(std::ranges::count(run.locks, etcd, &lock_hold::etcd) > 1, {"one-lock-holder", "growing-tokens"},
            fmt::format("the {} lock was not acquired twice", etcd ? "etcd" : "native"));
  require(run.status.samples > 0, {"true-status"}, "no report was compared");
  require(!verdict.failovers.empty(), {"failover"}, "no fault struck the active member");
  require(!run.ticks.empty(), {"no-failed-request"}, "no request was sent");
}

std::vector<fenced_part> fenced_parts(const run_record& run) {
  std::vector<fenced_part> out;
  auto from = std::numeric_limits<std::int64_t>::min();
  for (const auto& one : merged_intervals(run.unfenced)) {
    out.push_back(part_between(run, from, one.from));
    from = one.until;
  }
  if (from != unfenced_interval::open)
    out.push_back(part_between(run, from, unfenced_interval::open));
  return out;
}

std::vector<skipped_check> skipped_checks(const scenario& what, const run_record& run, time_bounds times) {
  std::vector<skipped_check> out;
  const auto skip_if = [&out](bool skipped, const char* checks, std::string reason) {
    if (skipped)
      out.push_back({checks, std::move(reason)});
  };
  skip_unfenced(run, out);
  skip_absent_faults(what, run, out);
  skip_if(run.single_copies > 0, "no-lost-write",
          fmt::format("{} writes that were acknowledged with one copy", run.single_copies));
  skip_if(!run.true_clocks, "one-writer",
          "whether a term began before its writes, because clocks were moved");
  skip_if(!run.true_clocks && !run.unfenced.empty(), "one-leader",
          "moved clocks hide which terms began while unfenced");
  skip_if(!what.cluster.virtual_ip, "one-holder, no-holder, watched", "no virtual IP");
  skip_if(what.files.clients == 0, "no-lost-file, right-bytes, equal-trees, no-leftovers, whole-files",
          "no 'files' statement");
  skip_if(what.etcd.clients == 0, "etcd-serializable, etcd-leases, etcd-watches", "no 'etcd' statement");
  skip_if(what.etcd.clients > 0 && run.etcd.has_other_writers, "etcd-serializable",
          "whether every revision has a known cause, because locks, programs or a backup also use etcd");
  skip_if(what.lock_clients == 0, "one-lock-holder, growing-tokens", "no 'locks' statement");
  skip_if(what.admin.clients == 0, "no-500, really-done", "no 'admin' statement with clients");
  const auto& status = run.status;
  skip_if(what.admin.clients > 0 || what.trusting.any(), "true-status",
          "while administrators change the cluster");
  skip_if(status.samples > 0 && status.checked_phases < status.phases, "true-status",
          fmt::format("after {} of {} steps, because the next followed too soon",
                      status.phases - status.checked_phases, status.phases));
  skip_if(!run.liveness, "liveness", "no 'liveness' step");
  for (const auto member : run.liveness ? run.liveness->cut_off : std::vector<unsigned>())
    out.push_back(
        {"liveness", fmt::format("at member {}, whose link to the active member stays blocked", member)});
  skip_if(times == time_bounds::reported, "time bounds", "--report-times allows 120 s for each");
  return out;
}

} // namespace holdfast::chaos
