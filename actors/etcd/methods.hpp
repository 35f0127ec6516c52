// The calls that the etcd port serves, by their gRPC and gateway paths. Pure.
#pragma once

#include "etcd/codec.hpp"
#include "etcd_internal.pb.h"

namespace holdfast::etcd {

enum class service : std::uint8_t {
  keyspace, ///< one pb::Request
  range_stream,
  keep_alive,
  watch,
  lock,
  campaign,
  unlock,
  proclaim,
  resign,
  leader,
  observe,
  member_status,
  alarm,
  defragment,
  // These need no login.
  member_list,
  authenticate,
  // Probes.
  version,
  health,
  checks, ///< /livez and /readyz
  grpc_health,
  grpc_health_watch,
};

struct method {
  std::string_view grpc_path;    ///< without its package
  std::string_view gateway_path; ///< below /v3/
  service handler;
  int request_field = 0; ///< of pb::Request

  /// The paths are literals, so they end with a null character.
  [[nodiscard]] const char* task_name() const { return grpc_path.data(); }
  [[nodiscard]] bool is_probe() const { return handler >= service::version; }
  [[nodiscard]] bool streams() const {
    return handler == service::keep_alive || handler == service::watch || handler == service::observe ||
           handler == service::grpc_health_watch;
  }
  [[nodiscard]] bool uses_locks() const { return handler >= service::lock && handler <= service::observe; }
  /// It may last for as long as its client likes.
  [[nodiscard]] bool is_long() const {
    return streams() || handler == service::lock || handler == service::campaign;
  }
  [[nodiscard]] bool needs_login() const { return handler < service::member_list; }
};

/// Throws status.
[[nodiscard]] const method& find_method(std::string_view verb, std::string_view path, encoding how);

/// The headers of a request that matter.
struct call_headers {
  std::string verb;
  std::string path;
  std::string token;
  std::size_t content_length = 0;
  encoding how = encoding::json;
  bool from_browser = false;
  bool only_json = false; ///< it accepts nothing else
  bool requires_leader = false;

  /// `name` is in lower case, and may be a pseudo-header of HTTP/2.
  void take(std::string_view name, std::string_view value);
};

} // namespace holdfast::etcd
