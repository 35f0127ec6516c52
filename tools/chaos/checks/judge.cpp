#include "tools/chaos/checks/judge.hpp"

#include "tools/chaos/checks/coverage.hpp"
#include "tools/chaos/checks/etcd_checks.hpp"
#include "tools/chaos/checks/instant.hpp"
#include "tools/chaos/checks/linearizability.hpp"
#include "tools/chaos/checks/secrets.hpp"
#include "tools/chaos/client/api_password.hpp"
#include "tools/chaos/cluster/json_edit.hpp"
#include "tools/chaos/diagnosis/diagnosis_verdict.hpp"
#include "tools/chaos/scenario/plan.hpp"

#include <algorithm>
#include <fstream>
#include <limits>
#include <set>
#include <sstream>

namespace holdfast::chaos {

namespace {

namespace fs = std::filesystem;

std::string content(const fs::path& file) {
  std::ifstream in(file, std::ios::binary);
  std::ostringstream out;
  out << in.rdbuf();
  return out.str();
}

void append(std::vector<std::string>& to, const std::vector<std::string>& more) {
  to.insert(to.end(), more.begin(), more.end());
}

/// The names end with the number of their generation.
void keep_newest_generation(std::map<std::string, std::string>& files) {
  const auto generation = [](const std::string& name) { return std::strtoull(name.c_str() + name.rfind('.') + 1, nullptr, 10); };
  unsigned long long newest = 0;
  for (const auto& [name, bytes] : files)
    newest = std::max(newest, generation(name));
  std::erase_if(files, [&](const auto& file) { return generation(file.first) != newest; });
}

check_result judge_registers(const std::vector<fenced_part>& parts) {
  linearizability_result found;
  for (auto part = parts.begin(); part != parts.end() && found.what == verdict::linearizable; ++part) {
    const auto earlier = found.operations;
    found = check_linearizable(part->registers);
    found.operations += earlier;
  }
  check_result out;
  out.name = "linearizable";
  out.passed = found.what == verdict::linearizable;
  out.summary = std::to_string(found.operations) + " operations";
  if (!out.passed) {
    out.summary += found.what == verdict::undecided ? ", undecided at key " : ", no order for key ";
    out.summary += std::to_string(found.key);
    std::istringstream lines(found.explanation);
    for (std::string line; std::getline(lines, line);)
      out.details.push_back(line);
    out.at = out.details.empty() ? std::nullopt : instant_in(out.details.back()); // the others only lead up to it
  }
  return out;
}

check_result judge_additions(const run_record& run, const std::vector<member_state>& members) {
  std::vector<std::string> details;
  const bool acknowledged = summarize(run.ticks, true).acknowledged > 0;
  // When nobody serves in the end, no member can be asked for the acknowledged writes.
  if (acknowledged &&
      std::none_of(members.begin(), members.end(), [](const auto& one) { return one.reached; }))
    details.emplace_back("writes were acknowledged and no member serves any more");
  for (const auto& one : members) {
    if (!one.reached)
      continue;
    const auto where = "member " + std::to_string(one.number);
    append(details, check_added(run.set, one.set, where + ", set"));
    append(details, check_added(run.appended, one.list, where + ", list"));
  }
  return finish("no-lost-write",
                std::to_string(run.set.size()) + " in sets and " + std::to_string(run.appended.size()) +
                    " in lists, read back on " + std::to_string(std::ranges::count_if(members, &member_state::reached)) + " members",
                std::move(details));
}

check_result judge_retries(const run_record& run) {
  std::vector<std::string> details;
  std::size_t repeated = 0;
  for (const auto* made : {&run.set, &run.appended}) {
    for (const auto& one : *made) {
      repeated += one.attempts > 1 ? 1 : 0;
      if (one.contradicted)
        details.push_back(std::to_string(one.id) + " was acknowledged and its repeat refused (" + one.note +
                          ")");
    }
  }
  return finish("retries-once", std::to_string(repeated) + " repeated under their Idempotency-Key",
                std::move(details));
}

check_result judge_files(const std::vector<member_state>& members, bool unequal_disks) {
  std::vector<fs::path> folders;
  std::vector<std::string> details;
  std::set<std::string> chains;
  for (const auto& one : members) {
    if (!one.reached) {
      details.push_back("member " + std::to_string(one.number) +
                        " does not respond although all faults are healed");
      continue;
    }
    folders.push_back(one.wal);
    chains.insert(one.chain);
  }
  append(details, compare_folders(folders, unequal_disks));
  if (chains.size() > 1)
    details.push_back("the digests of the logs at the same index differ");
  return finish("equal-logs", std::to_string(folders.size()) + " members at rest", std::move(details));
}

/// Compares what the members made of the log, not the bytes of the log.
check_result judge_states(const std::vector<member_state>& members) {
  std::vector<std::string> details;
  const member_state* first = nullptr;
  for (const auto& one : members) {
    if (!one.reached)
      continue;
    if (one.state.empty())
      details.push_back("member " + std::to_string(one.number) + " does not report its state hash");
    else if (first && one.state != first->state)
      details.push_back("member " + std::to_string(one.number) + " holds " + one.state + ", member " +
                        std::to_string(first->number) + " holds " + first->state);
    else if (!first)
      first = &one;
  }
  return finish("equal-states", first ? first->state : "no member", std::move(details));
}

check_result judge_writers(const run_record& run, const std::vector<fenced_part>& parts) {
  constexpr std::int64_t clocks_apart = 100'000'000;
  const auto slack = run.true_clocks ? clocks_apart : std::numeric_limits<std::int64_t>::max();
  std::vector<std::string> details;
  std::size_t writes = 0;
  std::size_t samples = 0;
  for (const auto& part : parts) {
    writes += part.acknowledged.size();
    samples += part.roles.size();
    append(details, check_writers(part.acknowledged, run.terms, slack));
    if (const auto overlap = longest_overlap(part.roles); overlap.length > 0)
      details.push_back("members " + std::to_string(overlap.first) + " and " + std::to_string(overlap.second) +
                        " both reported being active for " + std::to_string(overlap.length / 1'000'000) +
                        " ms from " + instant(overlap.at));
  }
  return finish("one-writer",
                std::to_string(writes) + " acknowledged writes under " + std::to_string(run.terms.size()) +
                    " leaders, " + std::to_string(samples) + " samples",
                std::move(details));
}

check_result judge_leaders(const std::vector<fenced_part>& parts) {
  std::vector<std::string> details;
  std::size_t terms = 0;
  for (const auto& part : parts) {
    terms += part.terms.size();
    append(details, check_leaders(part.terms));
  }
  return finish("one-leader", std::to_string(terms) + " leaderships in the members' logs", std::move(details));
}

check_result judge_liveness(const liveness_record& found) {
  const auto after = " after " + std::to_string(found.took / 1'000'000) + " ms";
  if (found.failure.empty())
    return finish("liveness", "members " + found.majority + " serve every port" + after, {});
  return finish("liveness", "members " + found.majority + " are healed, but fail" + after, {found.failure});
}

/// The secrets that no log of this member may show: the password, and the token and root keys that it holds
/// at the end.
std::vector<secret> secrets_of(const member_state& member) {
  std::vector<secret> out = {{"the password", api_password}};
  const auto state = content(member.wal.parent_path() / "ha-state.json");
  out.push_back({"the cluster's token", member_of(state, "Token").value_or("")});
  for (auto& key : column(member_of(state, "Roots").value_or("[]"), "Key"))
    out.push_back({"a root's key", std::move(key)});
  return out;
}

check_result judge_secrets(const std::vector<member_state>& members) {
  std::vector<std::string> details;
  for (const auto& one : members) {
    const auto secrets = secrets_of(one);
    append(details, find_secrets(content(one.log), secrets, one.log.filename().string()));
  }
  return finish("no-secret", "logs of " + std::to_string(members.size()) + " members", std::move(details));
}

/// What clients were promised about their files, and what the members have on their disks.
void judge_uploads(const run_record& run, const std::vector<member_state>& members,
                   std::vector<check_result>& out) {
  std::vector<member_files> held;
  for (const auto& one : members) {
    if (one.reached)
      held.push_back(one.files);
  }
  const auto names = held.empty() ? 0 : held.front().tree.size();
  const auto on = " on " + std::to_string(held.size()) + " members";
  out.push_back(finish("no-lost-file", std::to_string(run.files.size()) + " operations, read back" + on,
                       check_lost_files(run.files, held)));
  out.push_back(finish("right-bytes", "downloads match their reported digest", check_right_bytes(run.files)));
  out.push_back(finish("equal-trees", std::to_string(names) + " files" + on, check_equal_trees(held)));
  out.push_back(finish("no-leftovers", "of uploads and links" + on, check_leftovers(held)));
  out.push_back(finish("whole-files", "on the disks as power cuts left them", check_whole_files(held)));
}

/// A history that is too short fails a check, but must not pass for the detection of a planted fault.
void judge_etcd(const etcd_history& all, bool must_fail, std::vector<check_result>& out) {
  const auto add = [&](const char* name, etcd_findings found) {
    if (!must_fail)
      append(found.violations, found.missing);
    out.push_back(finish(name, std::move(found.summary), std::move(found.violations)));
    out.back().lacks = found.missing.empty() ? "" : found.missing.front();
  };
  const auto replay = check_etcd_serializable(all);
  add("etcd-serializable", replay.findings);
  add("etcd-leases", check_etcd_leases(all, replay.revisions));
  add("etcd-watches", check_etcd_watches(all, replay.revisions));
}

constexpr milliseconds promised_address_gap{3000};

std::int64_t longest_address_gap(const run_record& run) {
  std::int64_t longest = 0;
  for (const auto& gap : address_gaps(run.address))
    longest = std::max(longest, gap.length);
  return longest;
}

void judge_address(const run_record& run, milliseconds allowed_gap, std::vector<check_result>& out) {
  const auto longest = longest_address_gap(run);
  out.push_back(finish("one-holder",
                       std::to_string(spells_of(run.address.samples).size()) + " acquisitions and releases",
                       check_one_holder(run.address)));
  out.push_back(finish("no-holder",
                       "unassigned for " + std::to_string(longest / 1'000'000) +
                           " ms at most while a majority was healthy",
                       check_address_gaps(run.address, allowed_gap.count() * 1'000'000)));
}

/// By what the members logged.
check_result judge_moves(const expectation& one, const run_record& run,
                         const std::vector<member_state>& members) {
  std::vector<std::string> details;
  std::string leaders;
  for (const auto& term : run.terms) {
    leaders += (leaders.empty() ? "led by " : ", ") + std::to_string(term.member);
    if (one.kind == expectation_kind::never_moved && term.member != run.terms.front().member)
      details.push_back(to_text(term));
  }
  if (one.kind == expectation_kind::never_moved)
    return finish("never-moved", leaders, std::move(details));
  const auto says_so = [&](const member_state& member) {
    return content(member.log).find("event=role_moved rule=" + one.word + " ") != std::string::npos;
  };
  if (std::none_of(members.begin(), members.end(), says_so))
    details.push_back("no member logged a switchover by rule " + one.word);
  if (one.number != 0 && (run.terms.size() != 2 || run.terms.back().member != one.number))
    details.push_back("expected one move, to member " + std::to_string(one.number));
  return finish("moved", leaders, std::move(details));
}

check_result judge_expectation(const expectation& one, const run_record& run,
                               const std::vector<failover>& all) {
  const auto writes = summarize(run.ticks, true);
  if (one.kind == expectation_kind::acknowledged) {
    std::vector<std::string> details;
    if (writes.acknowledged < one.number)
      details.push_back("expected at least " + std::to_string(one.number));
    return finish("acknowledged", std::to_string(writes.acknowledged) + " writes", std::move(details));
  }
  if (one.kind == expectation_kind::no_failed) {
    const auto failed =
        std::count_if(run.ticks.begin(), run.ticks.end(), [](const tick& each) { return each.failed; });
    std::vector<std::string> details;
    if (failed > 0)
      details.push_back(std::to_string(failed) + " requests got 5xx, or no response from a running member");
    if (failed > 0)
      append(details, run.failures);
    return finish("no-failed-request", std::to_string(run.ticks.size()) + " requests", std::move(details));
  }
  if (one.kind == expectation_kind::address_gap_below) {
    const auto bound = one.time.count();
    return finish("address-gap", "bound " + std::to_string(bound) + " ms",
                  check_address_gaps(run.address, bound * 1'000'000));
  }
  std::vector<std::string> details;
  std::int64_t longest = 0;
  for (const auto& each : all) {
    if (!each.took || *each.took > one.time.count() * 1'000'000)
      details.push_back("after '" + each.after + "' at " + instant(each.at) + ": " +
                        (each.took ? std::to_string(*each.took / 1'000'000) + " ms" : "no write any more"));
    longest = std::max(longest, each.took.value_or(0));
  }
  return finish("failover",
                std::to_string(all.size()) + " times, longest " + std::to_string(longest / 1'000'000) +
                    " ms, bound " + std::to_string(one.time.count()) + " ms",
                std::move(details));
}

check_result judge_watch(const run_record& run, time_bounds times) {
  const auto& samples = run.address.samples;
  std::vector<std::string> details;
  if (times == time_bounds::enforced)
    details = check_watched(samples, run.load_from, run.load_until);
  else if (samples.empty() || samples.front().at > run.load_from || samples.back().at < run.load_until)
    details.emplace_back("the virtual IP was not watched from the start of the load to its end");
  return finish("watched", std::to_string(samples.size()) + " samples of the virtual IP", std::move(details));
}

/// A failover without a write lasted at least until the next fault or the end of the load.
std::int64_t longest_failover(const run_record& run, const std::vector<failover>& all) {
  std::int64_t longest = 0;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto next = i + 1 < all.size() ? all[i + 1].at : run.load_until;
    longest = std::max(longest, all[i].took.value_or(next - all[i].at));
  }
  return longest;
}

void report_bound(const expectation& one, const run_record& run, judged& out) {
  const bool writes = one.kind == expectation_kind::failover_below;
  const std::string name = writes ? "failover" : "address-gap";
  const std::chrono::nanoseconds took{writes ? longest_failover(run, out.failovers)
                                             : longest_address_gap(run)};
  std::vector<std::string> details;
  if (took > std::max(one.time, hang_deadline))
    details.emplace_back("longer than the deadline");
  out.checks.push_back(
      finish(name, "longest " + std::to_string(took / milliseconds{1}) + " ms", std::move(details)));
  out.figures.push_back({name, took, one.time});
}

void judge_expectations(const scenario& what, const run_record& run, const std::vector<member_state>& members,
                        bool reported, judged& out) {
  for (const auto& one : what.expectations) {
    if (one.kind == expectation_kind::violation || one.kind == expectation_kind::true_reports)
      continue;
    if (reported &&
        (one.kind == expectation_kind::failover_below || one.kind == expectation_kind::address_gap_below))
      report_bound(one, run, out);
    else if (one.kind == expectation_kind::moved || one.kind == expectation_kind::never_moved)
      out.checks.push_back(judge_moves(one, run, members));
    else
      out.checks.push_back(judge_expectation(one, run, out.failovers));
  }
}

} // namespace

