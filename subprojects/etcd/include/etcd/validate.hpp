// The checks of a request that need no keyspace.
#pragma once

#include "etcd_internal.pb.h"

namespace holdfast::etcd {

/// Throws status.
void validate(const pb::Request& request);
/// Throws status unless a key may have this name.
void validate_key_name(std::string_view name);

enum class request_class : std::uint8_t {
  serializable_read, ///< any member may answer from what it has
  linearizable_read, ///< any member may answer once it has caught up
  sequenced,         ///< only the active member can answer
};
[[nodiscard]] request_class classify(const pb::Request& request);

} // namespace holdfast::etcd
