// What the clients of the etcd protocol asked and were told. Values only; times are as in history.hpp.
#pragma once

#include "tools/chaos/client/history.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace holdfast::chaos {

/// A key as a read returns it, or an event. A deletion has only `name` and `modified`.
struct etcd_key {
  std::string name{};
  std::string value{};
  std::int64_t created = 0;
  std::int64_t modified = 0;
  std::int64_t version = 0;
  std::int64_t lease = 0;

  [[nodiscard]] bool is_deletion() const { return version == 0; }
  bool operator==(const etcd_key&) const = default;
};
using etcd_keys = std::vector<etcd_key>;

enum class etcd_field : std::uint8_t { value, created, modified, version };

struct etcd_compare {
  etcd_field field = etcd_field::value;
  etcd_key operand{};   ///< names the key, and holds what `field` is compared with
  bool greater = false; ///< otherwise equal
};

enum class etcd_verb : std::uint8_t { get, put, remove, txn };

struct etcd_request {
  etcd_verb verb = etcd_verb::get;
  std::string key{};
  std::string value{}; ///< no two puts of a run have the same
  std::int64_t lease = 0;
  bool prefix = false;   ///< get and remove: every key that begins with `key`
  bool previous = false; ///< put and remove: return what was replaced
  std::vector<etcd_compare> compares{};
  std::vector<etcd_request> success{};
  std::vector<etcd_request> failure{};
};

/// The response to one request. Those to the requests of a transaction follow the transaction's own.
struct etcd_result {
  etcd_verb verb = etcd_verb::get;
  bool succeeded = false; ///< txn
  std::int64_t count = 0; ///< of the keys that were found or deleted
  etcd_keys keys{};

  bool operator==(const etcd_result&) const = default;
};

/// What is known of every call.
struct etcd_call {
  op_outcome outcome = op_outcome::unknown;
  std::int64_t called = 0;
  std::int64_t returned = 0; ///< also of a call that was given up
  std::int64_t revision = 0; ///< in the header of the response
  std::string note{};        ///< for people: member, error

  [[nodiscard]] bool ok() const { return outcome == op_outcome::ok; }
};

struct etcd_operation {
  etcd_request request{};
  etcd_call call{};
  std::vector<etcd_result> results{};
  bool serializable = false;      ///< a get that may be stale
  std::int64_t past_revision = 0; ///< of a get; 0: the current one
};

enum class lease_verb : std::uint8_t { grant, keep_alive, time_to_live, attach, revoke };

struct lease_operation {
  lease_verb verb = lease_verb::grant;
  std::int64_t lease = 0;
  etcd_call call{};
  std::int64_t ttl = 0; ///< the seconds that were granted
  bool gone = false;    ///< the response says that the lease does not exist
};

struct etcd_compaction {
  std::int64_t revision = 0;
  etcd_call call{};
};

/// One response on a watch stream: events, a progress notice or a cancellation.
struct watch_response {
  std::int64_t received = 0;
  etcd_keys events{};
  std::int64_t progress = 0; ///< every event up to this revision has been sent
  bool canceled = false;
  std::int64_t compact_revision = 0;
  std::string reason{};
};

/// A watcher opens one stream after the other, each from the revision after the last that it received.
struct watch_stream {
  unsigned watcher = 0;
  unsigned member = 0; ///< 0: the virtual IP
  std::string prefix{};
  std::int64_t from = 0;
  std::vector<watch_response> responses{};
};

struct etcd_history {
  std::int64_t first_revision = 1; ///< of the empty keyspace
  std::vector<etcd_operation> operations{};
  std::vector<lease_operation> leases{};
  std::vector<etcd_compaction> compactions{};
  std::vector<watch_stream> streams{}; ///< those of one watcher in their order
  /// Of the last write, made after all faults were healed and the leases had time to expire. 0: there was none.
  std::int64_t final_revision = 0;
  bool has_other_writers = false; ///< of other keys, so that some revisions are seen by no client
};

} // namespace holdfast::chaos
