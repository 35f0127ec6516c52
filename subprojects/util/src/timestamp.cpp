#include "util/timestamp.hpp"

#include "util/values.hpp"

#include <chrono>
#include <ctime>

namespace holdfast::util {

namespace {

/// Consumes lower-case text from the front. An error is remembered until complete() is asked.
class time_scanner {
public:
  explicit time_scanner(std::string_view text) : rest_(text) {}

  bool accept(std::string_view word) {
    const bool found = rest_.starts_with(word);
    rest_.remove_prefix(found ? word.size() : 0);
    return found;
  }

  void require(bool condition) { valid_ = valid_ && condition; }

  int number(int digits, int largest) {
    int out = 0;
    for (; digits > 0 && at_digit(); --digits, rest_.remove_prefix(1))
      out = out * 10 + (rest_.front() - '0');
    require(digits == 0 && out <= largest);
    return out;
  }

  [[nodiscard]] bool at_digit() const {
    return !rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9';
  }
  [[nodiscard]] bool complete() const { return valid_ && rest_.empty(); }

private:
  std::string_view rest_;
  bool valid_ = true;
};

/// Returns whether the time of day is spelled as in RFC 3339.
bool scan_time_of_day(time_scanner& in, timestamp& out) {
  out.seconds += in.number(2, 23) * 3600L;
  in.require(in.accept(":"));
  out.seconds += in.number(2, 59) * 60L;
  if (!in.accept(":"))
    return false;
  const int second = in.number(2, 60);
  out.seconds += second;
  const bool comma = in.accept(",");
  bool strict = second < 60 && !comma;
  if (comma || in.accept(".")) {
    in.require(in.at_digit());
    for (int weight = 100'000'000; in.at_digit(); weight /= 10) {
      out.nanoseconds += weight * in.number(1, 9);
      strict = strict && weight > 0;
    }
  }
  return strict;
}

/// Returns whether the zone is spelled as in RFC 3339.
bool scan_zone(time_scanner& in, timestamp& out) {
  const bool spaced = in.accept(" ");
  const bool west = in.accept("-");
  if (!west && !in.accept("+")) {
    const bool zulu = in.accept("z");
    out.has_zone = zulu || in.accept("utc") || in.accept("gmt");
    return zulu && !spaced;
  }
  auto offset = in.number(2, 23) * 3600L;
  const bool colon = in.accept(":");
  if (colon || in.at_digit())
    offset += in.number(2, 59) * 60L;
  out.seconds += west ? offset : -offset;
  out.has_zone = true;
  return colon && !spaced;
}

} // namespace

std::optional<timestamp> parse_timestamp(std::string_view text) {
  const auto lower = to_lower(trim(text));
  time_scanner in(lower);
  const std::chrono::year year(in.number(4, 9999));
  in.require(in.accept("-"));
  const int month = in.number(2, 12);
  in.require(in.accept("-"));
  const auto date = year / month / in.number(2, 31);
  if (!date.ok())
    return std::nullopt;
  timestamp out;
  out.seconds = std::chrono::sys_seconds(std::chrono::sys_days(date)).time_since_epoch().count();
  if (const bool letter = in.accept("t"); letter || in.accept(" ")) {
    const bool strict_time = scan_time_of_day(in, out);
    out.rfc3339 = scan_zone(in, out) && strict_time && letter && lower.size() == text.size();
  }
  return in.complete() ? std::optional(out) : std::nullopt;
}

std::optional<std::int64_t> to_unix_ms(const timestamp& time) {
  const auto in_ms = [&time](std::int64_t seconds) { return seconds * 1000 + time.nanoseconds / 1'000'000; };
  if (time.has_zone)
    return in_ms(time.seconds);
  ::tzset();
  const auto offset_at = [](std::time_t seconds) {
    std::tm parts{};
    ::localtime_r(&seconds, &parts);
    return parts.tm_gmtoff;
  };
  // The offset is that of the day before or that of the day after.
  const auto before = offset_at(time.seconds - 86400);
  const auto after = offset_at(time.seconds + 86400);
  const bool fits_before = offset_at(time.seconds - before) == before;
  const bool fits_after = offset_at(time.seconds - after) == after;
  if (before != after && fits_before == fits_after)
    return std::nullopt;
  return in_ms(time.seconds - (fits_before ? before : after));
}

} // namespace holdfast::util
