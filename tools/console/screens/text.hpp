// What screens are made of: lines of text in which each character takes one cell, and the forms of numbers and times. Pure,
// but that times of day follow TZ.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::cli::console {

/// A colour only repeats what a sign or a word says.
enum class tone : std::uint8_t { plain, faint, strong, good, warning, bad, chosen };

struct span {
  std::string text;
  tone look = tone::plain;
};

struct text_line {
  text_line() = default;
  explicit text_line(std::string_view words, tone look = tone::plain) { add(words, look); }
  /// The only way in for text. A character that is not known to take one cell, a control character above all, becomes '?'.
  text_line& add(std::string_view words, tone look = tone::plain);
  text_line& add(const text_line& more);
  /// Cuts what is beyond `width`, or fills it with blanks.
  text_line& fit(int width);
  [[nodiscard]] int cells() const;
  [[nodiscard]] const std::vector<span>& spans() const { return spans_; }

  bool chosen = false; ///< the row of the cursor

private:
  std::vector<span> spans_;
};

using screen = std::vector<text_line>;

void append(screen& to, const screen& more);
/// Without blanks at the ends of lines.
[[nodiscard]] std::string plain_text(const screen& lines, bool ascii);
/// For a terminal whose locale is not UTF-8.
[[nodiscard]] std::string in_ascii(std::string_view words);

[[nodiscard]] int cells_of(std::string_view words);
/// At most `width` cells; the end of a longer text is an ellipsis.
[[nodiscard]] std::string shortened(std::string_view words, int width);
/// Exactly `width` cells.
[[nodiscard]] std::string padded(std::string_view words, int width, bool to_the_right = false);
[[nodiscard]] std::string repeated(std::string_view one, std::int64_t times);
/// `words` behind `label`, in as many lines as it needs, all indented alike.
[[nodiscard]] screen wrapped(const text_line& label, std::string_view words, int width,
                             tone look = tone::plain);
/// A line across the screen with a title in it.
[[nodiscard]] text_line rule(std::string_view title, int width);

[[nodiscard]] std::string as_count(double amount);   ///< 0.4, 12, 1,204
[[nodiscard]] std::string as_micros(double us);      ///< 16us, 3.1ms, 412ms, 9.1s
[[nodiscard]] std::string as_bytes(double bytes);    ///< 34M
[[nodiscard]] std::string as_percent(double amount); ///< 14%
[[nodiscard]] std::string as_span(std::int64_t ms);  ///< 12s, 3m 10s, 2h 05m, 4d 02h
/// Local time in the form of strftime.
[[nodiscard]] std::string as_time(std::int64_t unix_ms, const char* form = "%H:%M:%S");
/// The time of day, with the date when that is not the one of `now_ms`.
[[nodiscard]] std::string as_moment(std::int64_t unix_ms, std::int64_t now_ms);

} // namespace holdfast::cli::console
