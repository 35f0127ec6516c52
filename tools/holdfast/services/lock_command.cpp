// holdfast lock.
#include "tools/holdfast/commands/command_output.hpp"
#include "tools/holdfast/services/service_commands.hpp"
#include "tools/runner/locks/cluster_lock.hpp"
#include "tools/runner/service_definition.hpp"
#include "tools/runner/signal_queue.hpp"

#include <CLI/CLI.hpp>
#include <fcntl.h>
#include <fmt/format.h>
#include <sysexits.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>

namespace holdfast::cli {

namespace {

constexpr std::chrono::minutes first_contact_limit{1};
/// For processes that the command has left in the background, such as the reader in `exec > >(tee log)`.
constexpr std::chrono::seconds background_finish{1};
constexpr std::chrono::seconds longest_background_stop{5};

struct lock_arguments {
  std::string name;
  std::vector<std::string> command;
  std::string ttl = "10s";
  std::string timeout = "never";
  std::string stopping = "staged";
  bool nonblock = false;
  int conflict_status = EX_TEMPFAIL;
};

/// Call it before any connection is opened.
fence_options inherit_from_caller(const std::vector<std::string>& command) {
  fence_options out;
  out.arguments = command;
  out.ignores_sigpipe = inherited_ignored_sigpipe();
  for (char** variable = environ; *variable != nullptr; ++variable)
    out.environment.emplace_back(*variable);
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd", ignored))
    out.descriptors.push_back(std::stoi(entry.path().filename()));
  std::erase_if(out.descriptors, [](int fd) { return fd > STDERR_FILENO && ::fcntl(fd, F_GETFD) != 0; });
  return out;
}

/// A shell leaves its loop only if its child has died of the signal.
[[noreturn]] void die_of_signal(int number) {
  static_cast<void>(std::signal(number, SIG_DFL));
  static_cast<void>(std::raise(number));
  std::_Exit(128 + number);
}

bool acquire_lock(context& c, cluster_lock& lock, const lock_arguments& given) {
  using std::chrono::milliseconds;
  const auto began = boot_now();
  const auto deadline = began + milliseconds(given.nonblock ? 0 : duration_ms(given.timeout));
  // Without a time limit, a wrong endpoint would otherwise never be reported.
  const auto contact_by =
      given.timeout == "never" ? std::min(deadline, began + first_contact_limit) : deadline;
  for (std::string told;;) {
    if (const int number = take_signal()) {
      lock.leave_queue();
      die_of_signal(number);
    }
    std::string reason;
    bool responded = true;
    try {
      if (lock.try_acquire_in_turn(std::clamp(std::chrono::ceil<milliseconds>(deadline - boot_now()),
                                              milliseconds(0), milliseconds(500))))
        return true;
      catch_signals({SIGTERM, SIGINT, SIGHUP, SIGQUIT},
                    true); // to leave the queue; not during a password prompt
      reason = "it is held by " + lock.holder();
    } catch (const cluster_unavailable& error) {
      responded = !lock.holder().empty();
      if (!responded && (error.refused || boot_now() >= contact_by))
        throw;
      reason = error.what();
      std::this_thread::sleep_for(milliseconds(responded ? 100 : 500));
    }
    const bool late = responded && boot_now() >= deadline; // an outage must not look like a lock that is held
    const char* refusal = deadline > began ? "Error: timed out waiting for" : "Error: cannot take";
    if (late || std::exchange(told, reason) != reason)
      c.config.person.tell(fmt::format("{} lock {}: {}", late ? refusal : "waiting for", given.name, reason));
    if (late) {
      lock.leave_queue();
      return false;
    }
  }
}

int run_under_lock(context& c, const lock_arguments& given) {
  auto options = inherit_from_caller(given.command);
  const auto ttl = parse_lock_ttl(given.ttl);
  options.stopping = parse_stop_mode(given.stopping);
  options.finish_time = background_finish;
  options.stop_time = std::min<std::chrono::milliseconds>(ttl / 4, longest_background_stop);
  cluster_lock lock({c.config, c.make_transport}, given.name, ttl);
  if (!acquire_lock(c, lock, given))
    return given.conflict_status;
  catch_signals({SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2}, false);
  fenced_process process(lock.fenced(options));
  auto renewal = lock.keep_renewing(process);
  std::optional<fence_exit> ended;
  while (!ended) {
    if (const int number = take_signal())
      process.signal(number);
    ended = process.wait(std::chrono::milliseconds(100));
  }
  renewal = {};
  lock.release(ended->reaped);
  if (ended->status == 128 + SIGINT && was_interrupted())
    die_of_signal(SIGINT);
  if (!ended->expired && ended->reaped)
    return ended->status;
  c.config.person.tell("Error: lock " + given.name +
                       " was lost, so the command was stopped: check what it left unfinished");
  return EX_UNAVAILABLE;
}

} // namespace

void add_lock_command(CLI::App& app, context& c, const std::vector<std::string>& arguments) {
  const auto given = std::make_shared<lock_arguments>();
  auto* lock = app.add_subcommand("lock", "run a command while holding a cluster-wide lock");
  lock->add_option("name", given->name)->required();
  lock->add_option("command", given->command, "after --; it gets the fencing token as HOLDFAST_FENCE")
      ->required();
  lock->add_option("--ttl", given->ttl, "how long the lock outlives a silent holder")->capture_default_str();
  auto* timeout = lock->add_option("-w,--timeout,--wait", given->timeout,
                                   "give up if the lock is not free within this time")
                      ->capture_default_str();
  lock->add_flag("-n,--nonblock", given->nonblock, "give up at once if the lock is not free")
      ->excludes(timeout);
  lock->add_option("--conflict-exit-code", given->conflict_status, "the exit status after giving up")
      ->check(CLI::Range(0, 255))
      ->capture_default_str();
  lock->add_option(
          "--stop-mode", given->stopping,
          "which processes get SIGTERM if the lock is lost: first, all, or staged (the first, and later all)")
      ->capture_default_str();
  const auto after_dashes = arguments.end() - std::ranges::find(arguments, "--") - 1;
  lock->callback([&c, given, after_dashes] {
    if (after_dashes !=
        std::ssize(given->command)) // otherwise the options of holdfast would be taken out of the command
      throw failure{"put -- before the command: holdfast lock NAME [OPTIONS] -- COMMAND"};
    warn_of_ignored_format(c);
    c.result_stream(); // standard output belongs to the command
    c.exit_code = run_under_lock(c, *given);
  });
}

} // namespace holdfast::cli
