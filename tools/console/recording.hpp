// Lines that have come, kept so that the model of any moment can be had again: in memory for `[` and `]`, and in a file.
//
// The file has the lines as they came, one JSON object a line, the client's own (feed.hpp) among them: what --json prints.
// A reader skips what is no JSON object, such as a last line that was cut off. One thread.
#pragma once

#include "tools/console/model.hpp"

#include <fstream>
#include <functional>

namespace holdfast::cli::console {

struct received {
  std::string json; ///< printable
  line_ptr told;    ///< never null
};

/// Moments are values of model::elapsed_ms(). Pure.
class timeline {
public:
  /// The oldest lines go when all have more than `most_bytes`.
  explicit timeline(std::size_t most_bytes) : most_bytes_{most_bytes} {}

  void add(const received& one);
  [[nodiscard]] const model& latest() const { return latest_; }
  [[nodiscard]] std::int64_t first_ms() const {
    return parts_.empty() ? 0 : parts_.front().lines.front().first;
  }
  /// The model after all lines of that moment and those before.
  [[nodiscard]] model at(std::int64_t moment_ms) const;

private:
  struct part {
    model before;
    std::vector<std::pair<std::int64_t, std::string>> lines; ///< never empty
    std::size_t bytes = 0;
  };

  std::size_t most_bytes_;
  std::size_t bytes_ = 0;
  std::deque<part> parts_;
  model latest_;
};

/// Throws failure when the file cannot be written.
class recorder {
public:
  /// An empty path: nothing is written.
  explicit recorder(std::string path);
  void add(const received& one);

private:
  void check() const;

  std::string path_;
  std::ofstream file_;
};

/// Hands over each line of a file until `take` says false. Throws failure when the file cannot be read or is no recording.
void read_recording(const std::string& path, const std::function<bool(const received&)>& take);

} // namespace holdfast::cli::console
