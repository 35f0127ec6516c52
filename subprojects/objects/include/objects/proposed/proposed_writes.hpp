// The writes of this API that are proposed and not yet answered, so that the next ones are planned over them and do not lose
// against them (architecture §5).
//
// Nothing in here is believed. A transaction leaves only when each proposed object that its plan saw is applied by then, or is one
// of its preconditions, which every member judges at the commit. What else this table gets wrong (writers that it does not know,
// repeats under an idempotency key, an outcome that is unknown) costs a conflict and another plan.
//
// Pure: one owner.
#pragma once

#include "objects/proposed/completion.hpp"
#include "objects/proposed/object_turns.hpp"
#include "objects/proposed/proposed_view.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace holdfast::api {

/// What one plan is made over.
struct plan_basis {
  std::shared_ptr<const proposed_view> view;
  std::optional<std::uint64_t> version; ///< of the table in it; nothing: it shows what is committed alone

  /// The writes whose objects it has shown.
  [[nodiscard]] std::vector<proposed_write_ptr> writes_seen() const;
};

class proposed_writes {
public:
  /// A write of more objects is not shown to later plans.
  static constexpr std::size_t most_shown = 256;
  /// A plan that saw more proposed objects, or has more preconditions, gets no further ones: it waits.
  static constexpr std::size_t most_expected = 256;

  struct verdict {
    bool outdated = false;   ///< it would fail: plan again
    completion_ptr wait_for; ///< else, when not null: ask again after that
  };

  /// `committed` with all writes under way on top. It must be the newest view of this node.
  [[nodiscard]] plan_basis over(msg::view_ptr committed) const;
  [[nodiscard]] static plan_basis committed_alone(msg::view_ptr committed);
  /// Whether no write came or went since `basis` was taken.
  [[nodiscard]] bool current(const plan_basis& basis) const { return basis.version == version_; }

  /// Whether `tx` may be proposed now. `committed` is the newest view of this node; it may be null while current().
  [[nodiscard]] verdict judge(const msg::transaction& tx, const plan_basis& basis,
                              const msg::object_view* committed) const;
  /// Takes a transaction that judge() has just let pass. The caller proposes the `tx` of the result at once, and calls
  /// end() whatever becomes of it. Later plans see it unless its `proposal` is 0.
  [[nodiscard]] proposed_write_ptr add(msg::transaction tx, plan_basis basis);
  /// `index`: where it was applied. 0: it was not, or nobody knows; then it goes with all that were planned over it.
  void end(const proposed_write_ptr& write, std::uint64_t index);

  /// The end of a write under way that changes one of these objects (place_of()); null: there is none.
  [[nodiscard]] completion_ptr under_way(const std::vector<std::string>& places) const;
  /// Objects that have a proposed version.
  [[nodiscard]] std::size_t size() const { return table_.size(); }

  object_turns turns;

private:
  [[nodiscard]] bool holds(const msg::precondition& expected, const plan_basis& basis,
                           const msg::object_view& committed) const;
  void withdraw(const proposed_write_ptr& failed);
  void take_out(const proposed_write& write);

  proposed_table table_;
  std::uint64_t version_ = 0;
};

/// Keeps `write` alive.
[[nodiscard]] inline completion_ptr end_of(const proposed_write_ptr& write) {
  return {write, &write->answered};
}

} // namespace holdfast::api
