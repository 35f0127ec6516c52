// One call between its connection and the actor that serves it. The connection outlives the actor's restarts, so the
// two share only this object. On the connection's loop, unless noted.
#pragma once

#include "actors/etcd/methods.hpp"
#include "actors/runtime/latency_buckets.hpp"
#include "actors/runtime/tasks.hpp"
#include "actors/runtime/watched_value.hpp"
#include "etcd/limits.hpp"
#include "net/http/byte_budget.hpp"
#include "net/http/http_exchange.hpp"
#include "util/memory_budgets.hpp"

namespace holdfast::etcd {

using share = net::byte_budget::share;

/// Takes `amount` of a budget for `user`, or throws status.
[[nodiscard]] share take_share(net::byte_budget& of, const std::string& user, std::size_t amount);

struct client_budgets {
  /// Smaller requests are not counted: the number of calls bounds them.
  static constexpr std::size_t free_bytes = 32 * limits::kib;

  net::byte_budget calls{limits::calls_per_user, limits::calls};
  net::byte_budget anonymous_calls{limits::anonymous_calls_per_address, limits::anonymous_calls};
  /// Renewals and health checks count apart, so that other calls cannot keep them out.
  net::byte_budget renewal_calls{limits::calls_per_user, limits::calls};
  net::byte_budget health_calls{limits::anonymous_calls_per_address, limits::anonymous_calls};
  net::byte_budget health_watches{limits::anonymous_calls_per_address, limits::anonymous_calls};
  /// Watch streams and waits for locks. Each has buffers that are not counted, so a small host takes fewer.
  std::size_t long_calls_each = std::max(
      limits::calls_per_user, limits::long_calls_per_user* msg::budgets().etcd_uncounted / free_bytes);
  net::byte_budget long_calls{long_calls_each, 2 * long_calls_each};
  net::byte_budget watches{limits::watches_per_user, limits::watches};
  msg::memory_budgets::shared buffers = msg::budgets().etcd_buffers;
  net::byte_budget requests{buffers.each, buffers.all};
  /// A large request waits for room here before it is read. The other half of `requests` is for what arrives unasked.
  net::byte_budget announced{buffers.each / 2, buffers.all / 2};
  net::byte_budget responses{buffers.each, buffers.all};
  net::byte_budget lone_response{1, 1}; ///< see limits::lone_response

  /// Throws status.
  [[nodiscard]] share reserve_response(const std::string& user, std::size_t bytes) {
    return bytes <= msg::budgets().etcd_uncounted ? share() : take_share(responses, user, bytes);
  }
};

/// What is the same for all calls of a connection.
struct call_origin {
  std::string peer;
  std::string local_ip;
  net::client_certificate certificate;
  std::string local_user;       ///< set on the cleartext port
  std::uint16_t local_port = 0; ///< the same
};

class rpc {
public:
  explicit rpc(std::shared_ptr<const call_origin> from) : origin(std::move(from)) {}
  virtual ~rpc() = default;
  rpc(const rpc&) = delete;
  rpc& operator=(const rpc&) = delete;

  const std::shared_ptr<const call_origin> origin;
  call_headers headers;
  const method* what = nullptr; ///< null if the call was refused for its path
  pb::Credentials credentials;
  const runtime::clock::time_point began = runtime::clock::now();
  runtime::latency_buckets* latencies = nullptr; ///< gets its duration; null for streams and logins

  /// Sets `what` and `credentials` from the headers. False if it has refused the call instead.
  [[nodiscard]] bool route();

  // For the actor.

  /// Counts the call against the limits of a user or, if `user` is empty, of the client's address. Throws status.
  void admit(client_budgets& budgets, const std::string& user);
  /// The next message, if all of it has arrived. Valid until the next wait. Throws status.
  [[nodiscard]] std::optional<std::string_view> take_message();
  /// The only message of a unary call. Later input is ignored. Throws status.
  boost::asio::awaitable<msg::shared_text> sole_message();
  [[nodiscard]] bool input_is_over() const { return input_ended_ && input_.empty(); }
  /// `memory` is held until the bytes have been sent.
  void send(std::string bytes, share memory = {});
  /// Only the first call counts.
  void finish(const status& result);
  /// The client has not taken the last responses yet.
  [[nodiscard]] bool is_congested() const { return unsent().size() >= msg::budgets().etcd_uncounted / 2; }
  /// Nothing more can be sent. Any thread.
  [[nodiscard]] bool is_over() const { return over_; }
  /// Empty until admit() has got one.
  [[nodiscard]] const std::string& user() const { return user_; }

  /// Input, sent output and the end of the call each raise the version.
  [[nodiscard]] std::uint64_t version() const { return events_.version(); }
  void wake() { events_.set(true); }
  runtime::task changed(std::uint64_t seen, runtime::clock::time_point until) {
    return events_.changed(seen, until);
  }

  // For the connection.

  /// False, and the call is finished, if the user has no room for a request of that size.
  bool reserve_input(std::size_t bytes);
  void add_input(std::string_view bytes);
  void end_input();
  [[nodiscard]] std::size_t input_limit() const;
  [[nodiscard]] std::string_view content_type() const;
  [[nodiscard]] std::string_view unsent() const { return std::string_view(output_).substr(sent_); }
  void mark_sent(std::size_t bytes);
  [[nodiscard]] const std::optional<status>& result() const { return result_; }
  /// A message has been sent, so the HTTP status is 200 whatever the result.
  [[nodiscard]] bool has_responded() const { return responded_; }
  /// The client is gone.
  void close();
  /// Ends a long call, which its client will repeat. Any other runs to its end.
  void drain();

private:
  void take_credentials();
  /// Of the first message; 0 if that is not known.
  [[nodiscard]] std::size_t announced_size() const;
  [[nodiscard]] status worded_for_retry(status error) const;
  void measure(const status& result) const;

  /// The actor has used up the input.
  virtual void request_input() = 0;
  /// There is more to send, or a result.
  virtual void flush() = 0;
  /// Counts the connection for that user. If the user has too many, it is drained a moment later.
  virtual void belongs_to(const std::string& user) = 0;

  runtime::watched_value<bool> events_;
  std::string input_;
  std::size_t taken_ = 0; ///< bytes of input_
  std::string output_;
  std::size_t sent_ = 0; ///< bytes of output_
  std::optional<status> result_;
  share call_share_;
  std::optional<share> input_share_;      ///< of a user's call
  net::byte_budget* announced_ = nullptr; ///< set until a user's call has waited for room
  std::string user_;
  share announced_share_;
  share output_share_;
  bool input_ended_ = false;
  bool responded_ = false;
  bool closed_ = false;
  std::atomic<bool> over_ = false;
  bool measured_ = false;
};
using rpc_ptr = std::shared_ptr<rpc>;

} // namespace holdfast::etcd
