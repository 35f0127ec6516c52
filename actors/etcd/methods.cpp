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
    method{"Maintenance/Defragment", "maintenance/defragment", service::defragment},
    method{"Health/Check", "", service::grpc_health},
    method{"Health/Watch", "", service::grpc_health_watch},
    method{"Auth/Authenticate", "auth/authenticate", service::authenticate},
};
constexpr std::array http_probes{
    method{"/version", "", service::version}, method{"/health", "", service::health},
    method{"/livez", "", service::checks}, method{"/readyz", "", service::checks}};

/// etcd's administrative calls, by the beginnings of their two paths. The first match counts.
struct replacement {
  std::string_view grpc_path;
  std::string_view gateway_path;
  std::string_view advice;
};
constexpr std::array replacements{
    replacement{"Maintenance/Snapshot", "maintenance/snapshot", "use holdfast backup run"},
    replacement{"Maintenance/Hash", "maintenance/hash", "use holdfast ha verify"},
    replacement{"Maintenance/MoveLeader", "maintenance/transfer-leadership", "use holdfast ha transfer"},
    replacement{"Maintenance/Downgrade", "maintenance/downgrade", "use holdfast ha upgrade"},
    replacement{"Cluster/MemberAdd", "cluster/member/add", "use holdfast ha join"},
    replacement{"Cluster/MemberRemove", "cluster/member/remove", "use holdfast ha remove"},
    replacement{"Cluster/MemberUpdate", "cluster/member/update",
                "use holdfast ha leave, then holdfast ha join"},
    replacement{"Cluster/MemberPromote", "cluster/member/promote",
                "holdfast ha join gives the vote by itself"},
    replacement{"Auth/UserAdd", "auth/user/add", "use holdfast users create"},
    replacement{"Auth/UserGet", "auth/user/get", "use holdfast users show"},
    replacement{"Auth/UserList", "auth/user/list", "use holdfast users list"},
    replacement{"Auth/UserDelete", "auth/user/delete", "use holdfast users destroy"},
    replacement{"Auth/UserChangePassword", "auth/user/changepw", "use holdfast users password"},
    replacement{"Auth/User", "auth/user/", "set Roles with holdfast users update"},
    replacement{"Auth/RoleAdd", "auth/role/add", "use holdfast roles create"},
    replacement{"Auth/RoleGet", "auth/role/get", "use holdfast roles show"},
    replacement{"Auth/RoleList", "auth/role/list", "use holdfast roles list"},
    replacement{"Auth/RoleDelete", "auth/role/delete", "use holdfast roles destroy"},
    replacement{"Auth/Role", "auth/role/", "set Claims with holdfast roles update"},
    replacement{"Auth/", "auth/", "a login is always required; see holdfast users list"},
};

[[noreturn]] void refuse_call(std::string_view path, encoding how) {
  const auto* found = std::ranges::find_if(replacements, [&](const replacement& one) {
    return path.starts_with(how == encoding::grpc ? one.grpc_path : one.gateway_path);
  });
  throw status(code::unimplemented,
               "this call is not implemented: " +
                   std::string(found != replacements.end() ? found->advice : "it is none of etcd 3.7"));
}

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
        strip_prefix(path, "/v3electionpb.") || strip_prefix(path, "/grpc.health.v1."))
      found = std::ranges::find(methods, path, &method::grpc_path);
  } else {
    path = path.substr(0, path.find('?'));
    for (const auto& probe : http_probes) {
      const auto name = probe.handler == service::checks ? path.substr(0, path.find('/', 1)) : path;
      if (name == probe.grpc_path && (verb == "GET" || verb == "OPTIONS")) // HAProxy's default
        return probe;
    }
    if (path == "/metrics")
      throw status(code::not_found, "the metrics are at /metrics on the API's port, or on --metrics-port");
    if (!strip_prefix(path, "/v3/") && !strip_prefix(path, "/v3beta/") && !strip_prefix(path, "/v3alpha/"))
      throw status(code::not_found,
                   "this port serves etcd's v3 API, and GET /version, /health, /livez and /readyz");
    if (path.starts_with("kv/lease/")) // the paths of etcd 3.2
      strip_prefix(path, "kv/");
    if (!path.empty())
      found = std::ranges::find(methods, path, &method::gateway_path);
  }
  if (found == methods.end())
    refuse_call(path, how);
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
  } else if (name == "accept") {
    only_json = value == "application/json";
  } else if (name == "origin" || name == "sec-fetch-site") {
    from_browser = true;
  }
}

} // namespace holdfast::etcd