check_result finish(std::string name, std::string summary, std::vector<std::string> violations) {
  check_result out{std::move(name), violations.empty(), std::move(summary), std::move(violations)};
  for (auto line = out.details.begin(); line != out.details.end() && !out.at; ++line)
    out.at = instant_in(*line);
  return out;
}

std::vector<std::string> compare_folders(const std::vector<fs::path>& folders, bool newest_only) {
  std::vector<std::string> out;
  std::map<std::string, std::string> first;
  for (std::size_t i = 0; i < folders.size(); ++i) {
    std::map<std::string, std::string> files;
    for (const auto& entry : fs::directory_iterator(folders[i]))
      files[entry.path().filename().string()] = content(entry.path());
    if (newest_only)
      keep_newest_generation(files);
    if (i == 0) {
      first = std::move(files);
      continue;
    }
    for (const auto& [name, bytes] : first) {
      const auto at = files.find(name);
      if (at == files.end())
        out.push_back(folders[i].string() + " lacks " + name);
      else if (at->second != bytes)
        out.push_back(name + " differs between " + folders[0].string() + " and " + folders[i].string());
    }
    for (const auto& [name, bytes] : files) {
      if (!first.contains(name))
        out.push_back(folders[0].string() + " lacks " + name);
    }
  }
  return out;
}

