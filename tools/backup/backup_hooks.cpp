#include "tools/backup/backup_hooks.hpp"

#include "tools/backup/backup_archive.hpp"
#include "tools/client/documents/document.hpp"
#include "tools/client/documents/printable.hpp"
#include "util/process.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <iostream>
#include <set>
#include <system_error>

namespace holdfast::cli {

namespace {

/// How it failed; empty: it did not.
std::string run_backup_hook(std::string program, std::string folder, bool output_to_stderr) {
  constexpr std::string_view name_variable = "HOLDFAST_BACKUP_NAME=";
  std::vector<std::string> variables{std::string(name_variable) + backup_name(folder)};
  for (char** inherited = environ; *inherited != nullptr; ++inherited) {
    if (!std::string_view(*inherited).starts_with(name_variable))
      variables.emplace_back(*inherited);
  }
  util::process_options hook{.arguments = {std::move(program), std::move(folder)},
                             .environment = std::move(variables)};
  hook.streams.fill(util::inherited_stream);
  if (output_to_stderr)
    hook.streams[STDOUT_FILENO] = STDERR_FILENO;
  pid_t child = -1;
  if (const int error = util::spawn_process(hook, child))
    return "cannot be run: " + std::generic_category().message(error);
  const int status = util::wait_for_process(child);
  if (WIFSIGNALED(status))
    return "died of signal " + std::to_string(WTERMSIG(status));
  return WEXITSTATUS(status) == 0 ? "" : "ended with " + std::to_string(WEXITSTATUS(status));
}

} // namespace

void run_backup_hooks(const std::string& hooks, const std::string& folder, bool output_to_stderr) {
  std::error_code unread;
  std::set<std::string> programs;
  for (const auto& entry : std::filesystem::directory_iterator(hooks, unread)) {
    const auto name = entry.path().filename().string();
    const bool left_over =
        name.starts_with('.') || name.ends_with('~') || name.find(".dpkg-") != std::string::npos;
    std::error_code unreachable;
    const auto status = entry.status(unreachable);
    if (left_over || (!unreachable && !is_regular_file(status)))
      continue;
    // A program that only another user may run, or a dangling link, was meant as a hook, and must fail the backup.
    using std::filesystem::perms;
    if (unreachable ||
        (status.permissions() & (perms::owner_exec | perms::group_exec | perms::others_exec)) != perms::none)
      programs.insert(entry.path().string());
    else
      std::cerr << "warning: " << printable(entry.path().string())
                << " is not executable, and is skipped: chmod 755 makes it a hook\n";
  }
  std::string failed;
  if (unread && unread != std::errc::no_such_file_or_directory)
    failed = "; " + hooks + " cannot be read: " + unread.message();
  for (const auto& program : programs) {
    if (const auto how = run_backup_hook(program, folder, output_to_stderr); !how.empty())
      failed += "; " + program + " " + how;
  }
  if (!failed.empty())
    throw failure{"the backup in " + folder + " is whole" + failed};
}

} // namespace holdfast::cli
