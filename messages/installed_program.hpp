// The program that the next start of this node would run. A package replaces it and restarts nothing, so it may be another one
// than that which runs. Pure value; any thread.
// Requirements: VER-05.
#pragma once

#include <cstdint>
#include <string>

namespace holdfast::msg {

struct installed_program {
  bool replaced = false;    ///< it is another file than the one that runs, perhaps of the same version
  std::string version;      ///< empty: it has not answered yet, or see `trouble`
  std::uint64_t format = 1; ///< the newest one of the log that it reads (entry_kinds.hpp)
  std::uint64_t oldest_protocol = 1; ///< that it speaks with members, as the next one
  std::uint64_t newest_protocol = 1;
  std::string trouble; ///< why it cannot be run; empty: it can
  bool silent = false; ///< the trouble may pass: it printed nothing in time, or the host lacked resources
};

} // namespace holdfast::msg
