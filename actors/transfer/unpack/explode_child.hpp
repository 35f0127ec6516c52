// Reads an archive in a process of its own, which a seccomp filter leaves nothing but to read, write, take memory and
// exit: a fault in the reader of archives harms nobody. The program starts itself anew for it, so that the child has no
// threads, locks or secrets of the daemon.
#pragma once

#include "util/unique_fd.hpp"

#include <optional>
#include <string>

namespace holdfast::transfer {

/// First argument by which the program knows that it is such a child.
inline constexpr const char* explode_word = "--explode-archive";

/// In the child, before anything else of main(): reads the archive from descriptor 0, writes entries
/// (archive_rules.hpp) to descriptor 1, and returns the exit code. Nothing: the arguments do not ask for it.
[[nodiscard]] std::optional<int> run_explode_child(int argc, const char* const* argv);

/// A running child. Destroying it kills it and waits for its end. Blocking; file workers alone.
class explode_child {
public:
  /// `archive` is open for reading. Throws std::runtime_error when no process can be started.
  explicit explode_child(const net::unique_fd& archive);
  ~explode_child();
  explode_child(const explode_child&) = delete;
  explode_child& operator=(const explode_child&) = delete;

  /// The next bytes of its entries; empty: it ended. Nothing for 30 s: it is killed, and ended.
  [[nodiscard]] std::string read();

private:
  net::unique_fd out_;
  int pid_ = -1;
};

} // namespace holdfast::transfer
