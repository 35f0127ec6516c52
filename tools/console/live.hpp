// The console at a terminal: lines come, keys are pressed, screens are drawn. Blocking; one thread.
#pragma once

#include "tools/console/connection.hpp"
#include "tools/console/screens/frame.hpp"

namespace holdfast::cli::console {

struct live_options {
  console_state state;
  bool colours = true;
  std::optional<std::chrono::milliseconds> lasts; ///< none: until q
};

/// Both throw failure, after the terminal is as it was.
void show_live(cluster_connection& cluster, recorder& record, live_options options);
void show_replay(const std::string& path, live_options options);

} // namespace holdfast::cli::console
