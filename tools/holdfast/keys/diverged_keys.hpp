// Reapplies the keys among the diverged writes of a pair.
#pragma once

#include "tools/client/session.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace holdfast::cli {

class diverged_keys {
public:
  /// `fork` is the first index that the two logs do not share.
  diverged_keys(session& server, std::uint64_t fork) : server_(server), fork_(fork) {}

  /// Writes the key unless it has changed on the active node since the fork, and returns the outcome. `record` is its last
  /// state, or "null" if it was deleted. `existed` says whether it existed at the fork. Throws failure for a refusal.
  [[nodiscard]] std::string reapply(const std::string& key, const std::string& record, bool existed);

private:
  session& server_;
  std::uint64_t fork_;
  std::string secret_; ///< read for the first sealed key, because only a superuser may
};

} // namespace holdfast::cli
