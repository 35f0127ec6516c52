#include "tools/console/screens/text.hpp"

#include "tools/client/documents/printable.hpp"
#include "util/unicode.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <ctime>

namespace holdfast::cli::console {

namespace {

/// Scripts, punctuation, lines and blocks. Terminals differ about the width of emoji and other symbols.
bool has_known_width(char32_t c) {
  return !util::is_control(c) && c != 0xad &&
         (c < 0x2000 || (c >= 0x2010 && c <= 0x2027) || (c >= 0x2500 && c <= 0x259f) ||
          (c >= 0x2e80 && c <= 0xd7a3) || (c >= 0xff01 && c <= 0xff9f) || (c >= 0x20000 && c <= 0x3ffff));
}

/// What fits into `cells` columns.
std::string_view front_of(std::string_view words, int cells) {
  return util::truncate_to_width(words, static_cast<std::size_t>(std::max(cells, 0)));
}

} // namespace

text_line& text_line::add(std::string_view words, tone look) {
  auto& safe = spans_.emplace_back(span{"", look}).text;
  while (!words.empty()) {
    const auto before = words;
    const char32_t c = take_character(words);
    safe += c != '?' && has_known_width(c) ? before.substr(0, before.size() - words.size()) : "?";
  }
  return *this;
}

text_line& text_line::add(const text_line& more) {
  spans_.insert(spans_.end(), more.spans_.begin(), more.spans_.end());
  return *this;
}

text_line& text_line::fit(int width) {
  for (auto& one : spans_) {
    one.text.resize(front_of(one.text, width).size());
    width -= cells_of(one.text);
  }
  return add(repeated(" ", width));
}

int text_line::cells() const {
  int out = 0;
  for (const auto& one : spans_)
    out += cells_of(one.text);
  return out;
}

void append(screen& to, const screen& more) {
  to.insert(to.end(), more.begin(), more.end());
}

std::string plain_text(const screen& lines, bool ascii) {
  std::string out;
  for (const auto& one : lines) {
    for (const auto& part : one.spans())
      out += ascii ? in_ascii(part.text) : part.text;
    out.erase(out.find_last_not_of(' ') + 1);
    out += '\n';
  }
  return out;
}

std::string in_ascii(std::string_view words) {
  constexpr std::string_view heights = "_.:-=+*#";
  std::string out;
  while (!words.empty()) {
    const char32_t c = take_character(words);
    if (c >= U'▁' && c <= U'█')
      out += heights[c - U'▁'];
    else
      out += c < 0x80 ? static_cast<char>(c) : c == U'─' ? '-' : c == U'…' ? '~' : '?';
    if (const auto width = util::display_width(util::encode_utf8(c)); c >= 0x80 && width != 1)
      out.resize(out.size() - 1 + width, '?');
  }
  return out;
}

int cells_of(std::string_view words) {
  return static_cast<int>(util::display_width(text_line().add(words).spans().front().text));
}

std::string shortened(std::string_view words, int width) {
  if (cells_of(words) <= width)
    return std::string{words};
  return width <= 0 ? "" : std::string{front_of(words, width - 1)} + "…";
}

std::string padded(std::string_view words, int width, bool to_the_right) {
  const auto kept = shortened(words, width);
  const auto blanks = repeated(" ", width - cells_of(kept));
  return to_the_right ? blanks + kept : kept + blanks;
}

std::string repeated(std::string_view one, std::int64_t times) {
  std::string out;
  for (; times > 0; --times)
    out += one;
  return out;
}

screen wrapped(const text_line& label, std::string_view words, int width, tone look) {
  const int room = std::max(width - label.cells(), 10);
  screen out;
  do {
    auto part = front_of(words, room);
    if (const auto blank = words.substr(0, part.size() + 1).rfind(' ');
        part.size() < words.size() && blank != std::string_view::npos && blank > 0)
      part = words.substr(0, blank);
    out.push_back(out.empty() ? label : text_line{repeated(" ", label.cells())});
    out.back().add(part, look);
    words.remove_prefix(std::min(words.find_first_not_of(' ', part.size()), words.size()));
  } while (!words.empty());
  return out;
}

text_line rule(std::string_view title, int width) {
  text_line out{"──", tone::faint};
  if (!title.empty())
    out.add(" " + shortened(title, width - 6) + " ", tone::strong);
  return out.add(repeated("─", width - out.cells()), tone::faint);
}

std::string as_count(double amount) {
  if (amount > 0 && amount < 9.95 && amount != std::floor(amount))
    return fmt::format("{:.1f}", amount);
  auto out = fmt::format("{:.0f}", amount);
  for (auto at = std::ssize(out) - 3; at > (amount < 0 ? 1 : 0); at -= 3)
    out.insert(static_cast<std::size_t>(at), 1, ',');
  return out;
}

std::string as_micros(double us) {
  const double size = std::abs(us);
  if (size < 1e3)
    return fmt::format("{:.0f}us", us);
  if (size < 1e6)
    return fmt::format("{:.{}f}ms", us / 1e3, size < 1e5 ? 1 : 0);
  return size < 1e8 ? fmt::format("{:.1f}s", us / 1e6) : as_span(static_cast<std::int64_t>(us / 1e3));
}

std::string as_bytes(double bytes) {
  constexpr std::string_view units = "BKMGTP";
  std::size_t unit = 0;
  for (; bytes >= 1000 && unit + 1 < units.size(); ++unit)
    bytes /= 1024;
  return fmt::format("{:.{}f}{}", bytes, unit > 0 && bytes < 9.95 ? 1 : 0, units[unit]);
}

std::string as_percent(double amount) {
  return fmt::format("{:.0f}%", amount);
}

std::string as_span(std::int64_t ms) {
  const auto s = std::max<std::int64_t>(ms, 0) / 1000;
  if (s < 60)
    return fmt::format("{}s", s);
  if (s < 3600)
    return fmt::format("{}m {:02}s", s / 60, s % 60);
  if (s < 86400)
    return fmt::format("{}h {:02}m", s / 3600, s / 60 % 60);
  return fmt::format("{}d {:02}h", s / 86400, s / 3600 % 24);
}

std::string as_time(std::int64_t unix_ms, const char* form) {
  const std::time_t s = unix_ms / 1000;
  std::tm parts{};
  std::array<char, 64> out{};
  if (::localtime_r(&s, &parts) == nullptr)
    return "?";
  return {out.data(), std::strftime(out.data(), out.size(), form, &parts)};
}

std::string as_moment(std::int64_t unix_ms, std::int64_t now_ms) {
  return as_time(unix_ms, as_time(unix_ms, "%F") == as_time(now_ms, "%F") ? "%H:%M:%S" : "%b %d %H:%M:%S");
}

} // namespace holdfast::cli::console
