#include "objects/proposed/proposed_writes.hpp"

#include "store/cluster_records.hpp"
#include "store/proposal_ids.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::api {
namespace {

/// `replay` seals what changes secrets or the cluster's settings, and may propose it later and more than once.
bool worth_showing(const msg::transaction& tx) {
  const auto sealed = [](const msg::mutation& one) {
    return one.prefix == msg::cluster_secrets_prefix || one.prefix == msg::cluster_prefix;
  };
  return !tx.mutations.empty() && tx.mutations.size() <= proposed_writes::most_shown &&
         std::ranges::none_of(tx.mutations, sealed);
}

/// The index in place of a provisional revision, once its write is applied.
msg::revision settled_revision(const msg::precondition& expected, const plan_basis& basis) {
  if (msg::proposal_of(expected.rev) == 0)
    return expected.rev;
  const auto& shown = basis.view->shown();
  const auto found = shown.find(place_of(expected.prefix, expected.key));
  const bool applied = found != shown.end() && found->second.source.rev() == expected.rev &&
                       found->second.source.write->index != 0;
  return applied ? msg::revision{found->second.source.write->index} : expected.rev;
}

void expect_as_proposed(msg::transaction& tx, const proposed_object& object) {
  const auto& change = object.change();
  const auto expect = change.json ? msg::expectation::revision : msg::expectation::absent;
  const auto rev = change.json ? object.rev() : msg::revision{};
  const auto says_so = [&](const msg::precondition& one) {
    return one.expect == expect && one.rev == rev && one.key == change.key && one.prefix == change.prefix;
  };
  if (std::ranges::none_of(tx.preconditions, says_so))
    tx.preconditions.push_back({change.prefix, change.key, expect, rev});
}

} // namespace

std::vector<proposed_write_ptr> plan_basis::writes_seen() const {
  std::vector<proposed_write_ptr> out;
  for (const auto& [place, shown] : view->shown())
    out.push_back(shown.source.write);
  return out;
}

plan_basis proposed_writes::over(msg::view_ptr committed) const {
  return {std::make_shared<const proposed_view>(std::move(committed), table_), version_};
}

plan_basis proposed_writes::committed_alone(msg::view_ptr committed) {
  return {std::make_shared<const proposed_view>(std::move(committed), proposed_table{}), std::nullopt};
}

bool proposed_writes::holds(const msg::precondition& expected, const plan_basis& basis,
                            const msg::object_view& committed) const {
  std::optional<msg::revision> now;
  if (const auto* proposed = table_.find(sought_place(expected.prefix, expected.key).text())) {
    if (proposed->change().json)
      now = proposed->rev();
  } else if (const auto stored = committed.get(expected.prefix, expected.key)) {
    now = stored->rev;
  }
  if (expected.expect == msg::expectation::revision)
    return now == settled_revision(expected, basis);
  return now.has_value() == (expected.expect == msg::expectation::exists);
}

proposed_writes::verdict proposed_writes::judge(const msg::transaction& tx, const plan_basis& basis,
                                                const msg::object_view* committed) const {
  const auto still_holds = [&](const msg::precondition& one) { return holds(one, basis, *committed); };
  if (!current(basis) && !std::ranges::all_of(tx.preconditions, still_holds))
    return {true, nullptr};
  const auto& seen = basis.view->shown();
  const bool has_room = seen.size() <= most_expected && tx.preconditions.size() <= most_expected;
  verdict out;
  for (const auto& [place, shown] : seen) {
    const auto& write = shown.source.write;
    if (write->index != 0)
      continue;
    if (write->withdrawn)
      return {true, nullptr};
    // A precondition on a version that is replaced already would fail, though the plan does not ask for one.
    const auto* newest = table_.find(place);
    if (!has_room || newest == nullptr || newest->write != write)
      out.wait_for = end_of(write);
  }
  return out;
}

proposed_write_ptr proposed_writes::add(msg::transaction tx, plan_basis basis) {
  const auto write = std::make_shared<proposed_write>();
  for (auto& one : tx.preconditions)
    one.rev = settled_revision(one, basis);
  for (const auto& [place, shown] : basis.view->shown()) {
    if (shown.source.write->index != 0)
      continue;
    expect_as_proposed(tx, shown.source);
    shown.source.write->followers.push_back(write);
  }
  basis = {}; // so the table is changed in place, unless another plan holds it
  tx.proposal = worth_showing(tx) ? msg::fresh_proposal_id() : 0;
  write->tx = std::make_shared<const msg::transaction>(std::move(tx));
  if (write->tx->proposal == 0)
    return write;
  ++version_;
  const auto& mutations = write->tx->mutations;
  write->replaced.resize(mutations.size());
  for (std::size_t i = 0; i < mutations.size(); ++i) {
    const sought_place sought(mutations[i].prefix, mutations[i].key);
    const auto place = sought.text();
    if (auto* newest = table_.find_for_update(place)) {
      write->replaced[i] = {newest->write, newest->mutation};
      *newest = {write, i};
    } else {
      table_.insert_new(pmap::shared_string{place}, {write, i});
    }
  }
  return write;
}

void proposed_writes::end(const proposed_write_ptr& write, std::uint64_t index) {
  ++version_;
  write->index = index;
  if (index == 0)
    withdraw(write);
  else
    take_out(*write);
  write->followers = {};
  write->answered.complete();
}

// The newest first, so that each gives its objects back to the one before it.
void proposed_writes::withdraw(const proposed_write_ptr& failed) {
  std::vector<proposed_write_ptr> lost{failed};
  for (std::size_t i = 0; i < lost.size(); ++i) {
    for (const auto& weak : std::exchange(lost[i]->followers, {})) {
      if (auto follower = weak.lock(); follower && follower->open())
        lost.push_back(std::move(follower));
    }
  }
  std::ranges::sort(lost, std::greater{}, [](const proposed_write_ptr& one) { return one->tx->proposal; });
  for (const auto& one : lost) {
    one->withdrawn = true;
    take_out(*one);
  }
}

void proposed_writes::take_out(const proposed_write& write) {
  for (auto i = write.replaced.size(); i-- > 0;) {
    const auto& change = write.tx->mutations[i];
    const sought_place sought(change.prefix, change.key);
    const auto place = sought.text();
    const auto* newest = table_.find(place);
    if (newest == nullptr || newest->write.get() != &write)
      continue;
    const auto before = write.index == 0 ? write.replaced[i].write.lock() : nullptr;
    if (before && before->open())
      *table_.find_for_update(place) = {before, write.replaced[i].mutation};
    else
      table_.erase(place);
  }
}

completion_ptr proposed_writes::under_way(const std::vector<std::string>& places) const {
  for (const auto& place : places) {
    if (const auto* newest = table_.find(place))
      return end_of(newest->write);
  }
  return nullptr;
}

} // namespace holdfast::api
