#include "nodefiles/service_files.hpp"

#include "util/json_fields.hpp"
#include "util/text_input.hpp"

#include <algorithm>
#include <fstream>

namespace holdfast::cluster {

namespace {

constexpr auto heartbeat_timeout = std::chrono::seconds(5);
/// After the daemon starts or a service file appears.
constexpr auto runner_start_time = std::chrono::seconds(15);

struct service_report {
  std::int64_t written_ns = 0; ///< CLOCK_MONOTONIC
  msg::service_status status;
  static void fields(auto& self, auto&& map) { map("WrittenNs", self.written_ns, "Status", self.status); }
};

std::optional<service_report> read_service_report(const std::filesystem::path& directory) {
  constexpr std::size_t largest = std::size_t{64} << 10;
  try {
    return json::decode<service_report>(util::read_file(directory / "status.json", largest));
  } catch (const util::input_error&) {
    return std::nullopt;
  }
}

} // namespace

bool is_service_name(std::string_view name) {
  return !name.empty() && name.size() <= 64 && name.front() != '-' &&
         std::ranges::all_of(name, [](unsigned char c) {
           return (c < 0x80 && std::isalnum(c) != 0) || c == '-' || c == '_';
         });
}

void write_service_status(const service_paths& paths, const msg::service_status& status,
                          std::chrono::steady_clock::time_point now) {
  const auto directory = paths.runtime(status.name);
  std::error_code ignored;
  if (std::ofstream(directory / "status.new")
      << json::encode(service_report{now.time_since_epoch().count(), status}) << std::flush)
    std::filesystem::rename(directory / "status.new", directory / "status.json", ignored);
}

std::vector<msg::service_status> service_monitor::read(std::chrono::steady_clock::time_point now) {
  auto before = std::exchange(first_seen_, {});
  std::error_code error;
  for (std::filesystem::directory_iterator at(paths_.definitions(), error), end; at != end;
       at.increment(error)) {
    if (const std::string name = at->path().stem();
        at->path().extension() == ".yaml" && is_service_name(name))
      first_seen_[name] = before.try_emplace(name, now).first->second;
  }
  std::vector<msg::service_status> out;
  for (const auto& [name, since] : first_seen_) {
    const auto report = read_service_report(paths_.runtime(name));
    auto& status = out.emplace_back(report ? report->status : msg::service_status{});
    status.name = name;
    if (report && std::chrono::abs(now.time_since_epoch() - std::chrono::nanoseconds(report->written_ns)) <
                      heartbeat_timeout)
      continue;
    if (status.state != "stopped" || !status.failing) // otherwise the runner has said why it exited
      status.error = "its runner is not running";
    status.state = "stopped";
    status.fence = 0;
    status.failing = report || now - since >= runner_start_time;
  }
  return out;
}

} // namespace holdfast::cluster
