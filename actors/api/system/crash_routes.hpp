// GET system/crashes: the crash reports of this node's earlier runs.
#pragma once

#include <string>
#include <vector>

namespace holdfast::api {

class router;

struct crash_report {
  std::string name; ///< of its file
  std::string text; ///< ASCII
};
using crash_reports = std::vector<crash_report>;

/// `reports` outlives the router.
void add_crash_routes(router& into, const crash_reports& reports);

} // namespace holdfast::api
