// The etcd keyspace in one line, for `holdfast status`. Pure.
#pragma once

#include "tools/client/documents/document.hpp"

#include <string>

namespace holdfast::cli {

/// `status` is the response of GET etcd, or null. Empty if the keyspace is neither served nor in use.
[[nodiscard]] std::string etcd_summary(const value& status);

} // namespace holdfast::cli
