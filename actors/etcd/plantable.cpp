#include "actors/etcd/plantable.hpp"

#ifdef HOLDFAST_UNSAFE_FAULTS
#include "util/unsafe_fault.hpp"
#endif

namespace holdfast::etcd {

msg::consistency consistency_for(request_class read) {
#ifdef HOLDFAST_UNSAFE_FAULTS
  if (msg::unsafe_fault("etcd-stale-read"))
    return msg::consistency::local;
#endif
  return read == request_class::serializable_read ? msg::consistency::local : msg::consistency::linear;
}

void start_inherited_leases(lease_timers& timers, const keyspace& keys, time_point now) {
#ifdef HOLDFAST_UNSAFE_FAULTS
  if (msg::unsafe_fault("etcd-early-expiry")) {
    return keys.scan(table::leases, {}, [&](std::string_view key, const msg::object_ref& record) {
      const std::chrono::milliseconds ttl = std::chrono::seconds(decode_lease(record->json).ttl_s);
      timers.start(decode_lease_id(key), 0, now + ttl / 10);
      return true;
    });
  }
#endif
  timers.start_all(keys, now);
}

std::int64_t watch_start(std::int64_t wanted, [[maybe_unused]] const head_record& head) {
#ifdef HOLDFAST_UNSAFE_FAULTS
  if (msg::unsafe_fault("etcd-lost-event") && wanted > 0 && wanted <= head.revision)
    return wanted + 1;
#endif
  return wanted;
}

} // namespace holdfast::etcd
