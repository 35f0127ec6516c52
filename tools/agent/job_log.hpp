// Sends a job's output to the cluster, in order and once.
#pragma once

#include "tools/agent/api_client.hpp"
#include "tools/agent/host.hpp"

namespace holdfast::agent {

class job_log {
public:
  job_log(api_client& client, const std::string& job) : client_(client), path_("jobs/" + job + "/log") {}

  /// Adds a line of the agent's own.
  void note(const std::string& line);
  /// Runs a program and logs its output. Returns its child_process::status(). While the cluster takes no output, the program
  /// continues until its pipe is full, and then blocks; so at most 2 MiB are held.
  int run(std::vector<std::string> arguments, const std::filesystem::path& directory,
          const variables& environment);
  /// Returns once all output is stored, or can never be.
  void flush();

private:
  /// False at the end of the pipe.
  bool read_from(int pipe, std::size_t& total);

  api_client& client_;
  std::string path_;
  std::string unsent_;
  std::size_t sent_ = 0;
  bool line_open_ = false;
  bool closed_ = false; ///< the server takes no more
};

} // namespace holdfast::agent
