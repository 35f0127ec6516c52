// The etcd that an import reads. Blocking; one thread. Every function throws failure with a next step.
#pragma once

#include "etcd_auth.pb.h"
#include "etcd_rpc.pb.h"
#include "tools/holdfast/etcd/grpc_channel.hpp"

#include <optional>
#include <vector>

namespace holdfast::cli {

struct etcd_source_options {
  std::string url;
  grpc_tls_files tls;
  std::string user; ///< empty: no login
  std::string password;
};

/// http://HOST[:PORT] or https://HOST[:PORT]. Errors do not repeat the URL, which may hold a password.
[[nodiscard]] grpc_address parse_etcd_url(const std::string& url);

/// etcd limits a range only by its number of keys, so the size of the last page sets the limit of the next.
[[nodiscard]] std::int64_t next_etcd_page_limit(std::int64_t keys, std::size_t bytes);

struct etcd_head {
  std::int64_t revision = 0;
  std::int64_t keys = 0;
  std::uint64_t member_id = 0;
};

class etcd_source {
public:
  /// `on_wait`: see grpc_channel.
  etcd_source(etcd_source_options options, const std::function<void()>& on_wait);

  [[nodiscard]] const std::string& url() const { return options_.url; }
  [[nodiscard]] etcd_head head();
  /// Calls `each` for all keys of that revision, in order.
  void for_each_key(std::int64_t revision, const std::function<void(etcd::pb::KeyValue&)>& each);
  /// In seconds. Nothing if the lease has expired or was revoked.
  [[nodiscard]] std::optional<std::int64_t> granted_ttl(std::int64_t lease);
  /// Nothing if the source does not list them for this user.
  [[nodiscard]] std::optional<std::vector<std::int64_t>> leases();
  /// The result of Auth/UserList, Auth/RoleList or Auth/UserGet.
  [[nodiscard]] std::vector<std::string> names(const char* method, const std::string& user = {});
  [[nodiscard]] etcd::pb::AuthRoleGetResponse role(const std::string& name);

private:
  /// Repeats the call while the source is unavailable, and logs in when necessary.
  grpc_reply call(const char* method, const google::protobuf::MessageLite& request);
  grpc_reply call_once(const char* method, const google::protobuf::MessageLite& request);
  template <class Response>
  Response decode(const grpc_reply& reply) const;

  etcd_source_options options_;
  grpc_channel channel_;
  std::optional<std::string> token_;
  bool has_responded_ = false;
};

} // namespace holdfast::cli
