// gRPC status codes and etcd's error texts. Clients compare the texts, so they are interface.
#pragma once

#include <cstdint>
#include <exception>
#include <string>
#include <string_view>

namespace holdfast::etcd {

enum class code : std::uint8_t {
  ok = 0,
  unknown = 2,
  invalid_argument = 3,
  deadline_exceeded = 4,
  not_found = 5,
  permission_denied = 7,
  resource_exhausted = 8,
  failed_precondition = 9,
  out_of_range = 11,
  unimplemented = 12,
  internal = 13,
  unavailable = 14,
  unauthenticated = 16,
};

/// Tells apart errors that share a code, where the server itself must.
enum class error_kind : std::uint8_t {
  other,
  outcome_unknown,
  no_space,
  not_served,
  too_large,
  memory_taken
};

struct known_error {
  code what;
  std::string_view text;
  error_kind kind = error_kind::other;
};

namespace errors {
inline constexpr known_error empty_key{code::invalid_argument, "etcdserver: key is not provided"};
inline constexpr known_error key_not_found{code::invalid_argument, "etcdserver: key not found"};
inline constexpr known_error value_provided{code::invalid_argument, "etcdserver: value is provided"};
inline constexpr known_error lease_provided{code::invalid_argument, "etcdserver: lease is provided"};
inline constexpr known_error too_many_operations{code::invalid_argument,
                                                 "etcdserver: too many operations in txn request"};
inline constexpr known_error duplicate_key{code::invalid_argument,
                                           "etcdserver: duplicate key given in txn request"};
inline constexpr known_error invalid_sort{code::invalid_argument, "etcdserver: invalid sort option"};
inline constexpr known_error request_too_large{code::invalid_argument, "etcdserver: request is too large"};
inline constexpr known_error compacted{code::out_of_range,
                                       "etcdserver: mvcc: required revision has been compacted"};
inline constexpr known_error future_revision{code::out_of_range,
                                             "etcdserver: mvcc: required revision is a future revision"};
inline constexpr known_error no_space{code::resource_exhausted, "etcdserver: mvcc: database space exceeded",
                                      error_kind::no_space};
inline constexpr known_error too_many_requests{code::resource_exhausted, "etcdserver: too many requests"};
inline constexpr known_error lease_not_found{code::not_found, "etcdserver: requested lease not found"};
inline constexpr known_error lease_exists{code::failed_precondition, "etcdserver: lease already exists"};
inline constexpr known_error ttl_too_large{code::out_of_range, "etcdserver: too large lease TTL"};
inline constexpr known_error user_empty{code::invalid_argument, "etcdserver: user name is empty"};
inline constexpr known_error authentication_failed{
    code::invalid_argument, "etcdserver: authentication failed, invalid user ID or password"};
inline constexpr known_error invalid_token{code::unauthenticated, "etcdserver: invalid auth token"};
inline constexpr known_error permission_denied{code::permission_denied, "etcdserver: permission denied"};
inline constexpr known_error no_leader{code::unavailable, "etcdserver: no leader"};
inline constexpr known_error stopped{code::unavailable, "etcdserver: server stopped"};
inline constexpr known_error session_expired{code::unknown, "mutex: session is expired"};
inline constexpr known_error not_elected{code::unknown, "election: not leader"};
inline constexpr known_error nobody_elected{code::unknown, "election: no leader"};
inline constexpr known_error missing_leader_key{code::unknown, R"("leader" field must be provided)"};
inline constexpr known_error not_served{
    code::unavailable, "holdfast: the active member does not serve etcd: set --etcd-port on every member",
    error_kind::not_served};
inline constexpr known_error disk_full{
    code::unavailable,
    "holdfast: no space left on a disk, so only deletions are accepted: run holdfast doctor"};
/// etcd's Go client repeats reads and reopens streams after this code. After too_many_requests it gives up.
inline constexpr known_error overloaded{code::unavailable,
                                        "holdfast: the request was not done, because a member is overloaded "
                                        "or its disk is slow: try again, or run holdfast doctor"};
inline constexpr known_error out_of_memory{code::unavailable,
                                           "holdfast: the request was not done, because the member is short "
                                           "of memory: try again, or ask for fewer keys"};
/// The only error after which a write may or may not have taken effect.
inline constexpr known_error timed_out{code::unavailable, "etcdserver: request timed out",
                                       error_kind::outcome_unknown};
} // namespace errors

/// Continues the text of a limit that log format 5 lifts.
inline constexpr const char* until_upgraded =
    " until all nodes run 0.5.0 and a cluster has run holdfast ha upgrade --finish";

/// How a call ends. Errors are thrown.
struct status : std::exception {
  status() = default;
  status(known_error known) : number(known.what), message(known.text), kind(known.kind) {}
  /// For errors that etcd does not have.
  status(code what, const std::string& text) : number(what), message("holdfast: " + text) {}

  [[nodiscard]] bool ok() const { return number == code::ok; }
  [[nodiscard]] const char* what() const noexcept override { return message.c_str(); }

  code number = code::ok;
  std::string message;
  error_kind kind = error_kind::other;
};

} // namespace holdfast::etcd
