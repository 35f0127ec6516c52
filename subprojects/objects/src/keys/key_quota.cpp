#include "objects/keys/key_quota.hpp"

#include "util/error_table.hpp"
#include "util/limit_values.hpp"
#include "util/log_line.hpp"

#include <fmt/format.h>

namespace holdfast::api {

void report_key_quota(const msg::object_view& view) {
  static const std::uint64_t quota = msg::limit_of::key_quota;
  constexpr std::uint64_t warning_percent = 80;
  const std::uint64_t used = view.sum(msg::key_sizes_prefix);
  const auto percent = used * 100 / quota;
  // From here on, a value of a permitted size can be refused.
  const bool full = used + msg::limit_of::key_value >= quota;
  const auto report = [percent](const char* event, bool holds) {
    if (!holds)
      return msg::resolve_error(event);
    // Steps of 5 %, so that ordinary writes do not fill the log.
    const auto reason =
        fmt::format("keys use at least {} % of their quota of {} MiB", percent / 5 * 5, quota >> 20U);
    if (msg::logged_errors().raise({event, reason, "delete keys, or store large values as files"}))
      msg::log_line(event).with("reason", reason).warn();
  };
  report("key_quota_low", percent >= warning_percent && !full);
  report("key_quota_full", full);
}

} // namespace holdfast::api
