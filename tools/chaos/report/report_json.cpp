#include "tools/chaos/report/report.hpp"

#include "tools/chaos/checks/etcd_model.hpp"
#include "tools/chaos/report/moment.hpp"
#include "tools/chaos/scenario/scenario_words.hpp"
#include "util/json_fields.hpp"

namespace holdfast::chaos {

namespace {

void add_line(std::string& out, const char* kind, const auto&... fields) {
  out += json::encode_object("kind", kind, fields...) + '\n';
}

const char* name_of(op_outcome outcome) {
  return outcome == op_outcome::ok ? "ok" : outcome == op_outcome::refused ? "refused" : "unknown";
}

const char* name_of(op_kind kind) {
  static constexpr const char* names[] = {"put", "conditional_put", "get", "delete"};
  return names[static_cast<int>(kind)];
}

void add_additions(std::string& out, const char* into, const std::vector<addition>& all, std::int64_t zero) {
  for (const auto& one : all)
    add_line(out, "addition", "into", into, "id", static_cast<std::int64_t>(one.id), "outcome",
             name_of(one.outcome), "attempts", one.attempts, "called_ns", one.called - zero, "returned_ns",
             one.returned - zero, "note", one.note);
}

void add_files(std::string& out, const std::vector<file_operation>& all, std::int64_t zero) {
  static constexpr const char* names[] = {"put", "get", "delete"};
  for (const auto& one : all)
    add_line(out, "file", "operation", names[static_cast<int>(one.kind)], "path", one.path, "digest",
             one.digest, "outcome", name_of(one.outcome), "called_ns", one.called - zero, "note", one.note);
}

void add_etcd(std::string& out, const etcd_history& all, std::int64_t zero) {
  const auto add = [&](const char* kind, std::int64_t at, const std::string& what) {
    add_line(out, kind, "at_ns", at - zero, "what", what);
  };
  for (const auto& op : all.operations)
    add("etcd_operation", op.call.called, describe(op));
  for (const auto& op : all.leases)
    add("etcd_lease", op.call.called, describe(op));
  for (const auto& one : all.compactions)
    add("etcd_compaction", one.call.called, "to revision " + std::to_string(one.revision) + " " + describe(one.call));
  for (const auto& stream : all.streams) {
    for (const auto& one : stream.responses) {
      const auto notice = one.canceled ? "canceled, compacted at " + std::to_string(one.compact_revision)
                                       : "progress to " + std::to_string(one.progress);
      add("etcd_watch", one.received, describe(stream) + ": " + (one.events.empty() ? notice : describe(one.events)));
    }
  }
}

/// Who has the virtual address, each time that changes.
void add_holders(std::string& out, const std::vector<holder_sample>& samples, std::int64_t zero) {
  for (const auto& spell : spells_of(samples)) {
    std::string members;
    for (const auto member : spell.holders)
      members += (members.empty() ? "" : ",") + std::to_string(member);
    add_line(out, "holder", "at_ns", spell.from - zero, "members", members);
  }
}

} // namespace

std::string json_lines(const run_outcome& run) {
  std::string out;
  const auto& record = run.record;
  const auto zero = record.load_from;
  for (const auto& event : record.events)
    add_line(out, "event", "at_ns", event.at - zero, "what", event.what, "harms_active", event.harms_active,
             "fault", event.took_effect && event.act ? fault_name(*event.act) : "");
  const auto end_of = [zero](std::int64_t at) { return at != lasting_fault::open ? std::optional(at - zero) : std::nullopt; };
  for (const auto& one : record.faults)
    add_line(out, "fault", "from_ns", one.from - zero, "until_ns", end_of(one.until), "what", to_text(one));
  for (const auto& one : record.findings)
    add_line(out, "finding", "from_ns", one.from - zero, "until_ns", end_of(one.until), "member", one.reporter, "what", to_text(one));
  for (const auto& term : record.terms)
    add_line(out, "term", "at_ns", term.at - zero, "what", to_text(term));
  for (const auto& op : record.registers)
    add_line(out, "operation", "operation", name_of(op.kind), "client", op.client, "key", op.key, "value",
             static_cast<std::int64_t>(op.value), "expected", static_cast<std::int64_t>(op.expected),
             "outcome", name_of(op.outcome), "called_ns", op.called - zero, "returned_ns",
             op.outcome != op_outcome::unknown ? std::optional(op.returned - zero) : std::nullopt, "note",
             op.note);
  add_additions(out, "set", record.set, zero);
  add_additions(out, "list", record.appended, zero);
  add_files(out, record.files, zero);
  add_etcd(out, record.etcd, zero);
  for (const auto& sample : record.roles)
    add_line(out, "role", "asked_ns", sample.asked - zero, "answered_ns", sample.answered - zero, "member",
             sample.member, "active", sample.active, "reached", sample.reached);
  add_holders(out, record.address.samples, zero);
  for (const auto& check : run.verdict.checks)
    add_line(out, "check", "name", check.name, "passed", check.passed, "summary", check.summary, "details", check.details);
  for (const auto& check : run.verdict.checks) {
    if (check.is_inconclusive())
      add_line(out, "skip", "names", check.name, "reason", check.lacks);
  }
  for (const auto& one : run.verdict.skipped)
    add_line(out, "skip", "names", one.names, "reason", one.reason);
  add_line(out, "verdict", "scenario", run.what.file, "seed", static_cast<std::int64_t>(run.seed), "passed",
           run.passed(), "error", run.error);
  return out;
}

} // namespace holdfast::chaos
