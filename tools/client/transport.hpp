// How requests travel between the CLI and one server. The real transport is HTTPS (https_transport.hpp);
// tests have their own. Each call is one try: the session decides what is tried again, and where.
#pragma once

#include "store/stream_frame.hpp"
#include "tools/client/documents/document.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::cli {

using query = std::vector<std::pair<std::string, std::string>>;
using header_list = std::vector<std::pair<std::string, std::string>>;
/// Takes a websocket's text frame. Returns the frame to send, an empty string to send none, or nothing to close the stream.
using frame_responder = std::function<std::optional<std::string>(const std::string&)>;

struct request {
  std::string method = "GET";
  std::string path; ///< below /api/v3/, not escaped
  query parameters;
  header_list headers;
  std::optional<std::string> body;
  std::string content_type = "application/json";
  /// Only the server that was named can answer. Unset: decided by the path (known_node.hpp).
  std::optional<bool> one_node;
  /// The request may be sent again to a server that heeds an Idempotency-Key. Set by the path
  /// (known_node.hpp).
  bool repeatable = false;
  /// The server is to show the certificate of its node and not its cluster's.
  bool own_certificate = false;
  /// A long body is sent only once the server says that it takes it (RFC 9110 §10.1.1).
  bool asks_first = false;
  /// For perform(), in the place of what be_brief() has set; 0: that holds.
  std::chrono::milliseconds limit{0};
  /// For perform(): set once an attempt may have reached a server that did not respond. Outlives the request.
  bool* unanswered = nullptr;
  /// Whether to print the warnings that a field was stored with another value. False where the command chose the values.
  bool reports_overrides = true;
};

struct reply {
  unsigned status = 0;
  header_list headers; ///< names in lower case
  std::string body;

  [[nodiscard]] std::string header(const std::string& name) const;
};

/// The text the existing client prints for an error body (contract §2), or the raw body when it is not one.
[[nodiscard]] std::string error_text(const reply& answer);

/// What the status of an error response does not distinguish.
enum class error_cause : std::uint8_t { other, invalid_token, standby, file_root, unconfirmed, stale_etag, state_differs };
[[nodiscard]] error_cause cause_of(const reply& answer);

/// The SHA-256 (64 lower-case digits) that a server says a file has. Empty: it says none.
[[nodiscard]] std::string digest_in(const reply& answer);

/// No answer came. `sent`: some of the request may have reached the server.
struct no_answer : failure {
  no_answer(const std::string& why, bool was_sent) : failure{why}, sent{was_sent} {}
  bool sent;
};

/// A server answered with an error.
struct error_answer : failure {
  explicit error_answer(const reply& answer) : failure{error_text(answer)}, status{answer.status} {}
  unsigned status;
};

/// The member does not serve because its state differs from the others'.
struct state_refusal : failure {
  using failure::failure;
};
/// Throws state_refusal or failure.
[[noreturn]] void throw_error(const reply& answer);

/// A websocket ended or could not be opened.
struct stream_ended : failure {
  stream_ended(const std::string& why, unsigned refused_with) : failure{why}, status{refused_with} {}
  unsigned status; ///< of the response to the upgrade; 0: there was none
};

/// An answer broke off after some of its body had come.
struct broken_off : failure {
  using failure::failure;
};

/// A request that is made now and then between two pieces of a long body, on another connection to the same server.
struct side_request {
  request what;
  std::function<bool()> is_due;
  std::function<void(const reply&)> take; ///< status 0: no answer came
};

/// The body of a request that is too long to be held.
struct body_source {
  std::function<std::string()> next;   ///< the next piece; an empty one ends the body
  std::optional<std::uint64_t> length; ///< of all pieces together; none: they are sent in chunks
  std::optional<side_request> beside{};
};

/// Takes an answer that is too long to be held. Neither function is called for an error.
struct answer_sink {
  /// Before the body; may be null. Again when another server is asked because no byte of the body came.
  std::function<void(const reply& head)> begin;
  std::function<void(std::string_view)> take;
};

/// Takes the frames of the log's stream one by one and adds what to answer. False ends the stream.
using frame_taker =
    std::function<bool(const msg::stream_frame& frame, std::vector<msg::stream_frame>& answers)>;

class socket_set;

class transport {
public:
  /// Gets the SHA-256 of the certificate that a server shows and, with a file of authorities, why they do not
  /// vouch for it. Returns nothing, or why the server is refused. Called before anything is sent.
  using judge = std::function<std::string(const std::string& fingerprint, const std::string& authority)>;

  virtual ~transport() = default;
  /// Call it before the first request. `ca_file` may be empty.
  virtual void check_servers(const std::string& ca_file, judge says) = 0;
  /// Limits the time of every later request. For asking many members in turn.
  virtual void be_brief(std::chrono::milliseconds) {}
  /// Waits between two tries.
  virtual void pause(std::chrono::milliseconds span) = 0;
  /// Sends a request. Throws no_answer when no answer came.
  virtual reply perform(const std::string& endpoint, const request& what) = 0;
  /// The body of a GET below /api/v3/, without credentials and whatever certificate the server presents. Empty on failure.
  virtual std::string get_unverified(const std::string& /*endpoint*/, const std::string& /*path*/) { return {}; }
  /// Streams an answer's body into `sink`; the returned reply has the body only when status >= 400. Throws
  /// broken_off when the transfer ends after `sink` was called, and no_answer before.
  virtual reply download(const std::string& endpoint, const request& what, const answer_sink& sink) = 0;
  /// Sends a long body in constant memory. What `body` throws ends the transfer. Throws no_answer.
  virtual reply upload(const std::string& endpoint, const request& what, const body_source& body) = 0;
  /// Opens a websocket, sends `first` and hands each text frame to `each` until it returns false or the peer
  /// closes. `parameters` go into the query.
  virtual void watch(const std::string& endpoint, const request& what, const std::string& first,
                     const std::function<bool(const std::string&)>& each) = 0;
  /// As watch(), but `each` can send further frames. The limit of be_brief() applies to each one that is sent.
  virtual void exchange(const std::string& endpoint, const request& /*what*/, const std::string& /*first*/,
                        const frame_responder& /*each*/) {
    throw failure{"no stream to " + endpoint + " can be opened from here"};
  }
  /// Opens the log's stream and says hello. Returns when `take` said false, or else throws failure: why it ended.
  virtual void follow(const std::string& endpoint, const request& /*what*/,
                      const msg::stream::hello& /*hello*/, const frame_taker& /*take*/) {
    throw failure{endpoint + " cannot be followed from here"};
  }
  /// Sockets that are independent of this transport (socket_set.hpp).
  virtual std::shared_ptr<socket_set> make_sockets() { throw failure{"no stream can be opened from here"}; }
};

} // namespace holdfast::cli
