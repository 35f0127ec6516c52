#include "tools/chaos/cluster/cli_call.hpp"

#include "tools/chaos/client/api_password.hpp"

#include <sys/wait.h>

#include <fstream>

namespace holdfast::chaos {

using namespace std::chrono_literals;

namespace {

std::string take_file(const std::string& path) {
  std::string out;
  std::getline(std::ifstream(path, std::ios::binary), out, '\0');
  std::filesystem::remove(path);
  return out;
}

std::string api_url(const cluster& of, const member& one) {
  return "https://" + one.address + ":" + std::to_string(of.place(one).port);
}

} // namespace

std::string cli_result::failure() const {
  const auto text = errors.substr(0, errors.find_last_not_of('\n') + 1);
  return (status < 0 ? "it did not finish" : "it exits " + std::to_string(status)) +
         (text.empty() ? "" : ": " + text);
}

bool has_hosts(cluster& of) {
  return of.config().simulated != nullptr || of.net() != nullptr;
}

asio::awaitable<cli_result> run_cli(cluster& on, cli_call call) {
  static unsigned calls = 0;
  const auto files = (on.config().folder / ("cli-" + std::to_string(++calls))).string();
  launch what{{on.config().cli, "--insecure"}, {}, files + ".out"};
  what.command.insert(what.command.end(), call.words.begin(), call.words.end());
  what.errors = files + ".err";
  what.inherits_environment = false;
  // Without an endpoint, the command finds the daemon on loopback, from where alone the owner's credential is accepted.
  what.environment = {"RS_BASE_ROOT=" + call.at->root.string()};
  if (!call.as_owner)
    what.environment.insert(what.environment.end(), {"RS_ENDPOINT=" + api_url(on, *call.at),
                                                     std::string("RS_KEY=rocketskates:") + api_password});
  if (on.config().simulated != nullptr)
    what.environment.push_back(std::string(simulation::host_setting) + std::to_string(call.at->number));
  else if (on.net() != nullptr)
    what.network = on.net()->space(call.at->number);
  child_process command;
  command.start(what);
  for (const auto end = now_ns() + call.limit / 1ns; command.running() && now_ns() < end;)
    co_await sleep_for(20ms);
  command.kill_and_wait();
  const int ended = command.status().value_or(0);
  co_return cli_result{WIFEXITED(ended) ? WEXITSTATUS(ended) : -1, take_file(what.output),
                       take_file(what.errors)};
}

} // namespace holdfast::chaos
