#include "tools/console/etcd_summary.hpp"

#include "tools/client/documents/json_access.hpp"
#include "tools/console/screens/text.hpp"

#include <fmt/format.h>

namespace holdfast::cli {

std::string etcd_summary(const value& status) {
  const bool served = flag(status, "Enabled");
  const bool importing = flag(status, "Importing");
  if (!served && !importing && number(status, "Keys") == 0)
    return {};
  if (number(status, "Quota") == 0)
    return "not open: it needs --etcd-port on the active member, and holdfast ha upgrade --finish after an "
           "upgrade";
  const auto count = [&status](const char* field, const char* noun) {
    return fmt::format("{} {}{}", number(status, field), noun, number(status, field) == 1 ? "" : "s");
  };
  const auto size = [&status](const char* field) {
    return console::as_bytes(static_cast<double>(number(status, field)));
  };
  std::string where = "not served by this member";
  if (served)
    where = number(status, "Port") == 0 ? "loopback only" : fmt::format("port {}", number(status, "Port"));
  return fmt::format("{}, {}, {} of {}, revision {}, {}{}", count("Keys", "key"), count("Leases", "lease"),
                     size("LiveBytes"), size("Quota"), number(status, "Revision"), where,
                     importing ? ", import in progress" : "");
}

} // namespace holdfast::cli
