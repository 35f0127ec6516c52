#include "rebar/params/string_formats.hpp"

#include "objects/name_rules.hpp"
#include "objects/text/go_time.hpp"
#include "objects/text/text_pattern.hpp"
#include "util/uuid.hpp"
#include "util/work_meter.hpp"

#include <re2/re2.h>

#include <map>
#include <string>

namespace holdfast::api {

namespace {

using format_patterns = std::map<std::string_view, re2::RE2>;

format_patterns compile_formats() {
  const std::string label = "[[:alnum:]]([[:alnum:]-]{0,61}[[:alnum:]])?";
  const std::string uri_character = R"(([^\x00-\x20\x7f\\%]|%[[:xdigit:]]{2}))";
  const std::string scheme = "[[:alpha:]][[:alnum:]+.-]*:";
  const std::string atom = R"([^\x00-\x20\x7f()<>\[\]:;@\\,."]+)";
  const std::string dotted = atom + "(\\." + atom + ")*";
  const std::string pointer = "(/([^~/]|~[01])*)*";
  format_patterns out;
  out.emplace("hostname", label + "(\\." + label + ")*");
  out.emplace("email", "(" + dotted + R"(|"[^"]+")@()" + dotted + R"(|\[[^\]]+\]))");
  out.emplace("uri", scheme + uri_character + "*");
  out.emplace("uri-reference", uri_character + "*");
  out.emplace("uri-template", R"(([^\x00-\x20\x7f\\{}]|\{[^{}]+\})*)");
  out.emplace("json-pointer", pointer);
  out.emplace("relative-json-pointer", "(0|[1-9][0-9]*)(#|" + pointer + ")");
  out.emplace("idn-email", out.at("email").pattern());
  out.emplace("iri", out.at("uri").pattern());
  out.emplace("iri-reference", out.at("uri-reference").pattern());
  return out;
}

} // namespace

std::optional<bool> matches_format(std::string_view format, std::string_view text) {
  constexpr std::size_t longest_hostname = 253;
  msg::work_meter::spend(16 + text.size());
  const std::string copy(text);
  if (format == "ipv4" || format == "ipv6")
    return copy.find('\0') == std::string::npos && is_address(text) &&
           address_key(text).has_value() == (format == "ipv4");
  if (format == "uuid")
    return msg::is_uuid(text);
  if (format == "date-time")
    return parse_time(text).has_value();
  if (format == "date")
    return parse_time(copy + "T00:00:00Z").has_value();
  if (format == "time")
    return parse_time("2000-01-01T" + copy) || parse_time("2000-01-01T" + copy + "Z");
  if (format == "regex")
    return static_cast<bool>(text_pattern::compile(text));
  if (format == "hostname" && text.size() > longest_hostname)
    return false;
  static const auto patterns = compile_formats();
  const auto found = patterns.find(format);
  return found == patterns.end() ? std::nullopt : std::optional(re2::RE2::FullMatch(copy, found->second));
}

} // namespace holdfast::api
