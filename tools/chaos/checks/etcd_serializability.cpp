#include "tools/chaos/checks/etcd_checks.hpp"
#include "tools/chaos/checks/linearizability.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::chaos {

namespace {

/// What the clients know of one revision.
struct revision_evidence {
  std::vector<const etcd_operation*> writers;
  std::vector<const etcd_operation*> readers; ///< of the state after it
  etcd_keys watched;                          ///< the most that one response delivered
  std::int64_t seen = std::numeric_limits<std::int64_t>::max();
};
using evidence_by_revision = std::map<std::int64_t, revision_evidence>;

void add_watched(const watch_response& response, evidence_by_revision& out) {
  std::map<std::int64_t, etcd_keys> parts;
  for (const auto& event : response.events)
    parts[event.modified].push_back(event);
  for (auto& [revision, events] : parts) {
    auto& known = out[revision];
    known.seen = std::min(known.seen, response.received);
    if (events.size() > known.watched.size())
      known.watched = std::move(events);
  }
}

evidence_by_revision gather_evidence(const etcd_history& all) {
  evidence_by_revision out;
  for (const auto& op : all.operations) {
    if (!op.call.ok())
      continue;
    auto& known = out[op.call.revision];
    known.seen = std::min(known.seen, op.call.returned);
    if (reports_change(op))
      known.writers.push_back(&op);
    else
      out[op.past_revision != 0 ? op.past_revision : op.call.revision].readers.push_back(&op);
  }
  for (const auto& stream : all.streams) {
    for (const auto& response : stream.responses)
      add_watched(response, out);
  }
  auto earliest = std::numeric_limits<std::int64_t>::max();
  for (auto at = out.rbegin(); at != out.rend(); ++at)
    at->second.seen = earliest = std::min(earliest, at->second.seen);
  return out;
}

class etcd_replayer {
public:
  explicit etcd_replayer(const etcd_history& all)
      : evidence_(gather_evidence(all)), last_(all.first_revision),
        has_other_writers_(all.has_other_writers) {
    for (const auto& op : all.operations) {
      if (op.call.outcome == op_outcome::unknown && op.request.verb != etcd_verb::get)
        unknown_.push_back(&op);
    }
  }

  etcd_replay run() {
    const auto unknown = unknown_.size();
    for (const auto& [revision, known] : evidence_) {
      if (revision > last_)
        advance(revision, known);
      else if (revision < last_ || !known.writers.empty() || !known.watched.empty())
        violation(fmt::format("revision {} was reported, but the empty keyspace had {}", revision, last_));
      for (const auto* reader : known.readers)
        check_response(*reader, revision + 1);
    }
    out_.findings.summary = fmt::format("{} revisions, {} of them by {} requests with an unknown outcome",
                                        out_.revisions.size(), by_unknown_, unknown);
    return std::move(out_);
  }

private:
  void violation(std::string text) { out_.findings.violation(std::move(text)); }

  void advance(std::int64_t revision, const revision_evidence& known) {
    if (const auto seen = known.writers.empty() && known.watched.empty() ? revision : revision - 1;
        seen > last_ && !has_other_writers_)
      violation(
          fmt::format("no client and no watcher saw the changes of revisions {} to {}", last_ + 1, seen));
    if (known.writers.size() > 1)
      violation(fmt::format("two changes have the same revision: {}; {}", describe(*known.writers[0]),
                            describe(*known.writers[1])));
    auto changes = known.watched;
    if (!known.writers.empty())
      changes = check_response(*known.writers.front(), revision);
    else if (!changes.empty() && !ends_lease(changes) && !claim_unknown(revision, known))
      violation(fmt::format("no request and no lease explains {}", describe(changes)));
    apply_changes(changes, state_);
    last_ = revision;
    out_.revisions[revision] = {std::move(changes), known.seen};
  }

  /// Compares the response with the model's on the current state, and returns the model's changes.
  etcd_keys check_response(const etcd_operation& op, std::int64_t next_revision) {
    auto expected = effect_of(op.request, state_, next_revision);
    if (expected.results != op.results)
      violation(fmt::format("{}: expected {}", describe(op), describe(expected.results)));
    const auto later = evidence_.lower_bound(op.call.revision + (reports_change(op) ? 0 : 1));
    if (!op.serializable && later != evidence_.end() && later->second.seen < op.call.called)
      violation(fmt::format("{}: revision {} or a later one was seen {} us before the call", describe(op),
                            later->first, (op.call.called - later->second.seen) / 1000));
    return std::move(expected.changes);
  }

  /// True if these are the deletions of all keys of one lease.
  [[nodiscard]] bool ends_lease(etcd_keys changes) const {
    const auto first = state_.find(changes.front().name);
    if (first == state_.end() || first->second.lease == 0)
      return false;
    etcd_keys expected;
    for (const auto& [name, key] : state_) {
      if (key.lease == first->second.lease)
        expected.push_back({.name = name, .modified = changes.front().modified});
    }
    std::ranges::sort(changes, {}, &etcd_key::name);
    return changes == expected;
  }

