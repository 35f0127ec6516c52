#include "etcd/access.hpp"

#include "etcd/leases.hpp"
#include "etcd/limits.hpp"
#include "etcd/status.hpp"
#include "util/work_meter.hpp"

#include <algorithm>

namespace holdfast::etcd {

namespace {

bool covers_one_key(key_range range) {
  return range.is_single() || (range.end.size() == range.key.size() + 1 && range.end.back() == '\0' &&
                               range.end.starts_with(range.key));
}

std::string_view read_action(key_range range) {
  return covers_one_key(range) ? "get" : "list";
}

class request_check {
public:
  request_check(const keyspace& keys, const permissions& who) : keys_(keys), who_(who) {}

  void require(std::string_view action, std::string_view specific) const {
    if (!who_.may(action, specific))
      throw denial(action, specific);
  }

  void require_some(std::string_view action) const {
    if (!who_.may_some(action))
      throw denial(action, "any key");
  }

  void range(key_range range) const { require_read(who_, range); }

  void put(const pb::PutRequest& request) const {
    require("update", request.key());
    if (request.prev_kv())
      range({request.key(), {}});
    if (request.lease() != 0) // its holder might otherwise be unable to renew or revoke it
      lease_keys(request.lease(), "update");
  }

  void delete_range(const pb::DeleteRangeRequest& request) const {
    require("delete", specific_of(range_of(request)));
    if (request.prev_kv())
      range(range_of(request));
  }

  void txn(const pb::TxnRequest& request) const {
    for (const auto& compare : request.compare())
      range(range_of(compare));
    for (const auto* operations : {&request.success(), &request.failure()}) {
      for (const auto& one : *operations) {
        if (one.has_request_range())
          range(range_of(one.request_range()));
        else if (one.has_request_put())
          put(one.request_put());
        else if (one.has_request_delete_range())
          delete_range(one.request_delete_range());
        else
          txn(one.request_txn());
      }
    }
  }

  void lease_keys(std::int64_t id, std::string_view action) const {
    if (who_.may(action, "*"))
      return;
    // It skips all keys that one claim covers, so that a put does not cost as much as its lease has keys.
    const auto lease = encode_lease_id(id);
    for (auto key = next_lease_key(lease); key.starts_with(lease);) {
      const auto name = key.substr(lease.size());
      require(action, name);
      const auto covered = covered_prefix(name, action);
      key.push_back('\0');
      key = next_lease_key(covered == 0 ? key : prefix_end(key.substr(0, lease.size() + covered)));
    }
  }

  /// Leases have no owner. A user who may write some key can use any lease whose keys that user may change.
  void lease(std::int64_t id, std::string_view action) const {
    require_some("update");
    lease_keys(id, action);
  }

private:
  /// Empty if there is none, or if `from` is the end of all keys.
  [[nodiscard]] std::string next_lease_key(const std::string& from) const {
    std::string out;
    msg::work_meter::spend(200 + from.size());
    if (!key_range{{}, from}.is_unbounded())
      keys_.scan(table::lease_keys, from, [&out](std::string_view key, const msg::object_ref&) {
        out = key;
        return false;
      });
    return out;
  }

  /// The length of the shortest prefix of `name` under which `action` is allowed, or 0.
  [[nodiscard]] std::size_t covered_prefix(const std::string& name, std::string_view action) const {
    std::size_t shortest = 0;
    for (std::size_t low = 1, high = name.size(); low <= high;) {
      const auto middle = shortest == 0 ? high : (low + high) / 2;
      if (who_.may(action, name.substr(0, middle) + '*')) {
        shortest = middle;
        high = middle - 1;
      } else {
        low = middle + 1;
      }
    }
    return shortest;
  }

  const keyspace& keys_;
  const permissions& who_;
};

} // namespace

std::string specific_of(key_range range) {
  if (covers_one_key(range))
    return std::string(range.key);
  return std::string(range.common_prefix().substr(0, limits::key_name)) + '*';
}

bool may_read(const permissions& who, key_range range) {
  return who.may(read_action(range), specific_of(range));
}

void require_read(const permissions& who, key_range range) {
  if (!may_read(who, range))
    throw denial(read_action(range), specific_of(range));
}

void authorize(const keyspace& keys, const pb::Request& request, const permissions& who) {
  const request_check check(keys, who);
  switch (request.kind_case()) {
  case pb::Request::kRange:
    return check.range(range_of(request.range()));
  case pb::Request::kPut:
    return check.put(request.put());
  case pb::Request::kDeleteRange:
    return check.delete_range(request.delete_range());
  case pb::Request::kTxn:
    return check.txn(request.txn());
  case pb::Request::kCompact:
    return check.require("delete", "*");
  case pb::Request::kLeaseGrant:
    return check.require_some("update");
  case pb::Request::kLeaseRevoke:
    return check.lease(request.lease_revoke().id(), "delete");
  case pb::Request::kLeaseKeepAlive:
    return check.lease(request.lease_keep_alive().id(), "update");
  case pb::Request::kLeaseTimeToLive:
    if (!who.may_some("update"))
      check.require_some("get");
    if (request.lease_time_to_live().keys())
      check.lease_keys(request.lease_time_to_live().id(), "get");
    return;
  case pb::Request::kLeaseLeases:
    return check.require("list", "*");
  default: // Holdfast's own requests
    return check.require("*", "*");
  }
}

} // namespace holdfast::etcd
