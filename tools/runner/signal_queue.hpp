// Records signals, so that a loop can act on them.
#pragma once

#include <initializer_list>

namespace holdfast::cli {

/// Leaves ignored signals ignored. Without `from_terminal`, those that a terminal sends to the process group are dropped.
void catch_signals(std::initializer_list<int> numbers, bool from_terminal);
/// One of the caught signals; 0 if there is none.
[[nodiscard]] int take_signal();
/// This process inherited SIGPIPE as ignored, as it does from systemd.
[[nodiscard]] bool inherited_ignored_sigpipe();
/// SIGINT has arrived, from a terminal or not.
[[nodiscard]] bool was_interrupted();

} // namespace holdfast::cli