  /// A request takes effect once. Deletions can look alike, however, and then it stays open which one did.
  bool claim_unknown(std::int64_t revision, const revision_evidence& known) {
    const auto explains = [&](const etcd_operation* op) {
      return op->call.called <= known.seen &&
             effect_of(op->request, state_, revision).changes == known.watched;
    };
    const auto first = std::ranges::find_if(unknown_, explains);
    if (first == unknown_.end())
      return false;
    if (std::none_of(first + 1, unknown_.end(), explains))
      unknown_.erase(first);
    ++by_unknown_;
    return true;
  }

  evidence_by_revision evidence_;
  std::vector<const etcd_operation*> unknown_;
  std::size_t by_unknown_ = 0;
  etcd_state state_;
  std::int64_t last_;
  bool has_other_writers_;
  etcd_replay out_;
};

/// Splits requests into operations on single keys. Keys with a lease are left out, because expiry is no request.
class register_projection {
public:
  explicit register_projection(const etcd_history& all) {
    for (const auto& op : all.operations)
      add_names(op.request);
    for (const auto& op : all.operations) {
      std::size_t next = 0;
      if (op.call.outcome != op_outcome::refused && !op.serializable && op.past_revision == 0)
        add(op, op.request, next);
    }
  }

  [[nodiscard]] const history& operations() const { return out_; }
  [[nodiscard]] const std::string& name_of(std::uint32_t key) const { return names_.at(key); }

private:
  void add_names(const etcd_request& request) {
    if (request.verb == etcd_verb::put && request.lease == 0 && std::ranges::count(names_, request.key) == 0)
      names_.push_back(request.key);
    for (const auto* branch : {&request.success, &request.failure}) {
      for (const auto& inner : *branch)
        add_names(inner);
    }
  }

  /// Without a response, the writes of both branches may have happened.
  void add(const etcd_operation& op, const etcd_request& request, std::size_t& next) {
    const auto* result = next < op.results.size() ? &op.results[next++] : nullptr;
    if (request.verb != etcd_verb::txn) {
      for (std::uint32_t key = 0; key < names_.size(); ++key) {
        if (request.prefix ? names_[key].starts_with(request.key) : names_[key] == request.key)
          add_single(op.call, request, result, key);
      }
    }
    for (const bool succeeded : {true, false}) {
      if (result != nullptr && result->succeeded != succeeded)
        continue;
      for (const auto& inner : succeeded ? request.success : request.failure)
        add(op, inner, next);
    }
  }

  void add_single(const etcd_call& call, const etcd_request& request, const etcd_result* result,
                  std::uint32_t key) {
    operation one;
    one.key = key;
    one.outcome = call.outcome;
    one.called = call.called;
    one.note = call.note;
    if (call.ok())
      one.returned = call.returned;
    if (request.verb == etcd_verb::put) {
      one.kind = op_kind::put;
      one.value = std::stoull("0" + request.value);
    } else if (request.verb == etcd_verb::remove) {
      one.kind = op_kind::remove;
    } else if (result != nullptr) {
      const auto found = std::ranges::find(result->keys, names_[key], &etcd_key::name);
      one.value = found == result->keys.end() ? 0 : std::stoull("0" + found->value);
    }
    out_.push_back(std::move(one));
  }

  std::vector<std::string> names_;
  history out_;
};

/// The search may be given up, because the replay has decided already.
void check_as_registers(const etcd_history& all, etcd_findings& out) {
  const register_projection projection(all);
  const auto found = check_linearizable(projection.operations(), {.steps_per_key = 1'000'000});
  if (found.what == verdict::violated)
    out.violations.push_back(
        fmt::format("{} is not linearizable as a register", projection.name_of(found.key)));
}

void require_every_request(const etcd_history& all, etcd_findings& out) {
  const auto require = [&](std::size_t least, const char* what, auto counts) {
    const auto seen = std::ranges::count_if(all.operations, [&](const etcd_operation& op) {
      return op.call.ok() && !op.results.empty() && counts(op);
    });
    out.require(static_cast<std::size_t>(seen), least, what);
  };
  const auto transactions = [](const etcd_operation& op) {
    return std::ranges::count(op.results, etcd_verb::txn, &etcd_result::verb);
  };
  require(20, "acknowledged changes", reports_change);
  require(10, "linearizable reads",
          [](const auto& op) { return op.request.verb == etcd_verb::get && !op.serializable; });
  require(1, "deletions",
          [](const auto& op) { return op.request.verb == etcd_verb::remove && reports_change(op); });
  require(1, "compares that held",
          [](const auto& op) { return !op.request.compares.empty() && op.results.front().succeeded; });
  require(1, "compares that failed",
          [](const auto& op) { return !op.request.compares.empty() && !op.results.front().succeeded; });
  require(1, "nested transactions", [&](const auto& op) { return transactions(op) > 1; });
}

} // namespace

etcd_replay check_etcd_serializable(const etcd_history& all) {
  auto out = etcd_replayer(all).run();
  out.findings.summary = fmt::format("{} requests, {}", all.operations.size(), out.findings.summary);
  check_as_registers(all, out.findings);
  require_every_request(all, out.findings);
  return out;
}

} // namespace holdfast::chaos
