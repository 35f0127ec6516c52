// Resumable uploads as the IETF draft has them (draft-ietf-httpbis-resumable-upload, interop version 8). Pure; any
// thread; fuzzed.
#pragma once

#include "messages/files.hpp"
#include "net/http/http_exchange.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::api {

inline constexpr unsigned upload_interop_version = 8;

/// What a request says of its upload. Throws api_error 400 for a header that is none.
struct upload_headers {
  std::optional<bool> complete; ///< Upload-Complete; none: an ordinary request
  std::optional<std::uint64_t> offset;
  bool speaks_draft = false;            ///< of our interop version: it understands 104
  std::optional<msg::blob_id> expected; ///< X-DRP-SHA256SUM or Repr-Digest
  std::optional<std::uint64_t> length{}; ///< Upload-Length
};
[[nodiscard]] upload_headers read_upload_headers(const net::http_head& head);

/// Upload-Offset, Upload-Complete and Upload-Limit of an answer.
[[nodiscard]] std::vector<std::pair<std::string, std::string>>
describe_upload(const msg::upload_state& upload, std::uint64_t most_bytes);

} // namespace holdfast::api
