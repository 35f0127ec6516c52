#include "tools/client/progress_bar.hpp"

#include <array>
#include <cstdio>
#include <utility>

namespace holdfast::cli {

using namespace std::chrono_literals;

namespace {

constexpr auto between_lines = 200ms;
constexpr auto rate_over = 5s;

struct unit {
  std::uint64_t bytes;
  const char* name;
};
constexpr std::array<unit, 4> units{{{1'000'000'000, "GB"}, {1'000'000, "MB"}, {1'000, "KB"}, {1, "bytes"}}};

unit unit_of(std::uint64_t bytes) {
  for (const auto& one : units) {
    if (bytes >= one.bytes)
      return one;
  }
  return units.back();
}

/// Three digits, as a person reads a size: 3.1, 112.
std::string amount(std::uint64_t bytes, const unit& in) {
  const double count = static_cast<double>(bytes) / static_cast<double>(in.bytes);
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.*f", count < 10 && in.bytes > 1 ? 1 : 0, count);
  return text.data();
}

std::string time_text(std::uint64_t seconds) {
  constexpr std::uint64_t minute = 60;
  constexpr std::uint64_t hour = 60 * minute;
  if (seconds < 2 * minute)
    return std::to_string(seconds) + " s";
  return seconds < 2 * hour ? std::to_string(seconds / minute) + " min"
                            : std::to_string(seconds / hour) + " h";
}

} // namespace

std::string progress_line(const std::string& name, std::uint64_t done, std::optional<std::uint64_t> total,
                          std::uint64_t rate, const std::string& remark) {
  const auto in = unit_of(total.value_or(done));
  std::string out = name + "  " + amount(done, in);
  if (total)
    out += " of " + amount(*total, in);
  out += std::string{" "} + in.name;
  if (rate == 0)
    return out;
  const auto a_second = unit_of(rate);
  out += "  " + amount(rate, a_second) + " " + a_second.name + "/s";
  if (!remark.empty())
    out += "  " + remark;
  if (total && *total >= done)
    out += "  " + time_text((*total - done + rate - 1) / rate) + " left";
  return out;
}

progress_bar::progress_bar(std::function<void(const std::string&)> show, std::string name,
                           std::optional<std::uint64_t> total)
    : show_{std::move(show)}, name_{std::move(name)}, total_{total} {}

progress_bar::~progress_bar() {
  if (show_ && !marks_.empty())
    show_("");
}

void progress_bar::at(std::uint64_t done, clock::time_point now) {
  if (!show_ || (!marks_.empty() && now - marks_.back().when < between_lines))
    return;
  if (!marks_.empty() && done < marks_.back().done) // it began anew, or went on from an earlier byte
    marks_.clear();
  marks_.push_back({now, done});
  while (now - marks_.front().when > rate_over)
    marks_.pop_front();
  const std::chrono::duration<double> span = now - marks_.front().when;
  const auto moved = static_cast<double>(done - marks_.front().done);
  show_(progress_line(name_, done, total_,
                      span.count() > 0 ? static_cast<std::uint64_t>(moved / span.count()) : 0, remark_));
}

} // namespace holdfast::cli
