#include "tools/chaos/checks/locks.hpp"

#include "tools/chaos/checks/instant.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace holdfast::chaos {

namespace {

std::string describe_hold(const lock_hold& one) {
  return fmt::format("client {} held the {} lock from {} to {} with the token {}", one.client,
                     one.etcd ? "etcd" : "native", precise_instant(one.from), precise_instant(one.until),
                     one.token);
}

/// Compares each hold with the earlier one of the same lock that has the highest `rank`.
std::vector<std::string> check_succession(std::vector<lock_hold> holds, std::int64_t lock_hold::*rank,
                                          bool (*conflicts)(const lock_hold& earlier,
                                                            const lock_hold& later)) {
  constexpr std::size_t most = 20;
  std::erase_if(holds, [](const lock_hold& one) { return one.until <= one.from; });
  std::ranges::sort(holds, {}, [](const lock_hold& one) { return std::pair(one.etcd, one.from); });
  std::vector<std::string> out;
  const lock_hold* highest = nullptr;
  for (const auto& one : holds) {
    const bool follows = highest != nullptr && highest->etcd == one.etcd;
    if (follows && conflicts(*highest, one) && out.size() < most)
      out.push_back(describe_hold(one) + ", although " + describe_hold(*highest));
    if (!follows || one.*rank > highest->*rank)
      highest = &one;
  }
  return out;
}

} // namespace

std::vector<std::string> check_lock_exclusion(const std::vector<lock_hold>& holds) {
  return check_succession(holds, &lock_hold::until, [](const lock_hold& earlier, const lock_hold& later) {
    return later.from < earlier.until;
  });
}

std::vector<std::string> check_fencing_tokens(const std::vector<lock_hold>& holds) {
  return check_succession(holds, &lock_hold::token, [](const lock_hold& earlier, const lock_hold& later) {
    return later.token <= earlier.token;
  });
}

} // namespace holdfast::chaos
