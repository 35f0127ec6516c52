#include "actors/api/access/foreign_page.hpp"

#include "objects/access/authorization.hpp"

#include <algorithm>
#include <optional>

namespace holdfast::api {
namespace {

/// "host:port" in lower case, without the port that https has anyway.
std::string plain_host(std::string_view host) {
  constexpr std::string_view https_port = ":443";
  if (host.ends_with(https_port))
    host.remove_suffix(https_port.size());
  std::string out(host);
  std::transform(out.begin(), out.end(), out.begin(),
                 [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; });
  return out;
}

bool foreign(const net::http_head& head) {
  if (head.header("sec-fetch-site") == "cross-site")
    return true;
  const auto origin = head.header("origin");
  if (origin.empty())
    return false;
  // Older releases of Python's websocket-client say http where they speak TLS. A browser says so of a page
  // that anybody on the way may have written, and always sends a User-Agent.
  constexpr std::string_view secure = "https://";
  constexpr std::string_view plain = "http://";
  const bool browser = !head.header("user-agent").empty();
  const auto scheme = !browser && origin.starts_with(plain) ? plain : secure;
  return !origin.starts_with(scheme) ||
         plain_host(origin.substr(scheme.size())) != plain_host(head.header("host"));
}

} // namespace

bool forged_by_page(const net::http_head& head) {
  const bool reads = head.method == net::http_method::get || head.method == net::http_method::head;
  if ((reads && !head.wants_websocket) || !foreign(head))
    return false;
  const auto given = parse_authorization(head.header("authorization"));
  return given && std::holds_alternative<basic_credential>(*given);
}

} // namespace holdfast::api
