#include "tools/console/space_summary.hpp"

#include "tools/client/documents/json_access.hpp"
#include "tools/console/screens/text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace holdfast::cli {

std::string space_summary(const value& health) {
  if (!health.IsObject() || !health.HasMember("Space"))
    return {};
  const auto& use = health.FindMember("Space")->value;
  const auto size = [](const value& from, const char* field) {
    return console::as_bytes(static_cast<double>(number(from, field)));
  };
  std::vector<std::string> largest;
  for_each_in(use, "Consumers", [&](const value& one) {
    if (largest.size() < 4 && number(one, "Bytes") >= number(use, "Data") / 100)
      largest.push_back(text(one, "Name") + " " + size(one, "Bytes"));
  });
  return fmt::format("data {} of {} ({}), {}log and snapshots {}, disk free {}", size(use, "Data"),
                     size(use, "Limit"), fmt::join(largest, ", "),
                     number(use, "History") == 0 ? "" : "etcd history " + size(use, "History") + ", ",
                     size(use, "Wal"), size(use, "DiskFree"));
}

} // namespace holdfast::cli
