#include "actors/api/http/preconditions.hpp"

#include "objects/error_body.hpp"
#include "objects/etag.hpp"

#include <ctime>

namespace holdfast::api {

namespace {

/// All three formats of RFC 9110 §5.6.7.
std::optional<std::int64_t> parse_condition_date(const std::string& text) {
  for (const char* format : {"%a, %d %b %Y %T GMT", "%A, %d-%b-%y %T GMT", "%a %b %e %T %Y"}) {
    std::tm parts{};
    if (const char* end = ::strptime(text.c_str(), format, &parts); end != nullptr && *end == '\0')
      return ::timegm(&parts);
  }
  return std::nullopt;
}

} // namespace

std::string preconditions::violation(const std::optional<resource_version>& current) const {
  if (!if_match.empty() && !current)
    return "If-Match failed: there is no current version";
  if (!current)
    return {};
  if (!if_match.empty() && !etag_matches_strongly(if_match, current->etag))
    return "If-Match failed: that is not the current ETag; read it again, and send it with its quotes";
  if (unmodified_since_s && !current->modified_s)
    return "If-Unmodified-Since failed: only files have a modification time; use If-Match";
  if (unmodified_since_s && current->modified_s > unmodified_since_s)
    return "If-Unmodified-Since failed: the file has changed";
  return etag_matches(if_none_match, current->etag) ? "If-None-Match failed: it exists" : "";
}

preconditions read_preconditions(const net::http_head& head) {
  preconditions out;
  for (const auto& [name, value] : head.headers) {
    if (name == "if-match" || name == "if-none-match") {
      if (value.empty() || (name == "if-none-match" && !valid_if_none_match(value)))
        throw api_error(undecodable(head.method_name, name + " must be * or entity tags in double quotes"));
      auto& list = name == "if-match" ? out.if_match : out.if_none_match;
      list.append(list.empty() ? "" : ", ").append(value);
    } else if (name == "if-unmodified-since") {
      out.unmodified_since_s = parse_condition_date(value);
      if (!out.unmodified_since_s)
        throw api_error(
            undecodable(head.method_name, name + " must be a date such as Sun, 06 Nov 1994 08:49:37 GMT"));
    }
  }
  if (!out.if_match.empty())
    out.unmodified_since_s.reset();
  return out;
}

} // namespace holdfast::api
