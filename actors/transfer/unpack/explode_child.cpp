#include "actors/transfer/unpack/explode_child.hpp"

#include "actors/transfer/unpack/archive_reader.hpp"
#include "actors/transfer/unpack/reader_cage.hpp"
#include "util/process.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <exception>
#include <stdexcept>
#include <string_view>
#include <system_error>

namespace holdfast::transfer {

namespace {

constexpr std::size_t child_pipe_bytes = std::size_t{1} << 20;
constexpr std::chrono::milliseconds child_patience{30'000};

} // namespace

std::optional<int> run_explode_child(int argc, const char* const* argv) {
  constexpr int less_urgent = 10;
  if (argc != 2 || std::string_view(argv[1]) != explode_word)
    return std::nullopt;
  try {
    [[maybe_unused]] const int priority = ::nice(less_urgent);
    return read_archive(STDIN_FILENO, STDOUT_FILENO, shut_reader_in);
  } catch (const std::exception& failure) {
    std::fprintf(stderr, "unpacking: %s\n", failure.what());
    return 1;
  }
}

explode_child::explode_child(const net::unique_fd& archive) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0)
    throw std::system_error(errno, std::generic_category(), "pipe");
  out_ = net::unique_fd(ends[0]);
  const net::unique_fd into(ends[1]);
  ::fcntl(into.get(), F_SETPIPE_SZ, static_cast<int>(child_pipe_bytes)); // fewer turns; it works without, too
  const util::process_options reader{.arguments = {"holdfastd", explode_word},
                                     .program = "/proc/self/exe",
                                     .streams = {archive.get(), into.get(), util::inherited_stream}};
  if (const int error = util::spawn_process(reader, pid_))
    throw std::system_error(error, std::generic_category(), "posix_spawn");
}

explode_child::~explode_child() {
  if (pid_ <= 0)
    return;
  ::kill(pid_, SIGKILL);
  while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

std::string explode_child::read() {
  constexpr std::size_t piece = std::size_t{256} << 10;
  pollfd wait{out_.get(), POLLIN, 0};
  int ready = 0;
  do {
    ready = ::poll(&wait, 1, static_cast<int>(child_patience.count()));
  } while (ready < 0 && errno == EINTR);
  if (ready <= 0) {
    ::kill(pid_, SIGKILL);
    return {};
  }
  std::string out(piece, '\0');
  ssize_t count = 0;
  do {
    count = ::read(out_.get(), out.data(), out.size());
  } while (count < 0 && errno == EINTR);
  out.resize(count > 0 ? static_cast<std::size_t>(count) : 0);
  return out;
}

} // namespace holdfast::transfer
