// The command line that `holdfast agent` and the static file holdfast-agent share.
#pragma once

#include "tools/agent/api_client.hpp"

#include <functional>

namespace CLI {
class App;
}

namespace holdfast::agent {

/// What differs between the two programs. The functions are called while `app` is parsing.
struct program {
  std::function<server_options()> server;
  std::function<void(const std::string&)> print_line;
  std::function<void(int)> set_exit_status;
  bool standalone = false;
};

/// The callbacks throw std::runtime_error.
void add_commands(CLI::App& app, program host);

} // namespace holdfast::agent
