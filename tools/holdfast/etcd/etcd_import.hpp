// Copies one revision of an etcd into the empty etcd keyspace of a cluster. Blocking.
#pragma once

#include "tools/holdfast/etcd/etcd_accounts.hpp"

namespace holdfast::cli {

struct etcd_import_result {
  std::int64_t keys = 0;
  std::int64_t leases = 0;
  std::int64_t expired_keys = 0; ///< left out, because their lease ended during the import
  std::int64_t source_revision = 0;
  std::uint64_t revision = 0;
  std::optional<etcd_accounts> accounts; ///< nothing: they could not be listed
  static void fields(auto& self, auto&& map) {
    map("Keys", self.keys, "Leases", self.leases, "ExpiredKeys", self.expired_keys, "SourceRevision",
        self.source_revision, "Revision", self.revision, "Accounts", self.accounts);
  }
};

/// GET etcd. Throws failure, also if the server is too old.
[[nodiscard]] document read_etcd_status(session& server);

/// Catches SIGINT, SIGTERM and SIGHUP. On a signal or an error it discards the partial copy and throws failure.
[[nodiscard]] etcd_import_result import_etcd(session& server, etcd_source_options source, bool renumber,
                                             const warning_sink& warn);

} // namespace holdfast::cli
