#include "tools/chaos/checks/etcd_model.hpp"

#include "tools/chaos/checks/instant.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace holdfast::chaos {

namespace {

constexpr std::array etcd_verb_words{"get", "put", "delete", "txn"};

std::int64_t numeric_field(const etcd_key& key, etcd_field field) {
  if (field == etcd_field::created)
    return key.created;
  return field == etcd_field::modified ? key.modified : key.version;
}

/// An absent key has 0 in its numeric fields, and fails every comparison of its value.
bool compare_holds(const etcd_compare& compare, const etcd_state& state) {
  const auto found = state.find(compare.operand.name);
  const auto holds = [&compare](const auto& actual, const auto& operand) {
    return compare.greater ? actual > operand : actual == operand;
  };
  if (compare.field == etcd_field::value)
    return found != state.end() && holds(found->second.value, compare.operand.value);
  return holds(found == state.end() ? 0 : numeric_field(found->second, compare.field),
               numeric_field(compare.operand, compare.field));
}

/// Reads see the earlier writes of their transaction. Compares do not, at any depth.
struct etcd_evaluation {
  const etcd_state& before;
  etcd_state state;
  std::int64_t revision;
  etcd_effect effect{};

  void run(const etcd_request& request) {
    if (request.verb == etcd_verb::txn) {
      const bool succeeded = std::ranges::all_of(
          request.compares, [this](const auto& one) { return compare_holds(one, before); });
      effect.results.push_back({.verb = request.verb, .succeeded = succeeded});
      for (const auto& inner : succeeded ? request.success : request.failure)
        run(inner);
      return;
    }
    const auto found = matching(request);
    auto& result = effect.results.emplace_back();
    result.verb = request.verb;
    if (request.verb != etcd_verb::put)
      result.count = std::ssize(found);
    if (request.verb == etcd_verb::get || request.previous)
      result.keys = found;
    const auto changes = changes_of(request, found);
    apply_changes(changes, state);
    effect.changes.insert(effect.changes.end(), changes.begin(), changes.end());
  }

  [[nodiscard]] etcd_keys matching(const etcd_request& request) const {
    etcd_keys out;
    for (const auto& [name, key] : state) {
      if (request.prefix ? name.starts_with(request.key) : name == request.key)
        out.push_back(key);
    }
    return out;
  }

  [[nodiscard]] etcd_keys changes_of(const etcd_request& request, const etcd_keys& found) const {
    etcd_keys out;
    if (request.verb == etcd_verb::put) {
      out.push_back({.name = request.key,
                     .value = request.value,
                     .created = found.empty() ? revision : found.front().created,
                     .modified = revision,
                     .version = found.empty() ? 1 : found.front().version + 1,
                     .lease = request.lease});
    } else if (request.verb == etcd_verb::remove) {
      for (const auto& key : found)
        out.push_back({.name = key.name, .modified = revision});
    }
    return out;
  }
};

template <class Item, class Describe>
std::string bracketed(const std::vector<Item>& items, Describe describe_one) {
  std::string out;
  for (const auto& one : items)
    out += (out.empty() ? "" : ", ") + describe_one(one);
  return "[" + out + "]";
}

std::string describe_compare(const etcd_compare& one) {
  constexpr std::array fields{"value", "create", "mod", "version"};
  return fmt::format("{}({}) {} {}", fields.at(static_cast<std::size_t>(one.field)), one.operand.name,
                     one.greater ? '>' : '=',
                     one.field == etcd_field::value ? one.operand.value
                                                    : std::to_string(numeric_field(one.operand, one.field)));
}

std::string describe_request(const etcd_request& one) {
  if (one.verb == etcd_verb::txn)
    return fmt::format("if {} then {} else {}", bracketed(one.compares, describe_compare),
                       bracketed(one.success, describe_request), bracketed(one.failure, describe_request));
  return fmt::format("{} {}{}{}", etcd_verb_words.at(static_cast<std::size_t>(one.verb)), one.key,
                     one.prefix ? "*" : "", one.verb == etcd_verb::put ? "=" + one.value : "");
}

} // namespace

etcd_effect effect_of(const etcd_request& request, const etcd_state& before, std::int64_t revision) {
  etcd_evaluation evaluation{before, before, revision};
  evaluation.run(request);
  return std::move(evaluation.effect);
}

void apply_changes(const etcd_keys& changes, etcd_state& state) {
  for (const auto& change : changes) {
    if (change.is_deletion())
      state.erase(change.name);
    else
      state[change.name] = change;
  }
}

bool reports_change(const etcd_operation& op) {
  return std::ranges::any_of(op.results, [](const etcd_result& one) {
    return one.verb == etcd_verb::put || (one.verb == etcd_verb::remove && one.count > 0);
  });
}

std::string describe(const etcd_keys& keys) {
  return bracketed(keys, [](const etcd_key& one) {
    if (one.is_deletion())
      return fmt::format("{} deleted at {}", one.name, one.modified);
    return fmt::format("{}={} at {} (created {}, version {}, lease {})", one.name, one.value, one.modified,
                       one.created, one.version, one.lease);
  });
}

std::string describe(const std::vector<etcd_result>& results) {
  return bracketed(results, [](const etcd_result& one) {
    if (one.verb == etcd_verb::txn)
      return std::string(one.succeeded ? "then" : "else");
    return fmt::format("{} {} {}", etcd_verb_words.at(static_cast<std::size_t>(one.verb)), one.count,
                       describe(one.keys));
  });
}

std::string describe(const etcd_call& call) {
  constexpr std::array outcomes{"ok", "refused", "unknown"};
  return fmt::format("[{}, {}] {}{} ({})", precise_instant(call.called), precise_instant(call.returned),
                     outcomes.at(static_cast<std::size_t>(call.outcome)),
                     call.ok() ? fmt::format(" at revision {}", call.revision) : "", call.note);
}

std::string describe(const etcd_operation& op) {
  return fmt::format("{}{}{} {} {}", op.serializable ? "serializable " : "", describe_request(op.request),
                     op.past_revision != 0 ? fmt::format(" of revision {}", op.past_revision) : "",
                     describe(op.call), describe(op.results));
}

std::string describe(const lease_operation& op) {
  constexpr std::array verbs{"grant", "keep-alive", "time-to-live", "put", "revoke"};
  return fmt::format("{} of lease {} {} {}", verbs.at(static_cast<std::size_t>(op.verb)), op.lease,
                     describe(op.call), op.gone ? "gone" : fmt::format("TTL {}", op.ttl));
}

std::string describe(const watch_stream& stream) {
  return fmt::format("watcher {} of {}* from revision {} on member {}", stream.watcher, stream.prefix,
                     stream.from, stream.member);
}

} // namespace holdfast::chaos
