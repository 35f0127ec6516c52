#include "actors/api/files/resumable.hpp"

#include "objects/error_body.hpp"
#include "util/base64.hpp"
#include "util/hex.hpp"

#include <charconv>

namespace holdfast::api {

namespace {

[[noreturn]] void refuse_upload_header(const net::http_head& head, std::string_view name,
                                       std::string_view wanted) {
  throw api_error(undecodable(head.method_name, std::string(name) + " must be " + std::string(wanted)));
}

/// A boolean of structured fields (RFC 9651 §3.3.6).
std::optional<bool> read_flag(const net::http_head& head, std::string_view name) {
  const auto text = head.header(name);
  if (text.empty())
    return std::nullopt;
  if (text != "?0" && text != "?1")
    refuse_upload_header(head, name, "?0 or ?1");
  return text == "?1";
}

std::optional<std::uint64_t> read_count(const net::http_head& head, std::string_view name) {
  const auto text = head.header(name);
  if (text.empty())
    return std::nullopt;
  std::uint64_t out = 0;
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, out);
  if (read.ec != std::errc{} || read.ptr != end)
    refuse_upload_header(head, name, "a number of bytes");
  return out;
}

/// Repr-Digest (RFC 9530 §3): "sha-256=:<base64>:", perhaps among digests of other kinds.
std::optional<msg::blob_id> read_digest(const net::http_head& head) {
  constexpr std::string_view kind = "sha-256=:";
  const auto text = head.header("repr-digest");
  const auto begin = text.find(kind);
  if (begin == std::string_view::npos)
    return std::nullopt;
  const auto rest = text.substr(begin + kind.size());
  const auto bytes = net::from_base64(rest.substr(0, rest.find(':')));
  const auto id = bytes ? msg::parse_blob_id(msg::to_hex(*bytes)) : std::nullopt;
  if (!id)
    refuse_upload_header(head, "Repr-Digest", "the base64 of a SHA-256 between colons");
  return id;
}

} // namespace

upload_headers read_upload_headers(const net::http_head& head) {
  upload_headers out;
  out.complete = read_flag(head, "upload-complete");
  out.offset = read_count(head, "upload-offset");
  out.length = read_count(head, "upload-length");
  out.speaks_draft = head.header("upload-draft-interop-version") == std::to_string(upload_interop_version);
  const auto sum = head.header("x-drp-sha256sum");
  out.expected = sum.empty() ? read_digest(head) : msg::parse_blob_id(sum);
  if (!sum.empty() && !out.expected)
    refuse_upload_header(head, "X-DRP-SHA256SUM", "64 hexadecimal digits");
  if (const auto second = read_digest(head); second && second != out.expected)
    refuse_upload_header(head, "Repr-Digest", "the same digest as X-DRP-SHA256SUM");
  return out;
}

std::vector<std::pair<std::string, std::string>> describe_upload(const msg::upload_state& upload,
                                                                 std::uint64_t most_bytes) {
  std::vector<std::pair<std::string, std::string>> out = {{"Upload-Offset", std::to_string(upload.offset)},
                                                          {"Upload-Complete", upload.whole ? "?1" : "?0"}};
  if (upload.wish.length)
    out.emplace_back("Upload-Length", std::to_string(*upload.wish.length));
  if (most_bytes != 0)
    out.emplace_back("Upload-Limit", "max-size=" + std::to_string(most_bytes));
  return out;
}

} // namespace holdfast::api
