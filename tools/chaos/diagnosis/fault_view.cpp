#include "tools/chaos/diagnosis/fault_view.hpp"

#include <algorithm>
#include <chrono>
#include <map>

namespace holdfast::chaos {

using namespace std::chrono_literals;

namespace {

/// Loss, the time of syncs and the lag of the event loop are measured over windows.
std::chrono::nanoseconds measured_for(fault_kind kind) {
  static const std::map<fault_kind, std::chrono::seconds> windows{
      {fault_kind::lossy, 35s}, {fault_kind::slow_disk, 70s}, {fault_kind::paused, 25s}};
  return windows.contains(kind) ? windows.at(kind) : 10s;
}

} // namespace

fault_view::fault_view(const std::vector<lasting_fault>& record, std::set<unsigned> members, std::int64_t now,
                       period which)
    : members_(std::move(members)) {
  std::ranges::copy_if(record, std::back_inserter(faults_), [&](const lasting_fault& one) {
    return one.from <= now &&
           one.until > now - (which == period::recent ? measured_for(one.kind).count() : 0);
  });
}

bool fault_view::has(unsigned member, std::initializer_list<fault_kind> kinds) const {
  return std::ranges::any_of(faults_, [&](const lasting_fault& one) {
    return one.member == member && std::ranges::count(kinds, one.kind) > 0;
  });
}

bool fault_view::communicates(unsigned member) const {
  using enum fault_kind;
  return members_.contains(member) && !has(member, {down, paused, disconnected, lossy, slow_link, other});
}

bool fault_view::is_blocked(unsigned one, unsigned other) const {
  return std::ranges::any_of(faults_, [&](const lasting_fault& fault) {
    return fault.kind == fault_kind::blocked &&
           std::minmax(fault.member, fault.other) == std::minmax(one, other);
  });
}

std::set<unsigned> fault_view::reach_of(unsigned member) const {
  if (!communicates(member))
    return {};
  std::set<unsigned> reached{member};
  for (std::vector<unsigned> open{member}; !open.empty();) {
    const auto from = open.back();
    open.pop_back();
    for (const auto to : members_) {
      if (communicates(to) && !is_blocked(from, to) && reached.insert(to).second)
        open.push_back(to);
    }
  }
  return reached;
}

} // namespace holdfast::chaos
