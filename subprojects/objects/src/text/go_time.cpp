#include "objects/text/go_time.hpp"
#include "util/timestamp.hpp"

#include <fmt/format.h>

#include <charconv>
#include <chrono>

namespace holdfast::api {
using namespace std::chrono;

std::optional<instant> parse_time(std::string_view text) {
  const auto time = util::parse_timestamp(text);
  return time && time->rfc3339 ? std::optional(instant{time->seconds, time->nanoseconds}) : std::nullopt;
}

std::optional<std::string> normal_time(std::string_view text) {
  if (!parse_time(text))
    return std::nullopt;
  const auto zone = text.find_last_of("Zz+-");
  std::string out(text.substr(0, zone));
  if (out.find('.') != std::string::npos) {
    while (out.back() == '0')
      out.pop_back();
    if (out.back() == '.')
      out.pop_back();
  }
  out.append(text.substr(zone));
  return out;
}

std::string to_text(msg::log_time time) {
  const sys_time<milliseconds> at{milliseconds(time.ms)};
  const auto day = floor<days>(at);
  const year_month_day date{day};
  const hh_mm_ss clock{at - day};
  std::string out = fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}", static_cast<int>(date.year()),
                                static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                                clock.hours().count(), clock.minutes().count(), clock.seconds().count());
  if (const auto ms = clock.subseconds().count(); ms != 0) {
    out += fmt::format(".{:03}", ms);
    while (out.back() == '0')
      out.pop_back();
  }
  out += 'Z';
  return out;
}

} // namespace holdfast::api
