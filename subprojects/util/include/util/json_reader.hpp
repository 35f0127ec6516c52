// The reader of JSON that users send, in the daemon and in the CLI. Pure; any thread; metered.
#pragma once

#include <rapidjson/document.h>

#include <optional>
#include <string>
#include <string_view>

namespace holdfast::msg {

struct json_error {
  std::size_t offset = 0; ///< in bytes
  std::string cause;
  bool too_deep = false;
};

/// Reads RFC 8259 with exact numbers and validated UTF-8. Of members with the same name the last one counts, as in Go.
/// `repeated` gets one such name.
[[nodiscard]] std::optional<json_error> read_json(std::string_view text, unsigned max_depth,
                                                  rapidjson::Document& out,
                                                  std::optional<std::string>* repeated = nullptr);

} // namespace holdfast::msg
