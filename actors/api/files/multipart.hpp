// Extracts the file from a multipart/form-data body (RFC 7578) as it arrives, in constant memory. Pure.
// A malformed body is refused with api_error 400.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace holdfast::api {

/// The boundary, if this Content-Type announces a form.
[[nodiscard]] std::optional<std::string> form_boundary(std::string_view content_type);

/// The form must have exactly one part that has a file name or is named `file`.
class multipart_decoder {
public:
  explicit multipart_decoder(const std::string& boundary) : delimiter_("\r\n--" + boundary) {}

  /// Takes the next bytes of the body, and returns the next bytes of the file.
  [[nodiscard]] std::string feed(std::string_view bytes);
  /// Throws unless the body was complete.
  void finish() const;

private:
  enum class state { other_part, file, headers, done };

  // Each consumes from `rest`, and returns false when it needs more input.
  bool read_content(std::string_view& rest, std::string& out);
  bool read_headers(std::string_view& rest);

  std::string delimiter_;
  std::string pending_ = "\r\n"; ///< not consumed yet; the first delimiter lacks its line break
  state state_ = state::other_part;
  bool has_file_ = false;
  std::size_t overhead_ = 0; ///< bytes so far that were not returned as the file
};

} // namespace holdfast::api
