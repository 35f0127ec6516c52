// What the commands status, console, journal and trace do. Blocking. Each throws failure.
#pragma once

#include "tools/client/settings.hpp"
#include "tools/client/transport.hpp"

#include <chrono>
#include <iosfwd>
#include <memory>
#include <optional>

namespace holdfast::cli::console {

struct surroundings {
  const settings& config;
  const std::function<std::shared_ptr<transport>()>& make_transport;
  const environment& env;
  std::ostream& out;

  /// `out` is a terminal.
  [[nodiscard]] bool at_terminal() const;
  /// COLUMNS, or the terminal's, or 120.
  [[nodiscard]] int width() const;
  [[nodiscard]] bool ascii() const;
};

struct console_wish {
  std::string view; ///< empty: the first, and with `json` all lines
  bool once = false;
  bool json = false;
  bool read_only = false;
  std::optional<std::chrono::milliseconds> every;
  std::optional<std::chrono::milliseconds> lasts;
  std::optional<std::string> until;
  std::string record;
  std::string replay;
};

struct journal_wish {
  std::optional<std::chrono::milliseconds> since; ///< so long ago
  bool follow = false;
  bool json = false;
  std::optional<std::chrono::milliseconds> until{}; ///< so long ago
  std::string filter{};
};

struct actor_options {
  std::string actor;
  std::string member; ///< name or ConsensusID; empty: the connected one
  std::string filter;
  std::chrono::milliseconds lasts{15'000};
};

void run_inspect(const surroundings& around, const actor_options& options);
void run_why(const surroundings& around);
void run_actor_trace(const surroundings& around, const actor_options& options);

[[nodiscard]] std::vector<std::string> view_names();

/// Returns the exit code (verdict.hpp).
[[nodiscard]] int run_status(const surroundings& around);
void run_console(const surroundings& around, const console_wish& wished);
void run_journal(const surroundings& around, const journal_wish& wished);
/// `which`: probe, slow, or an index.
void run_trace(const surroundings& around, const std::string& which);

} // namespace holdfast::cli::console
