#include "findings/findings_clock.hpp"

#include "store/clock_offsets.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

namespace holdfast::findings {

namespace {

constexpr std::int64_t skew_warning_ms = 10'000;

bool has_clock_fault(const examined_member& member) {
  return member.health.able.is_faulty(msg::part::clock);
}

/// Half the time of the call is uncertain in this measurement.
std::int64_t skew_from_client_ms(const examined_member& member) {
  return member.skew_ms -
         std::clamp(member.skew_ms, -std::abs(member.answer_ms) / 2, std::abs(member.answer_ms) / 2);
}

bool reported_itself(const examined_member& member) {
  return member.error.empty() && !member.second_hand;
}

bool is_measured(const msg::peer_health& row) {
  return row.clock_error_us.value_or(-1) >= 0;
}

/// Members measure only those that they hear directly. The clocks of the rest may outvote these.
std::string compared_by(const msg::member_health& witness) {
  std::size_t all = 1;
  std::size_t measured = 1;
  for (const auto& row : witness.members) {
    if (row.consensus_id == witness.consensus_id)
      continue;
    ++all;
    measured += is_measured(row) ? 1U : 0U;
  }
  return measured == all ? "the other members'"
                         : fmt::format("the other members' (only {} of {} clocks compared)", measured, all);
}

finding skew_finding(const examined_member& member, std::int64_t ahead_ms, std::string_view reference) {
  const std::chrono::milliseconds ahead{ahead_ms};
  const auto offset =
      std::chrono::abs(ahead) >= std::chrono::hours(1)
          ? msg::describe_clock(ahead)
          : fmt::format("its clock is {:.1f} s {}", static_cast<double>(std::abs(ahead_ms)) / 1000,
                        ahead_ms > 0 ? "ahead of" : "behind");
  return {"clock-skew", msg::exceeds_clock_limit(ahead) ? severity::error : severity::warning, member.id,
          fmt::format("{} {}{}", offset, reference,
                      has_clock_fault(member)
                          ? ", so it misjudges when tokens expire and avoids the active role"
                          : ""),
          clock_remedy};
}

/// A member whose clock is far ahead refuses the client's token, so the others must report it.
std::optional<finding> witnessed_skew(const examined_member& member,
                                      const std::vector<examined_member>& members) {
  bool measured = false;
  for (const auto& witness : members) {
    const auto skew = measured_skew_ms(witness.health, member.id);
    if (skew && msg::exceeds_clock_limit(std::chrono::milliseconds(*skew)))
      return skew_finding(member, *skew, compared_by(witness.health));
    measured = measured || skew.has_value();
  }
  if (reports_expired_token(member.error))
    return finding{"clock-skew", measured ? severity::warning : severity::error, member.id,
                   refuses_valid_token, clock_remedy};
  return std::nullopt;
}

std::optional<finding> own_skew(const examined_member& member, bool trusts_client) {
  if (const auto skew = measured_skew_ms(member.health, member.id).value_or(0);
      std::abs(skew) > skew_warning_ms)
    return skew_finding(member, skew, compared_by(member.health));
  if (const auto skew = skew_from_client_ms(member); trusts_client && std::abs(skew) > skew_warning_ms)
    return skew_finding(member, skew, "the clock here");
  return std::nullopt;
}

} // namespace

std::optional<std::int64_t> measured_skew_ms(const msg::member_health& witness, const std::string& id) {
  std::optional<std::int64_t> subject;
  std::vector<std::int64_t> clocks;
  const auto take = [&](const std::string& member, const msg::capability& able, std::int64_t offset_ms) {
    if (member == id)
      subject = offset_ms;
    if (!able.is_faulty(msg::part::clock))
      clocks.push_back(offset_ms);
  };
  take(witness.consensus_id, witness.able, 0);
  for (const auto& row : witness.members) {
    if (row.consensus_id != witness.consensus_id && is_measured(row))
      take(row.consensus_id, row.able, row.clock_offset_us.value_or(0) / 1000);
  }
  if (!subject || clocks.empty())
    return std::nullopt;
  std::ranges::sort(clocks);
  const auto from_lower = *subject - clocks[(clocks.size() - 1) / 2];
  const auto from_upper = *subject - clocks[clocks.size() / 2];
  return std::abs(from_lower) > std::abs(from_upper) ? from_lower : from_upper;
}

void examine_clocks(const std::vector<examined_member>& members, std::vector<finding>& out) {
  // `doctor` may run on the host with the wrong clock.
  const bool trusts_client = std::ranges::none_of(members, [](const examined_member& one) {
    const bool is_wrong =
        has_clock_fault(one) || std::abs(measured_skew_ms(one.health, one.id).value_or(0)) > skew_warning_ms;
    return reported_itself(one) && is_wrong && std::abs(skew_from_client_ms(one)) <= skew_warning_ms;
  });
  for (const auto& member : members) {
    if (auto found =
            reported_itself(member) ? own_skew(member, trusts_client) : witnessed_skew(member, members))
      out.push_back(std::move(*found));
    for (const auto& error : member.health.errors) {
      if (error.event == "clock_skew") // from the standby of a pair
        out.push_back({"clock-skew", severity::error, member.id, error.reason, clock_remedy});
    }
  }
}

} // namespace holdfast::findings
