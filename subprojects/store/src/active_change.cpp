#include "store/active_change.hpp"

#include "store/cluster_records.hpp"
#include "store/member_digest.hpp"
#include "util/json_fields.hpp"

#include <fmt/format.h>

namespace holdfast::msg {

namespace {

constexpr std::string_view change_keys = "change/";

} // namespace

std::vector<stored_change> read_active_changes(const object_view& view) {
  std::vector<stored_change> out;
  view.scan(cluster_prefix, change_keys, [&out](std::string_view key, const object_ref& object) {
    if (!key.starts_with(change_keys))
      return false;
    if (auto change = json::decode<active_change>(object->json))
      out.push_back({std::string(key), object->rev.value, std::move(*change)});
    return true;
  });
  return out;
}

transaction append_active_change(const std::vector<stored_change>& stored, const active_change& change) {
  std::uint64_t last = 0; // not the term, which starts again after a restore
  if (!stored.empty()) {
    const auto digits = std::string_view(stored.back().key).substr(change_keys.size());
    std::from_chars(digits.data(), digits.data() + digits.size(), last);
  }
  const std::string prefix(cluster_prefix);
  const auto key = fmt::format("{}{:012}", change_keys, last + 1);
  transaction out;
  out.preconditions.push_back(
      {prefix, key, expectation::absent, {}}); // an attempt of unknown outcome is repeated
  for (std::size_t at = 0; at + active_changes_kept <= stored.size(); ++at)
    out.mutations.push_back({prefix, stored[at].key, std::nullopt});
  out.mutations.push_back({prefix, key, json::encode(change)});
  return out;
}

std::string describe_cause(const active_change& change) {
  const auto& from = change.from_name;
  const auto reason = change.reason.empty() ? "" : ": " + change.reason;
  if (change.cause == cause_start)
    return change.to_name + " was elected after its start";
  if (change.cause == cause_quorum)
    return "an election after a loss of quorum";
  if (change.cause == cause_lost)
    return from + " became unreachable";
  if (rule_number(change.cause) != 0)
    return fmt::format("{} transferred it by rule {}{}", from, change.cause, reason);
  if (change.cause != "asked")
    return fmt::format("{} transferred it ({}){}", from, change.cause, reason);
  return from + " transferred it" + (change.user.empty() ? "" : " at the request of " + change.user) + reason;
}

std::string describe(const active_change& change) {
  const bool started = change.cause == cause_start;
  const auto ms = change.outage_ms;
  const auto outage = fmt::format("; writes stopped for {}{}", started ? "at least " : "",
                                  ms < 1000 ? fmt::format("{} ms", ms)
                                            : fmt::format("{:.1f} s", static_cast<double>(ms) / 1000));
  if (change.from_id.empty())
    return change.to_name + " is active";
  if (change.from_id == change.to_id)
    return change.to_name + " is active again after " +
           (started                        ? "its start"
            : change.cause == cause_quorum ? "a loss of quorum"
                                           : "an election") +
           outage;
  return fmt::format("active role moved from {} to {}: {}{}{}", change.from_name, change.to_name,
                     change.cause == cause_lost ? "an election, because " : "", describe_cause(change),
                     outage);
}

} // namespace holdfast::msg
