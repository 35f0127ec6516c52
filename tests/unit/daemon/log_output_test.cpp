// Lines on their way to a reader who keeps up, stands still, or is gone.
// Requirements: LOG-05.
#include "tools/holdfastd/log/log_output.hpp"

#include "tests/unit/timing.hpp"
#include "util/unique_fd.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <string>

using holdfast::daemon::log_output;

namespace {

struct log_reader {
  explicit log_reader(bool socket) {
    std::array<int, 2> ends{};
    REQUIRE((socket ? ::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()) : ::pipe(ends.data())) == 0);
    from = holdfast::net::unique_fd(ends[0]);
    into = holdfast::net::unique_fd(ends[1]);
  }
  /// The next line without its break; empty when none comes in time.
  std::string line(int patience_ms = static_cast<int>(holdfast::timing::deadline / std::chrono::milliseconds(1))) {
    while (read.find('\n') == std::string::npos) {
      pollfd wait{from.get(), POLLIN, 0};
      std::array<char, 4096> piece{};
      const auto got =
          ::poll(&wait, 1, patience_ms) == 1 ? ::read(from.get(), piece.data(), piece.size()) : 0;
      if (got <= 0)
        return {};
      read.append(piece.data(), static_cast<std::size_t>(got));
    }
    auto first = read.substr(0, read.find('\n'));
    read.erase(0, first.size() + 1);
    return first;
  }
  holdfast::net::unique_fd from;
  holdfast::net::unique_fd into;
  std::string read;
};

std::string gap_of(std::uint64_t lines) {
  return "lost " + std::to_string(lines) + "\n";
}

/// Some are longer than what a pipe takes in one piece.
std::string numbered_line(std::uint64_t number) {
  return std::to_string(number) + std::string(number % 5 * 2500, 'x');
}

constexpr std::size_t small_queue = 64 << 10;
constexpr std::chrono::seconds long_patience = holdfast::timing::deadline;

} // namespace

TEST_CASE("LOG-05 while the reader keeps up, a line is out before the call returns") {
  for (const bool socket : {false, true}) {
    log_reader reader(socket);
    log_output out(reader.into.get(), small_queue, gap_of);
    out.write("at once\n");
    CHECK(reader.line(0) == "at once");
    CHECK((::fcntl(reader.into.get(), F_GETFL) & O_NONBLOCK) == 0);
  }
}

TEST_CASE(
    "LOG-05 a reader that stands still holds nobody up, and later gets whole lines in order and the gaps") {
  for (const bool socket : {false, true}) {
    log_reader reader(socket);
    log_output out(reader.into.get(), small_queue, gap_of);
    REQUIRE(out.start());
    constexpr std::uint64_t lines = 2'000;
    for (std::uint64_t number = 0; number < lines; ++number)
      out.write(numbered_line(number) + "\n");
    out.write("last words\n", true);
    CHECK(out.lost() > 0);
    CHECK_FALSE(out.drain(std::chrono::milliseconds(10)));
    std::uint64_t told = 0;
    for (std::uint64_t next = 0; next < lines;) {
      const auto line = reader.line();
      if (line.starts_with("lost ")) {
        told += std::stoull(line.substr(5));
        next += std::stoull(line.substr(5));
      } else {
        REQUIRE(line == numbered_line(next++));
      }
    }
    CHECK(told == out.lost());
    CHECK(reader.line() == "last words");
    REQUIRE(out.drain(long_patience));
    out.write("at once again\n");
    CHECK(reader.line(0) == "at once again");
  }
}

TEST_CASE("LOG-05 lines for a reader who is gone are counted") {
  std::signal(SIGPIPE, SIG_IGN);
  for (const bool socket : {false, true}) {
    log_reader reader(socket);
    log_output out(reader.into.get(), small_queue, gap_of);
    REQUIRE(out.start());
    reader.from = {};
    out.write("one\n");
    out.write("two\n");
    REQUIRE(out.drain(long_patience));
    CHECK(out.lost() == 2);
  }
}
