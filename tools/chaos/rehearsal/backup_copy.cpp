#include "tools/chaos/rehearsal/backup_copy.hpp"

#include "tools/chaos/client/api_password.hpp"
#include "tools/chaos/cluster/cli_call.hpp"
#include "util/unique_fd.hpp"

#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <csignal>
#include <cstring>
#include <fstream>
#include <sstream>

namespace holdfast::chaos {

using namespace std::chrono_literals;

namespace {

bool enter_own_network() {
  const auto identity = [](unsigned id) { return std::to_string(id) + " " + std::to_string(id) + " 1"; };
  const std::array<std::pair<const char*, std::string>, 3> id_maps{
      {{"/proc/self/setgroups", "deny"},
       {"/proc/self/uid_map", identity(::geteuid())},
       {"/proc/self/gid_map", identity(::getegid())}}};
  const auto write_map = [](const auto& one) {
    return (std::ofstream(one.first) << one.second << std::flush).good();
  };
  if (::unshare(CLONE_NEWNET) != 0 &&
      (::unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0 || !std::ranges::all_of(id_maps, write_map)))
    return false;
  const net::unique_fd control(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq loopback{};
  std::memcpy(loopback.ifr_name, "lo", 3);
  loopback.ifr_flags = IFF_UP;
  return ::ioctl(control.get(), SIOCSIFFLAGS, &loopback) == 0;
}

/// The site may have changed the password, the roles or the user. Root on the host needs none of them.
asio::awaitable<void> admit_clients(cluster& on, member& one) {
  const std::string user = R"({"Name":"rocketskates","Roles":["superuser"]})";
  cli_call create{{"users", "create", user}, &one, true};
  cli_call update{{"users", "update", "rocketskates", user}, &one, true};
  cli_call password{{"users", "password", "rocketskates", api_password}, &one, true};
  auto ran = co_await run_cli(on, std::move(update));
  if (ran.status != 0)
    ran = co_await run_cli(on, std::move(create));
  if (ran.status == 0)
    ran = co_await run_cli(on, std::move(password));
  if (ran.status != 0)
    throw std::runtime_error("the user rocketskates cannot be set up in the copy of the backup: " +
                             ran.failure());
}

} // namespace

void isolate_from_site(const std::filesystem::path& run_folder) {
  if (!enter_own_network())
    throw missing_ability(
        std::string("--backup needs a network namespace, so that the copy cannot reach the real site: ") +
        std::strerror(errno) + "; run it as root, or allow unprivileged user namespaces");
  std::vector<std::string> settings;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    if (const std::string_view setting(*entry); setting.starts_with("RS_"))
      settings.emplace_back(setting.substr(0, setting.find('=')));
  }
  for (const auto& name : settings)
    ::unsetenv(name.c_str());
  ::setenv("RS_SERVICES_ROOT", run_folder.c_str(), 1);
}

asio::awaitable<std::string> restore_backup(cluster& into, std::string backup, std::string recovery_key) {
  auto& first = *into.members().front();
  // With --trial, the copy has no key with which it could pass for the site.
  cli_call restore{{"restore", backup, "--base-root", first.root.string(), "--trial"}, &first, true, 24h};
  if (!recovery_key.empty())
    restore.words.insert(restore.words.end(), {"--recovery-key", recovery_key});
  const auto restored = co_await run_cli(into, std::move(restore));
  if (restored.status != 0) {
    const bool has_other_advice = restored.errors.find("--partial") != std::string::npos;
    throw std::runtime_error(
        "the backup " + backup + " cannot be restored: " + restored.failure() +
        (has_other_advice
             ? "\n--partial and --to are options of `holdfast restore`: to use them, restore a spare node, "
               "and rehearse with a backup of that"
             : ""));
  }
  first.standalone = true;
  into.start(first);
  for (const auto end = into.deadline(60s);; co_await sleep_for(50ms)) {
    if (const auto ready = co_await into.ask(first, "GET", "/health/ready"); ready.ok())
      break;
    if (!first.process.running() || now_ns() > end)
      throw std::runtime_error("the first member does not serve the copy of the backup: " +
                               log_reference(first));
  }
  co_await admit_clients(into, first);
  first.process.signal(SIGTERM);
  for (const auto end = into.deadline(20s); first.process.running() && now_ns() < end;)
    co_await sleep_for(10ms);
  first.standalone = false;
  std::istringstream lines(restored.output + restored.errors);
  std::string out;
  std::getline(lines, out);
  for (std::string line; std::getline(lines, line);)
    out += line.starts_with("warning:") ? "\n  " + line : "";
  co_return out;
}

} // namespace holdfast::chaos
