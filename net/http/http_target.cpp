#include "net/http/http_target.hpp"

#include <boost/url/encode.hpp>
#include <boost/url/pct_string_view.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>

#include <algorithm>
#include <cstdint>

namespace holdfast::net {

namespace {

constexpr std::string_view bad_escape = "bad percent escape in the request target";
constexpr std::string_view bad_control = "control character in the request target";
constexpr std::string_view bad_utf8 = "the request target is not valid UTF-8";
constexpr std::string_view bad_dots = "'.' or '..' segment in the path";
constexpr std::string_view bad_start = "the path must start with '/'";

/// Decodes into `out`; the result names what is wrong, empty when nothing is.
std::string_view percent_decode(std::string_view in, bool plus_is_blank, std::string& out) {
  const auto encoded = boost::urls::make_pct_string_view(in);
  if (!encoded)
    return bad_escape;
  boost::urls::encoding_opts options;
  options.space_as_plus = plus_is_blank;
  encoded->decode(options, boost::urls::string_token::assign_to(out));
  bool plain_ascii = true;
  for (const char c : out) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte == 0 || (!plus_is_blank && (byte < 0x20 || byte == 0x7f)))
      return bad_control;
    plain_ascii = plain_ascii && byte < 0x80;
  }
  return plain_ascii || valid_utf8(out) ? std::string_view{} : bad_utf8;
}

bool has_dot_segment(std::string_view path) {
  std::size_t at = 0;
  while (at <= path.size()) {
    auto end = path.find('/', at);
    if (end == std::string_view::npos)
      end = path.size();
    const auto segment = path.substr(at, end - at);
    if (segment == "." || segment == "..")
      return true;
    at = end + 1;
  }
  return false;
}

std::string_view decode_query(std::string_view text,
                              std::vector<std::pair<std::string, std::string>>& query) {
  while (!text.empty()) {
    const auto end = std::min(text.find('&'), text.size());
    const auto pair = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (pair.empty())
      continue;
    const auto equals = std::min(pair.find('='), pair.size());
    std::pair<std::string, std::string> decoded;
    auto why = percent_decode(pair.substr(0, equals), true, decoded.first);
    if (why.empty() && equals < pair.size())
      why = percent_decode(pair.substr(equals + 1), true, decoded.second);
    if (!why.empty())
      return why;
    query.push_back(std::move(decoded));
  }
  return {};
}

/// "https://host/path" becomes "/path" (RFC 9112 §3.2.2 obliges a server to take it).
std::string_view strip_origin(std::string_view target) {
  for (const std::string_view scheme : {std::string_view("https://"), std::string_view("http://")}) {
    if (!target.starts_with(scheme))
      continue;
    const auto slash = target.find_first_of("/?", scheme.size());
    return slash == std::string_view::npos ? std::string_view("/") : target.substr(slash);
  }
  return target;
}

} // namespace

std::string_view decode_target(std::string_view target, http_head& head) {
  target = strip_origin(target);
  if (const auto fragment = target.find('#'); fragment != std::string_view::npos)
    target = target.substr(0, fragment);
  const auto mark = std::min(target.find('?'), target.size());
  thread_local std::string path; // keeps its memory, as the head does
  if (const auto why = percent_decode(target.substr(0, mark), false, path); !why.empty())
    return why;
  if (path.empty() && mark < target.size())
    path.push_back('/');
  if (path != "*" && !path.starts_with('/'))
    return bad_start;
  if (has_dot_segment(path))
    return bad_dots;
  std::vector<std::pair<std::string, std::string>> query;
  if (mark < target.size())
    if (const auto why = decode_query(target.substr(mark + 1), query); !why.empty())
      return why;
  if (path.starts_with("//api/")) // drpcli appends the path to an endpoint that may end with a slash
    path.erase(0, 1);
  head.path = path;
  head.query = std::move(query);
  return {};
}

std::string encode_path(std::string_view path) {
  return boost::urls::encode(path, boost::urls::unreserved_chars + '/');
}
std::string encode_query(std::string_view text) {
  return boost::urls::encode(text, boost::urls::unreserved_chars);
}

} // namespace holdfast::net
