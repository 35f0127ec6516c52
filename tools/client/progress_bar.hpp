// The line that shows a person how far a transfer is:
//   big.iso  3.1 of 4.7 GB  112 MB/s  held by 2 of 3  14 s left
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace holdfast::cli {

class progress_bar {
public:
  using clock = std::chrono::steady_clock;

  /// `show` is person::show; null: there is no line. `total` in bytes, when it is known.
  progress_bar(std::function<void(const std::string&)> show, std::string name,
               std::optional<std::uint64_t> total);
  /// Takes the line away.
  ~progress_bar();
  progress_bar(const progress_bar&) = delete;
  progress_bar& operator=(const progress_bar&) = delete;

  void expect(std::optional<std::uint64_t> total) { total_ = total; }
  /// Stands between the rate and the time; may be empty.
  void remark(std::string text) { remark_ = std::move(text); }
  /// `done` bytes are there. Call it as often as you like: the line changes five times a second at most.
  void at(std::uint64_t done, clock::time_point now = clock::now());

private:
  struct mark {
    clock::time_point when;
    std::uint64_t done = 0;
  };

  std::function<void(const std::string&)> show_;
  std::string name_;
  std::optional<std::uint64_t> total_;
  std::string remark_;
  std::deque<mark> marks_; ///< of the last seconds, for the rate
};

/// The text of the line. `rate` in bytes a second; 0: not known yet.
[[nodiscard]] std::string progress_line(const std::string& name, std::uint64_t done,
                                        std::optional<std::uint64_t> total, std::uint64_t rate,
                                        const std::string& remark = {});

} // namespace holdfast::cli