judged judge(const scenario& what, const run_record& run, const std::vector<member_state>& members,
             const std::vector<std::string>& troubles, time_bounds times, const std::vector<check_result>& rehearsed) {
  const bool reported = times == time_bounds::reported;
  std::string must_fail;
  for (const auto& one : what.expectations) {
    if (one.kind == expectation_kind::violation)
      must_fail = one.word;
  }
  judged out;
  out.failovers = failovers(run);
  out.skipped = skipped_checks(what, run, times);
  const auto parts = fenced_parts(run);
  // A member that lacks room drops the older generation of its log.
  const bool unequal_disks = std::ranges::count(run.faults, fault_kind::small_disk, &lasting_fault::kind) > 0;
  out.checks = {judge_registers(parts), judge_additions(run, members), judge_retries(run), judge_files(members, unequal_disks),
                judge_states(members), judge_writers(run, parts), judge_leaders(parts), judge_secrets(members)};
  if (what.cluster.virtual_ip) {
    const bool relaxed = reported && must_fail != "no-holder"; // only its bound can catch that planted fault
    judge_address(run, relaxed ? hang_deadline : promised_address_gap, out.checks);
    if (relaxed) {
      out.figures.push_back(
          {"no-holder", std::chrono::nanoseconds{longest_address_gap(run)}, promised_address_gap});
      out.figures.push_back(
          {"watched", std::chrono::nanoseconds{longest_unwatched(run.address.samples)}, milliseconds{100}});
    }
  }
  if (what.files.clients > 0)
    judge_uploads(run, members, out.checks);
  if (what.etcd.clients > 0)
    judge_etcd(run.etcd, !must_fail.empty(), out.checks);
  if (what.lock_clients > 0) {
    const auto etcd = std::ranges::count(run.locks, true, &lock_hold::etcd);
    const auto held = std::to_string(std::ssize(run.locks) - etcd) + " native and " + std::to_string(etcd) + " etcd acquisitions";
    out.checks.push_back(finish("one-lock-holder", held, check_lock_exclusion(run.locks)));
    out.checks.push_back(finish("growing-tokens", held, check_fencing_tokens(run.locks)));
  }
  out.checks.push_back(finish("no-crash", "of any daemon", run.crashes));
  if (what.admin.clients > 0) {
    const auto done = std::ranges::count_if(run.administration, &admin_operation::succeeded);
    out.checks.push_back(finish("no-500", "of any request", run.internal_errors));
    out.checks.push_back(finish("really-done",
                                std::to_string(done) + " of " + std::to_string(run.administration.size()) + " commands succeeded",
                                check_administration(run.administration)));
  }
  // A must-fail scenario has to break one of the checks up to here. A cluster that only stops breaks none.
  const auto data_promises = out.checks.size();
  judge_reports(what, run.diagnosis, out);
  const auto promises = must_fail == "any" ? data_promises : out.checks.size();
  out.checks.push_back(
      finish("true-status", std::to_string(run.status.samples) + " reports compared", run.status.violations));
  if (what.cluster.virtual_ip)
    out.checks.push_back(judge_watch(run, times));
  if (run.liveness)
    out.checks.push_back(judge_liveness(*run.liveness));
  out.checks.insert(out.checks.end(), rehearsed.begin(), rehearsed.end());
  out.checks.push_back(finish("recovered", "all healed, all members serve", troubles));
  judge_expectations(what, run, members, reported, out);
  mark_inconclusive(out, what, run, static_cast<std::size_t>(std::ranges::count_if(members, &member_state::reached)));
  if (must_fail.empty()) {
    out.passed =
        std::all_of(out.checks.begin(), out.checks.end(), [](const auto& one) { return one.passed; });
    return out;
  }
  const auto last = out.checks.begin() + static_cast<std::ptrdiff_t>(promises);
  out.passed = std::any_of(out.checks.begin(), last, [&](const auto& one) {
    return !one.passed && (must_fail == "any" || one.name == must_fail);
  });
  if (!out.passed)
    out.checks.push_back({"violation", false, "a violation of " + must_fail + " was expected, and none was found", {}});
  return out;
}

} // namespace holdfast::chaos
