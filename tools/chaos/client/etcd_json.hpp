// The bodies of etcd's JSON gateway, in which bytes are base64 and 64-bit numbers are strings. Pure.
#pragma once

#include "tools/chaos/client/etcd_history.hpp"
#include "tools/chaos/client/outcome.hpp"
#include "util/json_value.hpp"

#include <optional>

namespace holdfast::chaos {

namespace grpc_code {
inline constexpr std::int64_t not_found = 5;
inline constexpr std::int64_t unavailable = 14;
inline constexpr std::int64_t unauthenticated = 16;
} // namespace grpc_code

struct gateway_request {
  std::string path;
  std::string body;
};

[[nodiscard]] gateway_request encode_operation(const etcd_operation& op);
/// `ttl` is used by a grant. A put, not this, attaches keys.
[[nodiscard]] gateway_request encode_lease_call(lease_verb verb, std::int64_t lease, std::int64_t ttl);
[[nodiscard]] gateway_request encode_compaction(std::int64_t revision);
[[nodiscard]] gateway_request encode_watch(const watch_stream& stream, bool asks_for_progress);

/// A response, or one line of a stream.
struct gateway_reply {
  op_outcome outcome = op_outcome::unknown;
  std::int64_t code = 0; ///< gRPC's, of an error
  std::string error;
  std::int64_t revision = 0;
  json::document document;

  /// The response message; a stream wraps it.
  [[nodiscard]] const json::value& message() const;
  /// 0 if it is absent, as the gateway leaves out zeros.
  [[nodiscard]] std::int64_t number(std::string_view name) const;
};

/// Of all errors, only `etcdserver: request timed out` leaves the outcome unknown.
[[nodiscard]] gateway_reply decode_reply(const seen_answer& seen, std::string_view body);
[[nodiscard]] std::vector<etcd_result> decode_results(etcd_verb verb, const gateway_reply& reply);
/// Nothing for the confirmation that the watch was created.
[[nodiscard]] std::optional<watch_response> decode_watch_response(const gateway_reply& reply);

} // namespace holdfast::chaos
