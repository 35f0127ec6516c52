// The agent's use of its host: signals, files and child processes. The agent has one thread. Functions throw std::runtime_error.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <filesystem>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

namespace holdfast::agent {

struct stopped : std::runtime_error {
  stopped() : runtime_error("the agent was stopped") {}
};

/// From now on, SIGTERM, SIGINT and SIGHUP make throw_if_stopped() throw, once each.
void catch_stop_signals();
void throw_if_stopped();
void sleep_unless_stopped(std::chrono::milliseconds span);

/// Writes a line to standard error.
void report(const std::string& text);
/// 32 hexadecimal digits.
[[nodiscard]] std::string random_id();

/// Empty if the file does not exist.
[[nodiscard]] std::string read_text(const std::filesystem::path& file);
/// The same without trailing white space.
[[nodiscard]] std::string read_line(const std::filesystem::path& file);
/// Creates missing directories. An existing file keeps its mode.
void write_text(const std::filesystem::path& file, std::string_view content, mode_t mode);
/// Atomic and durable.
void replace_text(const std::filesystem::path& file, std::string_view content, mode_t mode);

using variables = std::map<std::string, std::string>;

/// Leads a process group, which is killed if this is destroyed before the child has exited. The child also dies with the agent.
class child_process {
public:
  /// `output` is borrowed, and becomes standard output and error. `extra` adds to the agent's environment.
  child_process(std::vector<std::string> arguments, const std::filesystem::path& directory,
                const variables& extra, int output);
  ~child_process();
  child_process(const child_process&) = delete;
  child_process& operator=(const child_process&) = delete;

  /// The exit status once there is one, or minus the signal that killed it.
  [[nodiscard]] std::optional<int> status(bool wait = false);

private:
  pid_t pid_ = -1;
  std::optional<int> status_;
};

/// Kills every process that was started with this NAME=VALUE. Unlike a saved process ID, that cannot come to mean another one.
void kill_processes_with(const std::string& variable);

/// Throws unless the command succeeds.
void run_command(const std::vector<std::string>& arguments);

} // namespace holdfast::agent
