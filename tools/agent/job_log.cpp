#include "tools/agent/job_log.hpp"

#include "util/http_status.hpp"
#include "util/unique_fd.hpp"

#include <fcntl.h>
#include <poll.h>

#include <array>

namespace holdfast::agent {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t pipe_size = std::size_t{1} << 20;
constexpr std::size_t chunk_size = std::size_t{256} << 10;
constexpr std::size_t server_limit = std::size_t{1} << 30;
/// Leaves room for the line that reports the limit.
constexpr std::size_t longest_log = server_limit - pipe_size;
constexpr auto flush_interval = 1s;
constexpr int poll_ms = 50;
/// A script's filters, such as tee, may still be writing when it exits, but a daemon that it started never closes the pipe.
constexpr auto time_after_exit = 2s;
constexpr std::size_t bytes_after_exit = 8 * pipe_size;

/// The status 413 also stands for the limit on a whole log, and for that of a proxy, which no wait removes.
bool is_backlog(const response& refusal) {
  return refusal.status == http_status::content_too_large &&
         refusal.body.find("The log of job") != std::string::npos &&
         refusal.body.find("at most " + std::to_string(server_limit)) == std::string::npos;
}

} // namespace

void job_log::note(const std::string& line) {
  unsent_ += (std::exchange(line_open_, false) ? "\n" : "") + line + '\n';
}

bool job_log::read_from(int pipe, std::size_t& total) {
  std::array<char, 65'536> buffer{};
  const auto count = ::read(pipe, buffer.data(), buffer.size());
  if (count > 0) {
    unsent_.append(buffer.data(), static_cast<std::size_t>(count));
    total += static_cast<std::size_t>(count);
    line_open_ = unsent_.back() != '\n';
  }
  return count != 0;
}

int job_log::run(std::vector<std::string> arguments, const std::filesystem::path& directory,
                 const variables& environment) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot create a pipe");
  const net::unique_fd output(ends[0]);
  net::unique_fd input(ends[1]);
  ::fcntl(output.get(), F_SETPIPE_SZ, pipe_size); // with a smaller one, the script only blocks earlier
  child_process child(std::move(arguments), directory, environment, input.get());
  input = {};
  pollfd readable{output.get(), POLLIN, 0};
  std::size_t late_bytes = 0;
  auto late_time = steady_clock::duration::zero();
  for (auto due = steady_clock::now() + flush_interval;;) {
    throw_if_stopped();
    const auto status = child.status();
    if (!status) {
      late_bytes = 0;
      late_time = {};
    } else if (readable.fd < 0 || late_bytes > bytes_after_exit || late_time > time_after_exit) {
      return *status;
    }
    const auto began = steady_clock::now();
    if (::poll(&readable, 1, readable.fd < 0 ? poll_ms / 10 : poll_ms) > 0 &&
        !read_from(output.get(), late_bytes))
      readable.fd = -1;
    late_time += steady_clock::now() - began;
    if (unsent_.size() >= chunk_size || steady_clock::now() >= due) {
      flush();
      due = steady_clock::now() + flush_interval;
    }
  }
}

void job_log::flush() {
  // Taken out first: after an interrupted request, sending the bytes with another key could store them twice.
  auto bytes = std::exchange(unsent_, {});
  if (bytes.empty() || closed_)
    return;
  if ((sent_ += bytes.size()) > longest_log) {
    bytes += "\nThe log has reached its limit of 1 GiB. Further output is discarded.\n";
    closed_ = true;
  }
  const request append{"PUT", path_, std::move(bytes), {{"Content-Type", "application/octet-stream"}}};
  auto reply = client_.send(append);
  // The log cannot move to a file yet. The task waits, as it does for a full disk.
  for (; is_backlog(reply); reply = client_.send(append)) {
    report(error_of(reply) + "; trying again");
    sleep_unless_stopped(10s);
  }
  if (!reply.ok()) {
    report("the rest of the job's output is discarded: " + error_of(reply));
    closed_ = true;
  }
}

} // namespace holdfast::agent
