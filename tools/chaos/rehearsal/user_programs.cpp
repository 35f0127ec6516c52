#include "tools/chaos/rehearsal/user_programs.hpp"

#include "tools/chaos/checks/instant.hpp"
#include "tools/chaos/client/api_password.hpp"
#include "tools/chaos/cluster/cli_call.hpp"
#include "tools/chaos/rehearsal/supervisor.hpp"

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/wait.h>
#include <unistd.h>

#include <deque>
#include <fstream>
#include <thread>

namespace holdfast::chaos {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

namespace {

constexpr milliseconds longest_run = 10min;
constexpr milliseconds longest_client_exit = 60s;

fs::path directory_of(const scenario& what) {
  return fs::absolute(what.file).parent_path();
}

/// Each of these could lead a client to the operator's real cluster. `~/.drpclirc` even overrides the environment.
bool is_withheld(std::string_view setting) {
  const auto name = boost::to_upper_copy(std::string(setting.substr(0, setting.find('='))));
  return name.starts_with("RS_") || name.starts_with("ETCDCTL_") || name.starts_with("XDG_") ||
         name.ends_with("_PROXY") || name == "HOME" || name == "PATH";
}

std::string last_lines(const fs::path& log) {
  constexpr std::size_t most_lines = 5;
  constexpr std::streamoff most_bytes = 2000;
  std::ifstream in(log, std::ios::binary | std::ios::ate);
  in.seekg(std::max<std::streamoff>(0, in.tellg() - most_bytes));
  std::deque<std::string> lines;
  for (std::string line; std::getline(in, line);) {
    lines.push_back("\n         | " + line);
    if (lines.size() > most_lines)
      lines.pop_front();
  }
  return fmt::format("{}", fmt::join(lines, ""));
}

std::string name_of(const step& one) {
  auto words = one.command;
  for (auto& word : words) { // as in the scenario
    if (word.empty() || word.find_first_of(" \t#$") != std::string::npos)
      word = fmt::format("\"{}\"", word);
  }
  return fmt::format("'{}' in line {}", fmt::join(words, " "), one.line);
}

} // namespace

fs::path find_program(const scenario& what, const step& of, const std::string& cli) {
  const auto& name = of.command.front();
  const bool has_slash = name.find('/') != std::string::npos;
  auto path = has_slash ? directory_of(what) / name : program_path(name == "holdfast" ? cli : name);
  if (!fs::is_regular_file(path) || ::access(path.c_str(), X_OK) != 0 ||
      (!has_slash && name != "holdfast" && !program_exists(name)))
    throw scenario_error(
        fmt::format("{}:{}:1: expected an executable program, found '{}', {}", what.file, of.line, name,
                    has_slash ? "which stands for " + path.lexically_normal().string()
                              : "which is not in PATH; write ./" + name + " for a file beside the scenario"));
  return path.lexically_normal();
}

user_programs::~user_programs() {
  for (auto& one : programs_)
    abandon(one);
}

/// SIGKILL would end only the supervisor.
void user_programs::abandon(program& one) {
  one.supervisor.signal(abandon_signal);
  for (int left = 5000; one.supervisor.running() && left > 0; --left)
    std::this_thread::sleep_for(1ms);
  one.supervisor.kill_and_wait();
}

asio::awaitable<void> user_programs::prepare() {
  if (program_steps(what_.steps).empty())
    co_return;
  const auto& folder = cluster_.config().folder;
  cli_call call{{"system", "certs", "export", "--members"}, cluster_.members().front().get()};
  const auto exported = co_await run_cli(cluster_, std::move(call));
  if (exported.status != 0)
    throw std::runtime_error("the CA for the scenario's programs cannot be exported: " + exported.failure());
  std::ofstream(folder / "ca.crt") << exported.output;
  fs::create_directories(folder / "home");
  fs::create_directories(folder / "bin");
  fs::create_symlink(program_path(cluster_.config().cli), folder / "bin" / "holdfast");
}

std::vector<std::string> user_programs::environment(const member& preferred) {
  const auto folder = fs::absolute(cluster_.config().folder);
  std::vector<std::string> hosts{what_.cluster.virtual_ip ? cluster_.virtual_address() : preferred.address};
  for (const auto* one : cluster_.enrolled()) {
    if (one->address != hosts.front())
      hosts.push_back(one->address);
  }
  std::vector<std::string> api;
  std::vector<std::string> etcd;
  for (const auto& host : hosts) {
    api.push_back(fmt::format("https://{}:{}", host, cluster_.place(preferred).port));
    etcd.push_back(fmt::format("https://{}:{}", host, cluster_.etcd_port()));
  }
  const auto* path = std::getenv("PATH");
  const auto account = std::string("rocketskates:") + api_password;
  const auto ca = (folder / "ca.crt").string();
  std::vector<std::string> out{"RS_ENDPOINT=" + api.front(),
                               fmt::format("RS_ENDPOINTS={}", fmt::join(api, " ")),
                               "RS_KEY=" + account,
                               "RS_CA=" + ca,
                               fmt::format("ETCDCTL_ENDPOINTS={}", fmt::join(etcd, ",")),
                               "ETCDCTL_USER=" + account,
                               "ETCDCTL_CACERT=" + ca,
                               "HOME=" + (folder / "home").string(),
                               "PATH=" + (folder / "bin").string() + ":" +
                                   (path != nullptr ? path : "/usr/bin:/bin")};
  for (char** entry = environ; *entry != nullptr; ++entry) {
    if (!is_withheld(*entry))
      out.emplace_back(*entry);
  }
  return out;
}

asio::awaitable<std::string> user_programs::carry_out(step one) {
  const auto* active = co_await cluster_.find_active(0ms);
  const auto log = cluster_.config().folder / fmt::format("program-{}.log", programs_.size() + 1);
  launch what{{fs::read_symlink("/proc/self/exe"), supervise_argument,
               find_program(what_, one, cluster_.config().cli)},
              environment(active != nullptr ? *active : *cluster_.enrolled().front()),
              log.string()};
  what.command.insert(what.command.end(), one.command.begin() + 1, one.command.end());
  what.directory = directory_of(what_);
  what.inherits_environment = false;
  auto& started = programs_.emplace_back(program{std::move(one), log});
  started.supervisor.start(what);
  if (started.of.kind == step_kind::client) {
    asio::co_spawn(co_await asio::this_coro::executor, watch(started), asio::detached);
    co_return "the client " + name_of(started.of) + " is started";
  }
  co_await await_exit(started, longest_run);
  co_return name_of(started.of) + (started.failure.empty() ? " has succeeded" : " has failed");
}

/// A client that fails is judged with the faults of that moment.
asio::awaitable<void> user_programs::watch(program& one) {
  while (one.supervisor.running() && !one.terminated)
    co_await sleep_for(50ms);
  co_await await_exit(one, longest_client_exit);
}

asio::awaitable<void> user_programs::await_exit(program& one, milliseconds limit) {
  for (const auto end = now_ns() + limit / 1ns; one.supervisor.running() && now_ns() < end;)
    co_await sleep_for(10ms);
  const bool hangs = one.supervisor.running();
  abandon(one);
  const int ended = one.supervisor.status().value_or(0);
  const int status = WIFEXITED(ended) ? WEXITSTATUS(ended) : 128 + WTERMSIG(ended);
  const auto how = hangs ? fmt::format("did not exit within {} s{}, and was killed", limit / 1s,
                                       one.terminated ? " of SIGTERM" : "")
                   : one.terminated && status == 128 + SIGTERM
                       ? "was ended by the SIGTERM; it must catch that, and exit 0 if all was well"
                       : "exited " + std::to_string(status);
  if (hangs || status != 0)
    one.failure = fmt::format("at {}, {} {}; see {}{}", instant(now_ns()), name_of(one.of), how,
                              one.log.string(), last_lines(one.log));
  one.finished = true;
}

asio::awaitable<void> user_programs::stop_clients() {
  for (auto& one : programs_) {
    one.terminated = one.supervisor.running();
    one.supervisor.signal(SIGTERM);
  }
  while (!std::ranges::all_of(programs_, &program::finished))
    co_await sleep_for(10ms);
}

std::vector<check_result> user_programs::checks() const {
  std::vector<check_result> out;
  for (const auto kind : {step_kind::run, step_kind::client}) {
    std::size_t count = 0;
    std::size_t early = 0;
    std::vector<std::string> failures;
    for (const auto& one : programs_) {
      if (one.of.kind != kind)
        continue;
      ++count;
      early += kind == step_kind::client && !one.terminated ? 1 : 0;
      if (!one.failure.empty())
        failures.push_back(one.failure);
    }
    auto summary = fmt::format("{} of {} programs exited 0", count - failures.size(), count);
    if (early > 0)
      summary += fmt::format("; {} ended before the healing", early);
    if (count > 0)
      out.push_back(
          finish(kind == step_kind::run ? "run" : "client", std::move(summary), std::move(failures)));
  }
  return out;
}

} // namespace holdfast::chaos
