#include "actors/api/web/page.hpp"

#include "actors/api/web/page_files.hpp"
#include "objects/etag.hpp"

#include <algorithm>

namespace holdfast::api {
namespace {

constexpr std::string_view page_root = "/ui/";
/// The page loads nothing from elsewhere, runs no text as code, and stands in no frame.
constexpr std::string_view page_policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

net::http_response plain_page_answer(unsigned status) {
  net::http_response out;
  out.status = status;
  out.content_type = "text/plain; charset=utf-8";
  out.headers = {{"Content-Security-Policy", std::string(page_policy)},
                 {"X-Content-Type-Options", "nosniff"},
                 {"Referrer-Policy", "no-referrer"},
                 {"Cross-Origin-Opener-Policy", "same-origin"},
                 {"Cache-Control", "no-cache"}}; // a browser asks again each time, so it notices an upgrade
  return out;
}

/// A client that names a weight for gzip gets the plain file, which is always right.
bool takes_gzip(std::string_view accepted) {
  return accepted.find("gzip") != std::string_view::npos && accepted.find("gzip;") == std::string_view::npos;
}

net::http_response page_file_answer(const net::http_head& head, const page_file& file) {
  const bool known = etag_matches(head.header("if-none-match"), file.etag);
  auto out = plain_page_answer(known ? http_status::not_modified : http_status::ok);
  out.content_type = file.content_type;
  out.headers.emplace_back("ETag", "W/" + std::string(file.etag)); // weak: both encodings have it
  out.headers.emplace_back("Vary", "Accept-Encoding");
  if (known)
    return out;
  const bool packed = takes_gzip(head.header("accept-encoding"));
  if (packed)
    out.headers.emplace_back("Content-Encoding", "gzip");
  out.body = packed ? file.gzipped : file.plain;
  return out;
}

} // namespace

std::optional<net::http_response> page_answer(const net::http_head& head) {
  if (head.method != net::http_method::get && head.method != net::http_method::head)
    return std::nullopt;
  const std::string_view path = head.path;
  if (path == "/ui" || (path == "/" && head.header("accept").find("text/html") != std::string_view::npos)) {
    constexpr unsigned found_elsewhere = 302;
    auto out = plain_page_answer(found_elsewhere);
    out.headers.emplace_back("Location", page_root);
    return out;
  }
  if (!path.starts_with(page_root))
    return std::nullopt;
  const auto name = path == page_root ? std::string_view("index.html") : path.substr(page_root.size());
  const auto all = page_files();
  const auto file =
      std::find_if(all.begin(), all.end(), [name](const auto& one) { return one.name == name; });
  if (file != all.end())
    return page_file_answer(head, *file);
  auto out = plain_page_answer(http_status::not_found);
  out.body = "No such file. The web UI is at /ui/\n";
  return out;
}

} // namespace holdfast::api
