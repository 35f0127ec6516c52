// Which bytes of a file an answer holds, and with which status and headers (RFC 9110 §13, §14): conditions, one range.
// Pure; any thread; fuzzed.
#pragma once

#include "net/http/http_exchange.hpp"
#include "objects/etag.hpp"
#include "store/file_records.hpp"
#include "store/object_view.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace holdfast::api {

struct download_plan {
  net::http_response head; ///< 200, 206, 304, 412 or 416; body empty
  std::uint64_t from = 0;
  std::uint64_t length = 0;
};
/// More than one range, or a unit other than bytes: the whole file.
[[nodiscard]] download_plan plan_download(const net::http_head& request, const msg::file_record& file);

/// Content that is still in the store, because it is small and new.
[[nodiscard]] std::optional<std::string> small_body_in(const msg::object_view& view, const msg::blob& content);

/// Bytes read at a time, for each of so many downloads. They stand in memory until the client took them, and 10,000 slow
/// clients must not fill it.
[[nodiscard]] std::size_t piece_of_download(std::size_t downloads);

/// "Sun, 06 Nov 1994 08:49:37 GMT" (RFC 9110 §5.6.7), in whole seconds.
[[nodiscard]] std::string http_date_of(msg::log_time time);
/// Nothing for any other spelling, also for the two that are obsolete.
[[nodiscard]] std::optional<msg::log_time> parse_http_date(std::string_view text);

} // namespace holdfast::api
