#include "actors/vip/guard/script_file.hpp"

#include "store/file_path.hpp"
#include "util/unique_fd.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::vip {

namespace {

constexpr int most_symlinks = 40; // as the kernel

std::string reason() {
  return std::strerror(errno);
}

/// A name that leads to the open file, whatever the rights on its path.
std::string descriptor_path(const net::unique_fd& file) {
  return fmt::format("/proc/self/fd/{}", file.get());
}

std::string target_of(const std::string& link) {
  std::array<char, PATH_MAX> text{};
  const auto size = ::readlink(link.c_str(), text.data(), text.size());
  return size < 0 ? std::string{} : std::string{text.data(), static_cast<std::size_t>(size)};
}

std::string open_to_others(const net::unique_fd& file, const struct stat& info) {
  std::string why;
  if (info.st_uid != 0)
    why = fmt::format("belongs to user {}", info.st_uid);
  else if ((info.st_mode & (S_IWGRP | S_IWOTH)) != 0)
    why = fmt::format("is writable by non-root users (mode {:04o})", info.st_mode & 07777U);
  else if (::faccessat(file.get(), msg::plugin_list_file, F_OK, AT_SYMLINK_NOFOLLOW) == 0)
    why = "holds the plugin providers that clients upload";
  else
    return {};
  return fmt::format("may not be run: {} {}, so a non-root user could replace it; keep the script where only "
                     "root can write, such as /usr/local/sbin",
                     target_of(descriptor_path(file)), why);
}

/// Names still to be followed, the next one last.
using names = std::vector<std::string>;

void push_path(names& todo, std::string_view path) {
  names parts;
  while (!path.empty()) {
    const auto end = std::min(path.find('/'), path.size());
    if (end != 0)
      parts.emplace_back(path.substr(0, end));
    path.remove_prefix(std::min(end + 1, path.size()));
  }
  todo.insert(todo.end(), parts.rbegin(), parts.rend());
}

/// Follows the path name by name, so that every folder is looked at, those behind symbolic links too.
std::optional<net::unique_fd> open_checked(const std::string& path, std::string& why) {
  names todo;
  push_path(todo, path);
  net::unique_fd at{::open("/", O_PATH | O_DIRECTORY | O_CLOEXEC)};
  int symlinks = 0;
  for (;;) {
    struct stat info {};
    if (!at.valid() || ::fstat(at.get(), &info) != 0) {
      why = "cannot be run: " + reason();
      return std::nullopt;
    }
    why = open_to_others(at, info);
    if (!why.empty())
      return std::nullopt;
    if (todo.empty())
      return at;
    const auto name = std::exchange(todo.back(), {});
    todo.pop_back();
    net::unique_fd next{::openat(at.get(), name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC)};
    if (next.valid() && ::fstat(next.get(), &info) == 0 && S_ISLNK(info.st_mode)) {
      std::array<char, PATH_MAX> text{};
      const auto size = ::readlinkat(next.get(), "", text.data(), text.size());
      if (size <= 0 || ++symlinks > most_symlinks) {
        why = "cannot be run: too many symbolic links";
        return std::nullopt;
      }
      const std::string_view target{text.data(), static_cast<std::size_t>(size)};
      push_path(todo, target);
      if (target.front() == '/')
        at = net::unique_fd{::open("/", O_PATH | O_DIRECTORY | O_CLOEXEC)};
      continue;
    }
    at = std::move(next);
  }
}

/// What the kernel or a shell would refuse only when it is run.
std::string unusable(std::string_view head) {
  if (head.empty())
    return "cannot be run: it is empty";
  const auto line = head.substr(0, head.find('\n'));
  if (!line.starts_with("#!"))
    return !line.starts_with("\177ELF") && line.find('\0') != std::string_view::npos
               ? "cannot be run: it is neither a script nor a program"
               : "";
  const auto begin = std::min(line.find_first_not_of(" \t", 2), line.size());
  const std::string interpreter{line.substr(begin, line.find_first_of(" \t", begin) - begin)};
  if (interpreter.ends_with('\r'))
    return "cannot be run: it has Windows line endings; convert it (sed -i 's/\\r$//')";
  if (::access(interpreter.c_str(), X_OK) != 0)
    return fmt::format("cannot be run: its first line names {}: {}", interpreter, reason());
  return {};
}

} // namespace

std::string script_defect(const std::string& path) {
  if (!path.starts_with('/'))
    return "cannot be run: it must be the full path of a program";
  std::string why;
  const auto found = open_checked(path, why);
  if (!found)
    return why;
  struct stat info {};
  if (::fstat(found->get(), &info) != 0 || !S_ISREG(info.st_mode))
    return "cannot be run: it is not a regular file";
  const auto file = descriptor_path(*found);
  if (::access(file.c_str(), X_OK) != 0) // also on a file system that is mounted without exec
    return fmt::format("cannot be run: {}; chmod 755 makes a script executable", reason());
  const net::unique_fd content{::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!content.valid())
    return {}; // a program may be executable and not readable
  std::array<char, 256> head{};
  const auto size = ::read(content.get(), head.data(), head.size());
  return size < 0 ? "cannot be run: " + reason() : unusable({head.data(), static_cast<std::size_t>(size)});
}

} // namespace holdfast::vip
