// Copies the keys and leases of another etcd into an empty keyspace, in steps that may all be repeated.
//
// BEGIN saves the intent in the head, and clients are refused from then on. ADD stores keys, with their own revisions,
// in the revision after the current one. FINISH moves the head past both that and the source's revision, and compacts.
// After ABORT or a timeout, the copy is removed in the background.
#pragma once

#include "etcd/keyspace.hpp"
#include "etcd_internal.pb.h"

namespace holdfast::etcd {

/// Lua's cjson rounds revisions from here on.
inline constexpr std::int64_t first_rounded_revision = 100'000'000'000'000;
/// As the revision of BEGIN, it first moves the keyspace below that. While history remains, the step succeeds without
/// beginning, and must be repeated.
inline constexpr std::int64_t begin_at_lower_revision = -1;

/// Throws status: failed_precondition if the keyspace is in the wrong state for the step.
void run_import_step(keyspace& keys, const pb::ImportRequest& step);

/// Removes a part of an abandoned copy. After the last part the keyspace is empty and open again.
void discard_import_part(keyspace& keys);

/// Throws status.
void require_no_import(const head_record& head);

} // namespace holdfast::etcd
