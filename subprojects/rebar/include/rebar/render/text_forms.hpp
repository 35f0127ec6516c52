// The textual forms that Digital Rebar's template methods take apart or produce. Pure; any thread.
#pragma once

#include "rebar/render/budget.hpp"

namespace holdfast::api::rendering {

struct url_parts {
  std::string_view scheme;
  std::string_view host; ///< with its port, and without user and password
  std::string_view path;
};
[[nodiscard]] url_parts split_url(std::string_view url);

/// As Go's path.Clean. Throws gotemplate::error for a path that no file system takes.
[[nodiscard]] std::string clean_path(std::string_view path);

/// Go's name of an architecture, such as amd64 for x86_64. Unknown names are returned unchanged.
[[nodiscard]] std::string_view canonical_arch(std::string_view arch);

/// A YAML document in block style with sorted keys.
[[nodiscard]] gt::value to_yaml(gt::context& context, gt::value data);

/// Whether the text is a script whose `#!` line cannot work, because a byte order mark precedes it or CRLF ends it. False for
/// PowerShell, which needs the mark and whose signatures cover the line ends.
[[nodiscard]] bool is_damaged_script(std::string_view text);
/// Whether a byte order mark would keep the reader of a rendered file from recognizing its first line. `boot_path` is
/// empty for a task's file, whose reader is unknown unless the text says that it is for cloud-init or an installer.
[[nodiscard]] bool is_hidden_by_mark(std::string_view text, std::string_view boot_path);
[[nodiscard]] std::string_view without_mark(std::string_view text);
/// Without a byte order mark, and with LF for CRLF.
[[nodiscard]] std::string as_unix_text(std::string_view text);

} // namespace holdfast::api::rendering
