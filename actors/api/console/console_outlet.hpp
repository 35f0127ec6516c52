// The sending side of one client's stream. It gives each line the keys that all lines have, and holds little for a client that does
// not read: samples are left out whole and counted, while everything else is sent. Event loop only.
#pragma once

#include "net/http/http_exchange.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::api {

/// A member as a line names it.
struct line_subject {
  std::string id;
  std::string name;
};

/// The kind of a line that an outlet made; empty for any other text.
[[nodiscard]] std::string_view kind_of_line(std::string_view line);
/// True for the kinds that a sample is made of, its end included.
[[nodiscard]] bool belongs_to_sample(std::string_view kind);

class console_outlet {
public:
  static constexpr std::size_t bytes_a_second = std::size_t{32} << 10; ///< of this member's samples

  explicit console_outlet(std::shared_ptr<net::websocket> socket) : socket_(std::move(socket)) {}

  /// `json` is an object with the keys of that kind.
  void send(std::string_view kind, const std::string& json) { send_of(self, kind, json); }
  /// `time_ms`: when it happened, since the Unix epoch; the default is now.
  void send_of(const line_subject& member, std::string_view kind, const std::string& json,
               std::optional<std::int64_t> time_ms = std::nullopt);
  /// A line that another member made.
  void pass(std::string line);

  /// The client has not taken what it was sent.
  [[nodiscard]] bool congested() const;
  /// Asks before a sample of another member is passed on. False: it counts as dropped.
  [[nodiscard]] bool takes_sample();
  /// The same for one of this member, which also must fit the rate.
  [[nodiscard]] bool takes_own_sample(std::size_t bytes, std::chrono::steady_clock::time_point now);

  line_subject self;

private:
  std::shared_ptr<net::websocket> socket_;
  std::uint64_t seq_ = 0;
  std::uint64_t dropped_ = 0;
  std::chrono::steady_clock::time_point paid_until_{}; ///< when the samples so far have gone out at the rate
};

} // namespace holdfast::api
