// The register workload on /api/v3/kv.
#pragma once

#include "tools/chaos/client/api.hpp"
#include "tools/chaos/client/history.hpp"

#include <map>

namespace holdfast::chaos {

inline constexpr const char* key_list_target = "/api/v3/kv?prefix=chaos-r-";

class key_registers {
public:
  /// A condition on a value becomes one on its revision, because no value is written twice. Sets `op.kind`.
  [[nodiscard]] api_call write(const std::string& name, operation& op, bool conditional) const;
  /// After a successful read or write.
  void remember(std::uint64_t value, const std::string& etag);

private:
  std::map<std::uint64_t, std::uint64_t> revisions_{{0, 0}}; ///< by value; 0 is an absent key
};

/// The values in a response to `key_list_target`, by name.
[[nodiscard]] std::map<std::string, std::string> listed_key_values(const std::string& body);

} // namespace holdfast::chaos
