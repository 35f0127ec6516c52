// The files of the web page, as embed.py puts them into the program. Constant: any thread.
#pragma once

#include <span>
#include <string_view>

namespace holdfast::api {

struct page_file {
  std::string_view name; ///< below /ui/
  std::string_view content_type;
  std::string_view etag; ///< a hash of the content, in quotes
  std::string_view plain;
  std::string_view gzipped;
};

[[nodiscard]] std::span<const page_file> page_files();

} // namespace holdfast::api
