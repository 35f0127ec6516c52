// Maps code addresses to modules and function names. dladdr() would take the loader's lock, and it knows only exported names.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::daemon {

struct loaded_module {
  std::string path;
  std::string build_id;     ///< hexadecimal; may be empty
  std::uintptr_t bias = 0;  ///< address in memory minus address in the file
  std::uintptr_t begin = 0; ///< in memory, as is `end`
  std::uintptr_t end = 0;
  std::span<const char> file; ///< mapped until the process exits; may be empty

  /// The mangled name of the function at this address in the file; empty if unknown. Async-signal-safe.
  [[nodiscard]] std::string_view function_at(std::uintptr_t offset) const;
};

/// The program, then its libraries. Their files are mapped now because an upgrade may replace them. The mappings use no memory until
/// a name is looked up.
[[nodiscard]] std::vector<loaded_module> map_loaded_modules();

} // namespace holdfast::daemon
