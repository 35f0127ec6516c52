// At which index this leader appended each proposal that others may be planned over (architecture §5).
//
// A provisional revision is resolved only in the term in which its proposal was appended. A leader never replaces an entry
// of its own term. So wherever the later entry is committed, the entry at that index is that proposal and no other, and an
// object with that revision is what the proposal wrote.
//
// Pure: one owner.
#pragma once

#include "store/transaction.hpp"

#include <cstdint>
#include <deque>

namespace holdfast::consensus {

class proposal_indexes {
public:
  /// So many entries after it was applied a proposal is still known: its writer has heard the index by then.
  static constexpr std::uint64_t kept_entries = 1024;

  /// The proposal was appended. One that is known keeps its first index.
  void note(std::uint64_t term, msg::proposal_id proposal, std::uint64_t index);
  /// What to append in that term in place of `wanted`, which is returned itself when it has no provisional revision.
  /// Null: it names a proposal that was not appended in that term, or is forgotten.
  [[nodiscard]] msg::transaction_ptr resolve(std::uint64_t term, const msg::transaction_ptr& wanted) const;
  /// Everything up to this index is applied.
  void applied(std::uint64_t index);

private:
  struct place {
    msg::proposal_id proposal = 0;
    std::uint64_t index = 0;
  };

  std::uint64_t term_ = 0;
  std::deque<place> places_; ///< of that term; ids ascend
};

} // namespace holdfast::consensus
