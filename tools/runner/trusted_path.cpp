#include "tools/runner/trusted_path.hpp"

#include "tools/client/documents/document.hpp"
#include "util/shell_word.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <deque>
#include <fstream>

namespace holdfast::cli {

namespace {

// The kernel's limits.
constexpr int most_links = 40;
constexpr int most_interpreters = 5;
constexpr std::size_t longest_interpreter_line = 256;

class path_walk {
public:
  path_walk(const std::filesystem::path& file, uid_t owner) : file_(file.string()), owner_(owner) {
    push(std::filesystem::absolute(file));
  }

  void run() {
    struct stat info {};
    while (!remaining_.empty()) {
      const auto part = remaining_.front();
      remaining_.pop_front();
      const auto next = part == ".." ? at_.parent_path() : at_ / part; // an absolute part replaces the path
      info = status_of(next);
      if (S_ISLNK(info.st_mode)) {
        follow(next, info);
        continue;
      }
      require_protected(next, info);
      at_ = next;
    }
    if (!S_ISREG(info.st_mode))
      throw failure{file_ + ": not a regular file"};
  }

private:
  void push(const std::filesystem::path& path) {
    remaining_.insert(remaining_.begin(), path.begin(), path.end());
    std::erase_if(remaining_, [](const auto& part) { return part.empty() || part == "."; });
  }

  [[nodiscard]] struct stat status_of(const std::filesystem::path& path) const {
    struct stat info {};
    if (::lstat(path.c_str(), &info) != 0)
      throw failure{fmt::format("{}: {}", file_, std::generic_category().message(errno))};
    return info;
  }

  [[nodiscard]] bool is_owned(const struct stat& info) const {
    return info.st_uid == 0 || info.st_uid == ::geteuid() || info.st_uid == owner_;
  }

  /// The owner of a link can replace it only in a directory that is writable and sticky.
  void follow(const std::filesystem::path& link, const struct stat& info) {
    if (!is_owned(info) && (status_of(at_).st_mode & (S_IWGRP | S_IWOTH)) != 0)
      throw failure{fmt::format("another user could replace {}: run `chown -h root {}`", file_,
                                util::shell_word(link.string()))};
    std::error_code error;
    const auto target = std::filesystem::read_symlink(link, error);
    if (error || ++links_ > most_links)
      throw failure{file_ + ": " + (error ? error.message() : "too many levels of symbolic links")};
    push(target);
  }

  void require_protected(const std::filesystem::path& path, const struct stat& info) const {
    std::error_code ignored;
    if (std::filesystem::exists(path / ".holdfast/blobs", ignored) ||
        std::filesystem::exists(path / "ha-state.json", ignored))
      throw failure{file_ + " is among the node's data, which API clients can change: install it elsewhere"};
    const bool sticky = S_ISDIR(info.st_mode) && (info.st_mode & S_ISVTX) != 0;
    if (!is_owned(info) || (!sticky && (info.st_mode & (S_IWGRP | S_IWOTH)) != 0))
      throw failure{fmt::format("another user could replace {0}: run `chown root {1}` and `chmod go-w {1}`",
                                file_, util::shell_word(path.string()))};
  }

  std::string file_;
  uid_t owner_;
  std::filesystem::path at_; ///< has no link in it, and has passed the check
  std::deque<std::filesystem::path> remaining_;
  int links_ = 0;
};

/// Empty unless the file begins with #!.
std::string interpreter_of(const std::filesystem::path& file) {
  std::array<char, longest_interpreter_line + 1> start{};
  std::ifstream(file, std::ios::binary).read(start.data(), longest_interpreter_line);
  const std::string_view line(start.data());
  if (!line.starts_with("#!"))
    return {};
  const auto name = line.substr(std::min(line.find_first_not_of(" \t", 2), line.size()));
  return std::string(name.substr(0, name.find_first_of(" \t\n")));
}

} // namespace

void require_trusted(const std::filesystem::path& file, uid_t owner) {
  path_walk(file, owner).run();
}

void require_trusted_program(const std::filesystem::path& file, uid_t owner) {
  auto program = file;
  for (int depth = 0; !program.empty() && depth <= most_interpreters; ++depth) {
    try {
      if (program.is_relative())
        throw failure{program.string() + " is not a full path"};
      require_trusted(program, owner);
      if (::access(program.c_str(), X_OK) != 0)
        throw failure{program.string() + " is not executable"};
    } catch (const failure& error) {
      throw failure{(depth == 0 ? "" : "the interpreter of " + file.string() + ": ") + error.what()};
    }
    program = interpreter_of(program);
  }
}

} // namespace holdfast::cli
