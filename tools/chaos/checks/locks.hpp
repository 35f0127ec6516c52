// Checks what the clients of a lock were promised. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::chaos {

/// One acquisition. The native lock and the etcd lock are separate.
struct lock_hold {
  bool etcd = false;
  unsigned client = 0;
  std::int64_t token = 0;
  std::int64_t from = 0; ///< when the client learned that it has the lock
  /// When it sent the release, or when the lifetime of its last acknowledged renewal ended, counted from the sending.
  std::int64_t until = 0;
};

// Each returns one line a violation, at most 20. A grant that arrived after its lifetime promises nothing.

[[nodiscard]] std::vector<std::string> check_lock_exclusion(const std::vector<lock_hold>& holds);
[[nodiscard]] std::vector<std::string> check_fencing_tokens(const std::vector<lock_hold>& holds);

} // namespace holdfast::chaos
