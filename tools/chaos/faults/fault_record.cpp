#include "tools/chaos/faults/fault_record.hpp"

#include <fmt/format.h>

#include <tuple>

namespace holdfast::chaos {

bool update_faults(std::vector<lasting_fault>& record, std::vector<lasting_fault> present, std::int64_t now) {
  const auto identity = [](const lasting_fault& one) {
    return std::tie(one.kind, one.member, one.other, one.amount, one.name);
  };
  bool changed = false;
  for (auto& known : record) {
    if (known.until != lasting_fault::open)
      continue;
    if (std::erase_if(present, [&](const lasting_fault& one) { return identity(one) == identity(known); }) ==
        0) {
      known.until = now;
      changed = true;
    }
  }
  for (auto& one : present) {
    one.from = now;
    one.until = lasting_fault::open;
    record.push_back(std::move(one));
    changed = true;
  }
  return changed;
}

std::string to_text(const lasting_fault& fault) {
  const auto member = "member " + std::to_string(fault.member);
  switch (fault.kind) {
  case fault_kind::down:
    return member + " is down";
  case fault_kind::paused:
    return member + " is paused";
  case fault_kind::disconnected:
    return member + " is disconnected";
  case fault_kind::blocked:
    return fmt::format("{} cannot send to member {}", member, fault.other);
  case fault_kind::lossy:
    return fmt::format("{} loses {}% of its packets", member, fault.amount);
  case fault_kind::slow_link:
    return member + " has slow links";
  case fault_kind::slow_disk:
    return fmt::format("{} needs {} ms for a sync", member, fault.amount);
  case fault_kind::full_disk:
    return member + " has a full disk";
  case fault_kind::small_disk:
    return fmt::format("{} has a disk of only {} MiB", member, fault.amount);
  case fault_kind::wrong_clock:
    return fmt::format("{} has a clock error of {:+} s", member, fault.amount / 1000);
  case fault_kind::other:
    break;
  }
  return member + ": " + fault.name;
}

} // namespace holdfast::chaos
