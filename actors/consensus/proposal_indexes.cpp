#include "actors/consensus/proposal_indexes.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace holdfast::consensus {

void proposal_indexes::note(std::uint64_t term, msg::proposal_id proposal, std::uint64_t index) {
  if (std::exchange(term_, term) != term)
    places_.clear();
  // The proposals of one request loop come in order, those of several nearly so.
  const auto at = places_.empty() || places_.back().proposal < proposal
                      ? places_.end()
                      : std::ranges::lower_bound(places_, proposal, {}, &place::proposal);
  if (at == places_.end() || at->proposal != proposal)
    places_.insert(at, {proposal, index});
}

msg::transaction_ptr proposal_indexes::resolve(std::uint64_t term, const msg::transaction_ptr& wanted) const {
  const auto provisional = [](const msg::precondition& one) { return msg::proposal_of(one.rev) != 0; };
  if (std::ranges::none_of(wanted->preconditions, provisional))
    return wanted;
  if (term != term_)
    return nullptr;
  auto out = std::make_shared<msg::transaction>(*wanted);
  for (auto& one : out->preconditions) {
    const auto proposal = msg::proposal_of(one.rev);
    if (proposal == 0)
      continue;
    const auto found = std::ranges::lower_bound(places_, proposal, {}, &place::proposal);
    if (found == places_.end() || found->proposal != proposal)
      return nullptr;
    one.rev = {found->index};
  }
  return out;
}

void proposal_indexes::applied(std::uint64_t index) {
  while (!places_.empty() && places_.front().index + kept_entries < index)
    places_.pop_front();
}

} // namespace holdfast::consensus
