#include "actors/serving/download_rules.hpp"

#include "objects/etag.hpp"
#include "util/base64.hpp"
#include "util/http_status.hpp"
#include "util/memory_budgets.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>
#include <optional>

namespace holdfast::api {

namespace {

constexpr std::array<const char*, 7> day_names{"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
constexpr std::array<const char*, 12> month_names{"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                  "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
constexpr std::int64_t ms_a_second = 1000;

struct byte_range {
  std::uint64_t from = 0;
  std::uint64_t length = 0; ///< 0: it holds no byte of the file
};

std::optional<std::uint64_t> count_of_bytes(std::string_view text) {
  std::uint64_t out = 0;
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, out);
  return read.ec == std::errc{} && read.ptr == end ? std::optional(out) : std::nullopt;
}

/// Nothing: the header is to be ignored (RFC 9110 §14.2).
std::optional<byte_range> parse_range(std::string_view text, std::uint64_t size) {
  constexpr std::string_view unit = "bytes=";
  if (!text.starts_with(unit) || text.find(',') != std::string_view::npos)
    return std::nullopt;
  text.remove_prefix(unit.size());
  const auto dash = text.find('-');
  if (dash == std::string_view::npos)
    return std::nullopt;
  const auto first = count_of_bytes(text.substr(0, dash));
  const auto last = count_of_bytes(text.substr(dash + 1));
  if (dash == 0) { // the last bytes
    if (!last)
      return std::nullopt;
    const auto length = std::min(*last, size);
    return byte_range{size - length, length};
  }
  const bool open_end = dash + 1 == text.size();
  if (!first || (!last && !open_end) || (last && *last < *first))
    return std::nullopt;
  if (*first >= size)
    return byte_range{};
  const auto end = last ? std::min(*last, size - 1) : size - 1;
  return byte_range{*first, end - *first + 1};
}

/// The status of a condition that ends the request, or 0 (RFC 9110 §13.2.2).
unsigned judge_conditions(const net::http_head& request, const std::string& tag, std::int64_t changed_s) {
  const auto since = [&request](std::string_view name) { return parse_http_date(request.header(name)); };
  if (const auto match = request.header("if-match"); !match.empty()) {
    if (!etag_matches_strongly(match, tag))
      return http_status::precondition_failed;
  } else if (const auto then = since("if-unmodified-since"); then && changed_s > then->ms / ms_a_second) {
    return http_status::precondition_failed;
  }
  if (const auto none = request.header("if-none-match"); !none.empty())
    return etag_matches(none, tag) ? http_status::not_modified : 0;
  const auto then = since("if-modified-since");
  return then && changed_s <= then->ms / ms_a_second ? http_status::not_modified : 0;
}

/// If-Range names the very file that is here, or is not there.
bool range_counts(const net::http_head& request, const std::string& tag, const std::string& changed) {
  const auto condition = request.header("if-range");
  return condition.empty() || condition == tag || condition == changed;
}

} // namespace

std::optional<std::string> small_body_in(const msg::object_view& view, const msg::blob& content) {
  const auto object = view.get(msg::bodies_prefix, to_string(content.id));
  if (!object || object->json.size() < 2)
    return std::nullopt;
  auto body = net::from_base64(std::string_view(object->json).substr(1, object->json.size() - 2));
  return body && body->size() == content.size ? body : std::nullopt;
}

std::size_t piece_of_download(std::size_t downloads) {
  constexpr std::size_t largest = std::size_t{256} << 10;
  constexpr std::size_t smallest = std::size_t{16} << 10;
  const auto all = msg::budgets().download_buffers;
  return std::clamp(all / std::max<std::size_t>(downloads, 1), smallest, largest);
}

std::string http_date_of(msg::log_time time) {
  const auto seconds = static_cast<std::time_t>(time.ms / ms_a_second);
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  return fmt::format("{}, {:02} {} {:04} {:02}:{:02}:{:02} GMT",
                     day_names.at(static_cast<std::size_t>(parts.tm_wday)), parts.tm_mday,
                     month_names.at(static_cast<std::size_t>(parts.tm_mon)), parts.tm_year + 1900,
                     parts.tm_hour, parts.tm_min, parts.tm_sec);
}

std::optional<msg::log_time> parse_http_date(std::string_view text) {
  constexpr std::size_t exact = 29; // "Sun, 06 Nov 1994 08:49:37 GMT"
  if (text.size() != exact)
    return std::nullopt;
  const auto number = [&text](std::size_t at, std::size_t digits) {
    return static_cast<int>(count_of_bytes(text.substr(at, digits)).value_or(0));
  };
  std::tm parts{};
  for (std::size_t month = 0; month < month_names.size(); ++month)
    parts.tm_mon = text.substr(8, 3) == month_names.at(month) ? static_cast<int>(month) : parts.tm_mon;
  parts.tm_mday = number(5, 2);
  parts.tm_year = number(12, 4) - 1900;
  parts.tm_hour = number(17, 2);
  parts.tm_min = number(20, 2);
  parts.tm_sec = number(23, 2);
  const msg::log_time out{static_cast<std::int64_t>(timegm(&parts)) * ms_a_second};
  // Whatever is not spelled as it must be is another text when it is written again.
  return http_date_of(out) == text ? std::optional(out) : std::nullopt;
}

download_plan plan_download(const net::http_head& request, const msg::file_record& file) {
  const auto tag = file_etag(file.content.id);
  const auto changed = http_date_of(file.time);
  const auto size = file.content.size;
  download_plan out;
  out.length = size;
  out.head.content_type = "application/octet-stream";
  out.head.headers = {{"ETag", tag},
                      {"X-DRP-SHA256SUM", to_string(file.content.id)},
                      {"Last-Modified", changed},
                      {"Accept-Ranges", "bytes"},
                      {"X-Content-Type-Options", "nosniff"}}; // a stored file is no script of the web UI
  if (const auto status = judge_conditions(request, tag, file.time.ms / ms_a_second); status != 0) {
    out.head.status = status;
    out.length = 0;
    return out;
  }
  const auto asked = request.header("range");
  if (request.method != net::http_method::get || asked.empty() || !range_counts(request, tag, changed))
    return out;
  const auto range = parse_range(asked, size);
  if (!range)
    return out;
  out.from = range->from;
  out.length = range->length;
  if (range->length == 0) {
    out.head.status = http_status::range_not_satisfiable;
    out.head.headers.emplace_back("Content-Range", "bytes */" + std::to_string(size));
    return out;
  }
  out.head.status = http_status::partial_content;
  out.head.headers.emplace_back(
      "Content-Range", fmt::format("bytes {}-{}/{}", range->from, range->from + range->length - 1, size));
  return out;
}

} // namespace holdfast::api
