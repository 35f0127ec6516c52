#include "tools/holdfastd/own_ends.hpp"

#include "util/unique_fd.hpp"
#include "util/wall_clock.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <climits>
#include <cstdint>
#include <fstream>

namespace holdfast::daemon {

namespace {

/// A handler of a signal can be given nothing, and may allocate nothing.
std::array<char, PATH_MAX> own_ends_path{};
std::atomic<bool> own_end_is_due{false};

void append_own_end(std::int64_t at_ms) {
  const net::unique_fd file(::open(own_ends_path.data(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  [[maybe_unused]] const auto written = ::write(file.get(), &at_ms, sizeof at_ms);
}

} // namespace

std::vector<std::chrono::steady_clock::time_point> count_own_ends(const std::string& folder) {
  constexpr std::int64_t counts_for_ms = 600'000;
  constexpr std::size_t most_kept = 100;
  const auto path = folder + "/ends";
  path.copy(own_ends_path.data(), own_ends_path.size() - 1);
  const auto now_ms = msg::wall_ms();
  std::vector<std::int64_t> recent;
  std::ifstream file(path, std::ios::binary);
  for (std::int64_t at_ms = 0; file.read(reinterpret_cast<char*>(&at_ms), sizeof at_ms);) {
    if (at_ms <= now_ms && at_ms > now_ms - counts_for_ms)
      recent.push_back(at_ms);
    if (recent.size() > most_kept)
      recent.erase(recent.begin());
  }
  ::unlink(path.c_str());
  std::vector<std::chrono::steady_clock::time_point> until;
  for (const auto at_ms : recent) {
    append_own_end(at_ms);
    until.push_back(std::chrono::steady_clock::now() +
                    std::chrono::milliseconds(at_ms + counts_for_ms - now_ms));
  }
  own_end_is_due = true;
  return until;
}

void note_own_end() {
  if (own_end_is_due.exchange(false))
    append_own_end(msg::wall_ms());
}

} // namespace holdfast::daemon
