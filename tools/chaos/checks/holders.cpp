#include "tools/chaos/checks/holders.hpp"

#include "tools/chaos/checks/instant.hpp"

#include <algorithm>

namespace holdfast::chaos {

namespace {

constexpr std::int64_t one_ms = 1'000'000;
constexpr std::size_t most_violations = 20;
/// The kernel promises to drop an address so long after its guard stood still.
constexpr std::int64_t kernel_limit = 3000 * one_ms;
/// A guard that wakes first takes the address off, once the kernel lets it run.
constexpr std::int64_t waking = 100 * one_ms;
constexpr std::int64_t longest_gap = 100 * one_ms;

bool stands_still(const frozen_host& host, std::int64_t at) {
  return host.from <= at && at < host.until;
}

bool left_behind(const frozen_host& host, std::int64_t at) {
  const auto awake = host.until > at ? at : host.until + waking;
  return host.from <= at && at <= std::min(awake, host.from + kernel_limit);
}

/// The samples without the members whose hosts at that time were as `told` says.
std::vector<holder_sample> samples_but(const holder_record& of,
                                       bool (*told)(const frozen_host&, std::int64_t)) {
  auto out = of.samples;
  for (auto& sample : out)
    std::erase_if(sample.holders, [&](unsigned member) {
      return std::any_of(of.frozen.begin(), of.frozen.end(),
                         [&](const auto& host) { return host.member == member && told(host, sample.at); });
    });
  return out;
}

} // namespace

std::vector<holder_spell> spells_of(const std::vector<holder_sample>& samples) {
  std::vector<holder_spell> out;
  for (const auto& sample : samples) {
    if (!out.empty())
      out.back().until = sample.at;
    if (out.empty() || out.back().holders != sample.holders)
      out.push_back({sample.at, sample.at, sample.holders});
  }
  return out;
}

std::vector<std::string> check_one_holder(const holder_record& of) {
  std::vector<std::string> out;
  for (const auto& spell : spells_of(samples_but(of, left_behind))) {
    if (spell.holders.size() < 2 || out.size() == most_violations)
      continue;
    auto text = "at " + instant(spell.from) + " the virtual IP is on members";
    for (const auto member : spell.holders)
      text += " " + std::to_string(member);
    out.push_back(text + ", for " + std::to_string((spell.until - spell.from) / one_ms) + " ms");
  }
  return out;
}

std::vector<address_gap> address_gaps(const holder_record& of) {
  std::vector<address_gap> out;
  for (const auto& spell : spells_of(samples_but(of, stands_still))) {
    if (!spell.holders.empty())
      continue;
    for (std::size_t i = 0; i < of.health.size(); ++i) {
      const auto ends = i + 1 < of.health.size() ? of.health[i + 1].at : spell.until;
      const auto from = std::max(spell.from, of.health[i].at);
      const auto until = std::min(spell.until, ends);
      if (of.health[i].majority && until > from)
        out.push_back({from, until - from});
    }
  }
  return out;
}

std::vector<std::string> check_address_gaps(const holder_record& of, std::int64_t longest) {
  std::vector<std::string> out;
  for (const auto& one : address_gaps(of)) {
    if (one.length > longest && out.size() < most_violations)
      out.push_back("from " + instant(one.at) + " on no member held the virtual IP for " +
                    std::to_string(one.length / one_ms) + " ms although a majority was healthy");
  }
  return out;
}

std::vector<std::string> check_watched(const std::vector<holder_sample>& samples, std::int64_t from,
                                       std::int64_t until) {
  std::vector<std::string> out;
  auto last = from;
  const auto look = [&](std::int64_t at) {
    if (at - last > longest_gap && out.size() < most_violations)
      out.push_back("at " + instant(last) + " the virtual IP was not monitored for " +
                    std::to_string((at - last) / one_ms) + " ms");
    last = std::max(last, at);
  };
  for (const auto& sample : samples)
    look(sample.at);
  look(until);
  return out;
}

std::int64_t longest_unwatched(const std::vector<holder_sample>& samples) {
  std::int64_t longest = 0;
  for (std::size_t i = 1; i < samples.size(); ++i)
    longest = std::max(longest, samples[i].at - samples[i - 1].at);
  return longest;
}

} // namespace holdfast::chaos
