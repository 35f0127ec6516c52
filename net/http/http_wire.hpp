// Heads and chunks as they are sent. Included by .cpp files only.
#pragma once

#include "net/http/http_exchange.hpp"
#include "util/http_status.hpp"

#include <string>
#include <string_view>

namespace holdfast::net {

/// Smaller answers fit into the kernel's buffers, so nobody counts them as unread. Bytes.
inline constexpr std::size_t counted_answer = 16 * 1024;

[[nodiscard]] constexpr bool carries_body(unsigned status) {
  return !http_status::is_interim(status) && status != http_status::no_content &&
         status != http_status::not_modified;
}

/// How the bytes of an answer's body are announced.
enum class body_framing : std::uint8_t { sized, chunked, until_close, none };

struct answer_head {
  unsigned status = http_status::ok;
  std::string_view content_type;
  const std::vector<std::pair<std::string, std::string>>* headers = nullptr;
  std::uint64_t length = 0; ///< for sized
  body_framing framing = body_framing::sized;
  unsigned version = 11;
  bool close = false;
  std::string_view date;
};

/// Appends the serialised head to `out`. Line breaks inside header values become blanks, so that no answer
/// can be split in two by what it quotes.
void append_head(std::string& out, const answer_head& head);
/// Appends one chunk of a chunked body; an empty one ends the body.
void append_chunk(std::string& out, std::string_view body);
/// What stands before and after a chunk whose bytes are not copied. `size` is not 0.
void append_chunk_head(std::string& out, std::size_t size);
void append_chunk_end(std::string& out);
/// The answer that makes a websocket of the connection; `accept`: see websocket_accept().
void append_upgrade(std::string& out, const std::string& accept);
/// "HTTP/1.1 100 Continue".
void append_continue(std::string& out);

struct request_line {
  std::string_view method;
  std::string_view target;
  std::string_view host;
  const std::vector<std::pair<std::string, std::string>>* headers = nullptr;
  std::optional<std::uint64_t> length;
  bool chunked = false;
  bool asks_first = false; ///< Expect: 100-continue
};
/// Appends a serialised request head.
void append_request(std::string& out, const request_line& line);

/// What is wrong with a request for a websocket (RFC 6455 §4.2.1), or empty.
[[nodiscard]] std::string_view upgrade_defect(const http_head& head);

/// RFC 9110 §5.6.7 date of now.
[[nodiscard]] std::string http_date();

} // namespace holdfast::net
