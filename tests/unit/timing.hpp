// Rules for time and size in unit tests; the counterpart of tests/harness/timing.py.
#pragma once

#include <chrono>
#include <cstdlib>
#include <iomanip>
#include <iostream>
#include <string_view>

namespace holdfast::timing {

/// The only time limit that may fail a test. It detects a hang.
inline constexpr std::chrono::seconds deadline{120};

/// Selects a count or size for the current run.
template <class T>
T sized(T gate, T soak) {
  const char* value = std::getenv("HOLDFAST_SOAK");
  return value != nullptr && std::string_view{value} == "1" ? soak : gate;
}

/// Reports a duration beside its target. A missed target does not fail the test.
inline void figure(std::string_view name, std::chrono::duration<double> value,
                   std::chrono::duration<double> at_most) {
  // Flushed, so that a test that forks does not print the line twice.
  std::cout << R"(figure: {"name": )" << std::quoted(name) << R"(, "value": )" << value.count()
            << R"(, "unit": "s", "at_most": )" << at_most.count() << R"(, "at_least": null})" << '\n'
            << std::flush;
}

} // namespace holdfast::timing
