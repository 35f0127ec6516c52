#include "nodefiles/state_file.hpp"

#include "wal/posix_files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <system_error>

namespace holdfast::cluster {

namespace {

io_error error_text(const wal::status& done) {
  return done ? io_error() : done.failure().what;
}

class state_files final : public wal::posix_files {
public:
  wal::result<std::unique_ptr<wal::file>> open(const std::string& path, wal::open_mode mode) override {
    if (mode == wal::open_mode::read_write)
      return posix_files::open(path, mode);
    const bool creates = mode == wal::open_mode::create;
    const int flags = creates ? O_RDWR | O_CREAT | O_TRUNC | O_NOFOLLOW : O_RDONLY | O_NONBLOCK;
    const int fd = ::open(path.c_str(), flags | O_CLOEXEC, 0600);
    if (fd < 0)
      return wal::system_failure(creates ? "create" : "open", path, errno);
    std::unique_ptr<wal::file> file = std::make_unique<wal::posix_file>(fd, path);
    if (struct stat info{}; ::fstat(fd, &info) != 0 || !S_ISREG(info.st_mode))
      return wal::invalid(path + ": not a regular file");
    // A left-over temporary may have been made under another mode, and a umask may have taken bits away.
    if (creates && ::fchmod(fd, 0600) != 0)
      return wal::system_failure("chmod", path, errno);
    return file;
  }
};

} // namespace

wal::file_system& real_files() {
  static state_files instance;
  return instance;
}

std::optional<std::string> read_state_file(wal::file_system& files, const std::string& path,
                                           std::size_t limit, io_error& error) {
  auto file = files.open(path, wal::open_mode::read);
  if (!file) {
    if (file.failure().kind != wal::error_kind::not_found)
      error = file.failure().what;
    return std::nullopt;
  }
  std::array<char, 4096> block{};
  for (std::string out; out.size() <= limit;) {
    const auto count = (*file)->read_at(out.size(), std::as_writable_bytes(std::span(block)));
    if (!count) {
      error = count.failure().what;
      return std::nullopt;
    }
    if (*count == 0)
      return out;
    out.append(block.data(), *count);
  }
  error = path + ": larger than " + std::to_string(limit) + " bytes";
  return std::nullopt;
}

io_error remove_state_file(wal::file_system& files, const std::string& path) {
  const auto done = files.unlink(path);
  return !done && done.failure().kind == wal::error_kind::not_found ? io_error() : error_text(done);
}

io_error sync_state_directory(wal::file_system& files, const std::string& path) {
  return error_text(files.sync_directory(path));
}

io_error write_atomically(wal::file_system& files, const std::string& directory, const std::string& name,
                          std::string_view bytes) {
  const auto path = directory + "/" + name;
  const auto temporary = directory + "/." + name + ".new";
  auto file = files.open(temporary, wal::open_mode::create);
  auto error = file ? error_text((*file)->write_at(0, std::as_bytes(std::span(bytes)))) : file.failure().what;
  if (error.empty())
    error = error_text((*file)->sync());
  if (error.empty())
    error = error_text(files.rename(temporary, path));
  if (!error.empty()) {
    // The first failure is the one worth telling; a left-over temporary is overwritten by the next write.
    static_cast<void>(remove_state_file(files, temporary));
    return error;
  }
  return sync_state_directory(files, directory);
}

std::string keep_aside(wal::file_system& files, const std::string& directory, const std::string& name,
                       io_error& error) {
  constexpr int most = 1000;
  constexpr std::size_t peek = std::size_t{16} << 20;
  for (int n = 1; n <= most; ++n) {
    const auto aside = name + ".damaged-" + std::to_string(n);
    io_error taken;
    if (read_state_file(files, directory + "/" + aside, peek, taken) || !taken.empty())
      continue;
    error = error_text(files.rename(directory + "/" + name, directory + "/" + aside));
    if (error.empty())
      error = sync_state_directory(files, directory);
    return error.empty() ? aside : std::string();
  }
  error = "there are " + std::to_string(most) + " damaged copies of " + name + " already";
  return {};
}

} // namespace holdfast::cluster
