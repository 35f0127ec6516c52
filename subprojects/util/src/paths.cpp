#include "util/paths.hpp"

#include <algorithm>

namespace holdfast::util {

namespace fs = std::filesystem;

namespace {

/// Whether a digit is on both sides of each colon, as in a time of day.
bool has_only_time_colons(std::string_view name) {
  const auto is_digit = [name](std::size_t at) {
    return at < name.size() && name[at] >= '0' && name[at] <= '9';
  };
  for (auto at = name.find(':'); at != std::string_view::npos; at = name.find(':', at + 1))
    if (!is_digit(at - 1) || !is_digit(at + 1))
      return false;
  return true;
}

} // namespace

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
  if (has_only_time_colons(path.substr(0, path.find('/'))))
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
