#include "tools/holdfastd/program_watch.hpp"

#include "net/peer/peer_hello.hpp"
#include "store/entry_kinds.hpp"
#include "util/json_text.hpp"
#include "util/process.hpp"
#include "util/unique_fd.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/auxv.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <system_error>
#include <utility>

namespace holdfast::daemon {

namespace {

constexpr int program_patience_ms = 10'000;

struct program_output {
  std::string line;
  bool transient =
      false; ///< `line` is an error that a busy host may have caused, and says nothing of the program
};

program_output start_failure(int error) {
  return {.line = std::generic_category().message(error),
          .transient =
              error == EAGAIN || error == ENOMEM || error == EMFILE || error == ENFILE || error == ETXTBSY};
}

msg::installed_program this_program() {
  return {.replaced = false,
          .version = HOLDFAST_VERSION,
          .format = msg::newest_format,
          .oldest_protocol = net::oldest_protocol,
          .newest_protocol = net::newest_protocol,
          .trouble = {}};
}

std::string name_at_start() {
  const auto* name =
      reinterpret_cast<const char*>(::getauxval(AT_EXECFN)); // NOLINT(performance-no-int-to-ptr)
  std::error_code failed;
  return std::filesystem::absolute(name != nullptr ? name : "/proc/self/exe", failed).string();
}

/// The first line that the program writes to either stream, or why it was not started. It gets nothing else of this process.
program_output first_line_of(std::string path, std::string option) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0)
    return start_failure(errno);
  const net::unique_fd from(ends[0]);
  net::unique_fd into(ends[1]);
  const util::process_options program{.arguments = {std::move(path), std::move(option)},
                                      .streams = {util::null_stream, into.get(), into.get()}};
  pid_t child = -1;
  if (const int error = util::spawn_process(program, child))
    return start_failure(error);
  into = net::unique_fd();
  pollfd wait{from.get(), POLLIN, 0};
  std::string text(512, '\0');
  const auto got =
      ::poll(&wait, 1, program_patience_ms) == 1 ? ::read(from.get(), text.data(), text.size()) : 0;
  ::kill(child, SIGKILL);
  util::wait_for_process(child);
  text.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
  text = text.substr(0, text.find('\n'));
  return {.line = text.empty() ? "no output" : text, .transient = text.empty()};
}

msg::installed_program ask_program(const std::string& path) {
  msg::installed_program out;
  out.replaced = true;
  auto output = first_line_of(path, "--compatibility");
  if (rapidjson::Document told; msg::parse_object(output.line, told)) {
    out.version = msg::text_at(told, "Version");
    out.format = msg::number_at(told, "Format");
    out.oldest_protocol = msg::number_at(told, "OldestProtocol");
    out.newest_protocol = msg::number_at(told, "NewestProtocol");
  }
  if (!out.version.empty())
    return out;
  // Release 0.1.0 refuses the first option with a message. A program that gave no response may be of any release.
  if (!output.transient)
    output = first_line_of(path, "--version");
  const auto& line = output.line;
  if (const std::string name = "holdfastd "; line.starts_with(name) && line.size() > name.size())
    out.version = line.substr(name.size());
  else
    out.trouble = path + " does not run: " + line;
  out.silent = output.transient;
  return out;
}

} // namespace

std::string compatibility_text() {
  const auto own = this_program();
  return msg::json_object()
             .text("Version", own.version)
             .number("Format", own.format)
             .number("OldestProtocol", own.oldest_protocol)
             .number("NewestProtocol", own.newest_protocol)
             .take() +
         "\n";
}

program_watch::program_watch() : program_watch(name_at_start()) {}

program_watch::program_watch(std::string path)
    : path_(std::move(path)), asked_(running_), answer_(this_program()) {}

program_watch::file_identity program_watch::identity_of(const std::string& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0)
    return {};
  return {file.st_dev, file.st_ino, file.st_ctim.tv_sec * 1'000'000'000 + file.st_ctim.tv_nsec};
}

msg::installed_program program_watch::look() {
  const auto now = identity_of(path_);
  // The file that runs cannot be written to, and its inode is not given to another one.
  if (std::get<0>(now) == std::get<0>(running_) && std::get<1>(now) == std::get<1>(running_))
    return this_program();
  const std::lock_guard lock(guard_);
  if (now == asked_ && !asking_) {
    if (answer_.silent) // a busy host may have been too slow, so the next call asks again
      asked_ = running_;
    return answer_;
  }
  if (!std::exchange(asking_, true)) {
    asked_ = now;
    asker_ = std::jthread([this] {
      auto told = ask_program(path_);
      const std::lock_guard done(guard_);
      answer_ = std::move(told);
      asking_ = false;
    });
  }
  msg::installed_program unknown;
  unknown.replaced = true;
  return unknown;
}

} // namespace holdfast::daemon
