// Evaluates one request against the keyspace.
#pragma once

#include "etcd/access.hpp"
#include "etcd/leases.hpp"

#include <memory>

namespace holdfast::etcd {

/// What requests of request_class::sequenced need from the active member.
struct lease_clock {
  lease_timers& timers;
  time_point now;
  std::function<std::uint64_t()> random;
};

struct caller {
  const permissions& who;
  std::uint64_t member_id = 0;
  const lease_clock* leases = nullptr;
  lease_reserve* reserve = nullptr; ///< null: it gets no reserved leases
  std::string_view user{};
};

using message_ptr = std::unique_ptr<google::protobuf::Message>;

/// Authorizes and runs a request that has passed validate(). After an exception, the caller rolls back.
/// The response holds only once the changes are committed, or the keyspace is known to be current.
[[nodiscard]] message_ptr execute(keyspace& keys, const pb::Request& request, const caller& from);

/// 0 if that member has not announced one.
[[nodiscard]] std::uint32_t announced_port(const keyspace& keys, std::string_view consensus_id);

} // namespace holdfast::etcd
