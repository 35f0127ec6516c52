// Which permissions a request needs. The actions are get (one key), list (a range), update and delete.
#pragma once

#include "etcd/key_range.hpp"
#include "etcd/keyspace.hpp"
#include "etcd/status.hpp"
#include "etcd_internal.pb.h"

namespace holdfast::etcd {

class permissions {
public:
  virtual ~permissions() = default;
  /// `specific` is a key, or a prefix followed by "*".
  [[nodiscard]] virtual bool may(std::string_view action, std::string_view specific) const = 0;
  /// True if may() holds for some key.
  [[nodiscard]] virtual bool may_some(std::string_view action) const = 0;
};

/// etcd's error does not say what is missing, so the server logs that.
struct denial : status {
  denial(std::string_view missing_action, std::string_view missing_specific)
      : status(errors::permission_denied), action(missing_action), specific(missing_specific.substr(0, 200)) {
  }
  std::string action;
  std::string specific;
};

/// The narrowest specific that covers the whole range.
[[nodiscard]] std::string specific_of(key_range range);
[[nodiscard]] bool may_read(const permissions& who, key_range range);
/// Throws denial.
void require_read(const permissions& who, key_range range);

/// Throws denial unless `who` may do everything that the request could do, in either branch of a transaction.
void authorize(const keyspace& keys, const pb::Request& request, const permissions& who);

} // namespace holdfast::etcd
