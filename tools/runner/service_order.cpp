#include "tools/runner/service_order.hpp"

#include "tools/client/documents/document.hpp"
#include "util/shell_word.hpp"
#include "util/text_input.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace holdfast::cli {

namespace {

/// For another runner to notice its signal or the lost role, and to write its status.
constexpr std::chrono::seconds runner_reaction{1};

/// Directly or through others.
bool comes_after(const service_map& all, const std::string& later, const std::string& earlier) {
  std::set<std::string> seen;
  for (std::vector<std::string> open{later}; !open.empty();) {
    const auto found = all.find(open.back());
    open.pop_back();
    if (found == all.end())
      continue;
    for (const auto& name : found->second.after) {
      if (seen.insert(name).second)
        open.push_back(name);
    }
  }
  return seen.contains(earlier);
}

} // namespace

service_map read_service_files(const std::filesystem::path& directory) {
  service_map out;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory.empty() ? "." : directory, error), end; at != end;
       at.increment(error)) {
    const auto& file = at->path();
    try {
      if (file.extension() == ".yaml" && cluster::is_service_name(file.stem().string()) &&
          at->is_regular_file(error))
        out[file.stem()] = parse_service_definition(util::read_file(file, std::size_t{1} << 20), file);
    } catch (const std::exception&) {
      continue;
    }
  }
  return out;
}

void require_valid_order(const service_map& all, const std::string& name) {
  const auto& service = all.at(name);
  for (const auto& earlier : service.after) {
    const auto found = all.find(earlier);
    if (found == all.end())
      throw failure{fmt::format("after: {0}.yaml is missing or invalid: put it beside this file, and run "
                                "`holdfast services check {1}`",
                                earlier, util::shell_operand(earlier))};
    if (found->second.active_only && !service.active_only)
      throw failure{fmt::format(
          "after: {} runs only on the active member, so this service needs `where: active` too", earlier)};
    if (earlier == name || comes_after(all, earlier, name))
      throw failure{fmt::format("after: {} itself comes after {}: remove one of the entries", earlier, name)};
  }
}

std::string missing_predecessor(const cluster::service_paths& paths, const service_definition& service) {
  if (service.after.empty())
    return {};
  const auto all = cluster::service_monitor(paths).read(std::chrono::steady_clock::now());
  for (const auto& name : service.after) {
    const auto found = std::ranges::find(all, name, &msg::service_status::name);
    if (found == all.end() || found->state != "running")
      return name;
  }
  return {};
}

stop_order::stop_order(const cluster::service_paths& paths, const std::string& name, bool role_lost)
    : monitor_(paths) {
  const auto all = read_service_files(paths.definitions());
  for (const auto& [other, service] : all) {
    if (other == name || !comes_after(all, other, name) || (role_lost && !service.active_only))
      continue;
    // Without a quorum, a runner stops only after its ttl.
    const auto reaction = runner_reaction + (role_lost ? service.ttl : std::chrono::milliseconds(0));
    begins_by_[other] = boot_now() + reaction;
    // Its last process can get the signal just before the time of its first one ends.
    deadline_ +=
        reaction + (service.stopping == stop_mode::all ? 1 : 2) * service.stop_timeout + runner_reaction;
  }
}

std::string stop_order::waits_for() {
  if (boot_now() >= deadline_)
    return {};
  for (const auto& other : monitor_.read(std::chrono::steady_clock::now())) {
    const auto found = begins_by_.find(other.name);
    const bool runs = other.state == "starting" || other.state == "running";
    if (found != begins_by_.end() && (other.state == "stopping" || (runs && boot_now() < found->second)))
      return other.name;
  }
  return {};
}

} // namespace holdfast::cli
