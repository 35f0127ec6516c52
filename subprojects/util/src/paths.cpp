#include "util/paths.hpp"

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

bool is_unused_directory(const fs::path& directory) {
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    if (at->path().filename() != "lost+found")
      return false;
  }
  return !error || error == std::errc::no_such_file_or_directory;
}

} // namespace holdfast::util
