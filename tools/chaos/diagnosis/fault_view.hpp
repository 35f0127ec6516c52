// Questions to the record of faults, about one moment or about the time shortly before it. Pure.
#pragma once

#include "tools/chaos/faults/fault_record.hpp"

#include <initializer_list>
#include <set>

namespace holdfast::chaos {

class fault_view {
public:
  enum class period : std::uint8_t {
    present,
    recent, ///< also faults that have ended, for as long as a finding may still measure them
  };
  fault_view(const std::vector<lasting_fault>& record, std::set<unsigned> members, std::int64_t now,
             period which);

  [[nodiscard]] const std::vector<lasting_fault>& faults() const { return faults_; }
  [[nodiscard]] const std::set<unsigned>& members() const { return members_; }
  [[nodiscard]] bool has(unsigned member, std::initializer_list<fault_kind> kinds) const;
  /// It runs, and nothing but a blocked link keeps its messages from the others, or theirs from it.
  [[nodiscard]] bool communicates(unsigned member) const;
  /// In either direction.
  [[nodiscard]] bool is_blocked(unsigned one, unsigned other) const;
  /// The members that it certainly hears, directly or through others, and itself. Empty unless it communicates.
  [[nodiscard]] std::set<unsigned> reach_of(unsigned member) const;

private:
  std::vector<lasting_fault> faults_;
  std::set<unsigned> members_;
};

} // namespace holdfast::chaos
