// The members' API as a test client sees it. Loop thread only.
#pragma once

#include "net/http/http_client.hpp"
#include "tools/chaos/client/outcome.hpp"
#include "util/http_status.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <string>
#include <vector>

namespace holdfast::chaos {

namespace asio = boost::asio;

struct place_of_api {
  std::string address;
  std::uint16_t port = 0;
};

struct api_call {
  std::string method = "GET";
  std::string target; ///< from the root, encoded
  std::string body;
  std::string idempotency_key;
  std::chrono::milliseconds time{2000};
  std::string token{}; ///< empty: the password is sent
  std::pair<std::string, std::string> condition{}; ///< a header such as If-Match; an empty name: none
};

struct api_answer {
  seen_answer seen;
  std::string body;
  std::string etag;
  std::string
      answered_by;     ///< id of the member that answered in the place of the one asked; empty: it did itself
  std::string trouble; ///< transport error, for people
  bool failed = false; ///< not served although the member asked was there
  [[nodiscard]] bool ok() const { return seen.answered && http_status::is_success(seen.status); }
  /// Status and the messages of an error or the start of the body, or the transport's trouble.
  [[nodiscard]] std::string text() const;
};

/// One pool of kept connections over all members.
class api {
public:
  explicit api(asio::any_io_executor executor);
  asio::awaitable<api_answer> call(place_of_api where, api_call what);
  /// Null if the member does not accept it in time.
  asio::awaitable<std::shared_ptr<net::websocket>> open_websocket(place_of_api where, std::string target, std::chrono::milliseconds time);
  /// The first responses with the status 500.
  [[nodiscard]] const std::vector<std::string>& internal_errors() const { return internal_errors_; }

private:
  std::vector<std::string> internal_errors_;
  net::http_client client_;
};

/// Nanoseconds of the steady clock, counted from start_run_clock() once that was called.
[[nodiscard]] std::int64_t now_ns();
/// Call it once, before anything is recorded and while no deadline is pending.
void start_run_clock();
/// For a reading of the steady clock itself.
[[nodiscard]] std::int64_t to_run_clock(std::int64_t steady_ns);
[[nodiscard]] asio::awaitable<void> sleep_for(std::chrono::nanoseconds time);

} // namespace holdfast::chaos
