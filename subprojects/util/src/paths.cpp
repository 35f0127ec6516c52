#include "util/paths.hpp"

#include <algorithm>

namespace holdfast::util {

namespace fs = std::filesystem;

fs::path directory_path(const fs::path& given) {
  fs::path out;
  for (const auto& part : fs::absolute(given)) {
    std::error_code unreadable;
    if (part == "..")
      out = (fs::is_symlink(out, unreadable) ? fs::weakly_canonical(out) : out).parent_path();
    else if (!part.empty() && part != ".")
      out /= part;
  }
  return out;
}

std::string remote_path_error(std::string_view path) {
  const auto colon = path.find(':');
  if (colon == std::string_view::npos || path.find('/') < colon)
    return {};
  constexpr std::string_view digits = "0123456789";
  const auto hour = path.substr(0, colon).find_last_not_of(digits) + 1; // 0 if all are digits
  const auto minute_end = std::min(path.find_first_not_of(digits, colon + 1), path.size());
  if (colon - hour == 2 && minute_end - colon == 3 &&
      path.substr(0, hour).find_first_of("@[") == std::string_view::npos &&
      (hour == 0 || std::string_view("T_- ").find(path[hour - 1]) != std::string_view::npos))
    return {};
  std::error_code unreadable;
  if (!path.substr(colon).starts_with("://") && fs::exists(path.substr(0, path.find('/')), unreadable))
    return {};
  // The rest may hold a password.
  return "'" + std::string(path.substr(0, colon + 1)) +
         "...' is a URL or a remote location, but a local path is needed. If a local name contains a colon, "
         "put ./ before it";
}

bool is_unused_directory(const fs::path& directory) {
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    if (at->path().filename() != "lost+found")
      return false;
  }
  return !error || error == std::errc::no_such_file_or_directory;
}

} // namespace holdfast::util
