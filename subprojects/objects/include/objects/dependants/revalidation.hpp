// Propagates a change of availability to the objects that refer to it. settle_references() updates as many as fit into the
// change's own transaction and records the rest, which the active member then rewrites in batches. Pure; any thread.
#pragma once

#include "objects/transaction_draft.hpp"
#include "store/object_view.hpp"

namespace holdfast::api {

/// Validates the draft's own objects against each other. put_object() sees only those that were put before, so a write of
/// objects that refer to each other calls this before settle_references().
void revalidate_written(transaction_draft& draft);

/// As settle_references(), if the dependants of that object may have changed although the object has not.
void settle_references_to(transaction_draft& draft, std::string_view prefix, std::string_view key);

/// Progress is not stored: a new active member starts over, and skips the objects that are up to date.
struct revalidation_cursor {
  std::string target; ///< the key of a row of revalidation_prefix
  msg::revision rev;  ///< of that row
  std::string from;   ///< its next dependant
};

struct revalidation_batch {
  msg::transaction tx;      ///< may be empty
  revalidation_cursor next; ///< valid once `tx` is applied
};

[[nodiscard]] revalidation_batch plan_revalidation(const msg::view_ptr& view,
                                                   const revalidation_cursor& cursor);

} // namespace holdfast::api
