#include "tools/backup/moment.hpp"

#include "util/timestamp.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

namespace holdfast::cli {

std::optional<std::uint64_t> read_moment(std::string_view text) {
  const auto time = util::parse_timestamp(text);
  const auto ms = time ? util::to_unix_ms(*time) : std::nullopt;
  return ms && *ms >= 0 ? std::optional(static_cast<std::uint64_t>(*ms)) : std::nullopt;
}

std::string moment_text(std::uint64_t ms) {
  using namespace std::chrono;
  const sys_time<milliseconds> at{milliseconds(static_cast<std::int64_t>(ms))};
  const auto midnight = floor<days>(at);
  const year_month_day date{midnight};
  const hh_mm_ss clock{at - midnight};
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                     clock.hours().count(), clock.minutes().count(), clock.seconds().count(),
                     clock.subseconds().count());
}

} // namespace holdfast::cli
