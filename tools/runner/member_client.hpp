// A session for commands that run for months: it follows membership changes, renews its credentials, and leaves a member that
// is slow or has no quorum. Blocking; one thread at a time.
#pragma once

#include "tools/client/session.hpp"

#include <atomic>

namespace holdfast::cli {

struct client_options {
  settings config;
  std::function<std::shared_ptr<transport>()> make_transport;
  bool local_identity = false; ///< unless the user gave credentials, use those of the node on this host
  /// No password is sent before this time. Shared by all copies, because the server throttles their failed logins together
  /// with the administrator's.
  std::shared_ptr<std::atomic<std::chrono::steady_clock::time_point>> next_login =
      std::make_shared<std::atomic<std::chrono::steady_clock::time_point>>();
};

/// No member responded, or none can serve now. A write may or may not have taken effect.
struct cluster_unavailable : failure {
  explicit cluster_unavailable(const std::string& why, bool was_refused = false)
      : failure{why}, refused{was_refused} {}
  bool refused; ///< because of the password or a certificate, so waiting will not help
};

class member_client {
public:
  /// `limit` applies to each attempt at one member, unless the request has its own.
  member_client(client_options options, std::chrono::milliseconds limit)
      : options_(std::move(options)), limit_(limit) {}

  /// Returns a success or one of the `expected` errors. Throws cluster_unavailable, or error_answer for other errors.
  reply call(const request& what, std::initializer_list<unsigned> expected = {});
  [[nodiscard]] document get(const std::string& path, query parameters = {});
  /// The first page of GET kv since `cursor`, after waiting up to `wait` for a change.
  [[nodiscard]] document poll_keys(query parameters, const std::string& cursor,
                                   std::chrono::milliseconds wait);

private:
  void connect();
  void refresh_members();
  /// The standby of a pair forwards nothing, so its refusal is followed by a request to the other nodes.
  [[nodiscard]] reply call_active(const request& what);
  void check_login_allowed() const;
  void note_login(const session& attempt);

  client_options options_;
  std::chrono::milliseconds limit_;
  std::shared_ptr<transport> transport_;
  std::unique_ptr<session> session_;
  local_member identity_;
  bool failed_ = true;   ///< the last call did, so the credentials may be out of date
  bool refused_ = false; ///< the last login was
  std::vector<std::string> members_;
  std::size_t next_member_ = 0;
  std::chrono::steady_clock::time_point refresh_at_;
};

[[nodiscard]] request make_request(std::string method, std::string path, query parameters = {});
[[nodiscard]] std::pair<std::string, std::string> if_match(std::uint64_t revision);
/// From the ETag; 0 without one.
[[nodiscard]] std::uint64_t revision_in(const reply& response);

} // namespace holdfast::cli
