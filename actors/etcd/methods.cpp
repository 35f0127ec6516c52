#include "actors/etcd/methods.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace holdfast::etcd {

namespace {

using fields = pb::Request;

constexpr std::array methods{
    method{"KV/Range", "kv/range", service::keyspace, fields::kRangeFieldNumber},
    method{"KV/RangeStream", "", service::range_stream, fields::kRangeFieldNumber},
    method{"KV/Put", "kv/put", service::keyspace, fields::kPutFieldNumber},
    method{"KV/DeleteRange", "kv/deleterange", service::keyspace, fields::kDeleteRangeFieldNumber},
    method{"KV/Txn", "kv/txn", service::keyspace, fields::kTxnFieldNumber},
    method{"KV/Compact", "kv/compaction", service::keyspace, fields::kCompactFieldNumber},
    method{"Watch/Watch", "watch", service::watch},
    method{"Lease/LeaseGrant", "lease/grant", service::keyspace, fields::kLeaseGrantFieldNumber},
    method{"Lease/LeaseRevoke", "lease/revoke", service::keyspace, fields::kLeaseRevokeFieldNumber},
    method{"Lease/LeaseKeepAlive", "lease/keepalive", service::keep_alive,
           fields::kLeaseKeepAliveFieldNumber},
    method{"Lease/LeaseTimeToLive", "lease/timetolive", service::keyspace,
           fields::kLeaseTimeToLiveFieldNumber},
    method{"Lease/LeaseLeases", "lease/leases", service::keyspace, fields::kLeaseLeasesFieldNumber},
    method{"Lock/Lock", "lock/lock", service::lock},
    method{"Lock/Unlock", "lock/unlock", service::unlock},
    method{"Election/Campaign", "election/campaign", service::campaign},
    method{"Election/Proclaim", "election/proclaim", service::proclaim},
    method{"Election/Resign", "election/resign", service::resign},
    method{"Election/Leader", "election/leader", service::leader},
    method{"Election/Observe", "election/observe", service::observe},
    method{"Cluster/MemberList", "cluster/member/list", service::member_list},
    method{"Maintenance/Status", "maintenance/status", service::member_status},
    method{"Maintenance/Alarm", "maintenance/alarm", service::alarm},
    method{"Auth/Authenticate", "auth/authenticate", service::authenticate},
};
constexpr method version_method{"", "", service::version};
constexpr method health_method{"", "", service::health};

bool strip_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix))
    return false;
  text.remove_prefix(prefix.size());
  return true;
}

} // namespace

const method& find_method(std::string_view verb, std::string_view path, encoding how) {
  const auto* found = methods.end();
  if (how == encoding::grpc) {
    if (strip_prefix(path, "/etcdserverpb.") || strip_prefix(path, "/v3lockpb.") ||
        strip_prefix(path, "/v3electionpb."))
      found = std::ranges::find(methods, path, &method::grpc_path);
  } else {
    path = path.substr(0, path.find('?'));
    if (verb == "GET" && (path == "/version" || path == "/livez"))
      return version_method;
    if (verb == "GET" && (path == "/health" || path == "/readyz"))
      return health_method;
    if (!strip_prefix(path, "/v3/") && !strip_prefix(path, "/v3beta/") && !strip_prefix(path, "/v3alpha/"))
      throw status(code::not_found, "this port serves etcd's v3 API, and GET /version and /health");
    if (path.starts_with("kv/lease/")) // the paths of etcd 3.2
      strip_prefix(path, "kv/");
    if (!path.empty())
      found = std::ranges::find(methods, path, &method::gateway_path);
  }
  if (found == methods.end())
    throw status(code::unimplemented,
                 "this call is not implemented: the holdfast command manages users, members and backups, "
                 "and nothing needs defragmenting");
  if (verb != "POST")
    throw status(code::unimplemented, "this call needs the method POST");
  return *found;
}

void call_headers::take(std::string_view name, std::string_view value) {
  if (name == ":method") {
    verb = value;
  } else if (name == ":path") {
    path = value;
  } else if (name == "content-length") {
    std::from_chars(value.data(), value.data() + value.size(), content_length);
  } else if (name == "content-type") {
    how = value.starts_with("application/grpc") ? encoding::grpc : encoding::json;
  } else if (name == "token" || name == "grpc-metadata-token" || name == "authorization") {
    strip_prefix(value, "Bearer ");
    if (!value.starts_with("Basic ") && !value.empty()) // some clients of the v2 API add that
      token = value;
  } else if (name == "hasleader" || name == "grpc-metadata-hasleader") {
    requires_leader = value == "true";
  } else if (name == "origin" || name == "sec-fetch-site") {
    from_browser = true;
  }
}

} // namespace holdfast::etcd
