#include "tools/chaos/report/inspections.hpp"

#include <fstream>

namespace holdfast::chaos {

asio::awaitable<void> save_inspections(cluster& members, std::filesystem::path folder, std::string moment) {
  for (std::size_t at = 0; at < members.members().size(); ++at) { // administrators may add members meanwhile
    auto& one = *members.members()[at];
    const auto file = folder / ("inspection-" + moment + "-" + std::to_string(one.number) + ".json");
    if (!one.process.running() || one.paused || std::filesystem::exists(file))
      continue;
    const auto got =
        co_await members.ask(one, "GET", "/api/v3/system/actors/inspection", "", std::chrono::seconds(5));
    if (got.ok())
      std::ofstream(file) << got.body << '\n';
  }
}

} // namespace holdfast::chaos
