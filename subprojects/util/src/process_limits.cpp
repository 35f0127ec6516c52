#include "util/process_limits.hpp"

#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace holdfast::util {

namespace {

/// The folders of the process's cgroup and of those above it.
/// `controller` names a hierarchy of cgroup v1; empty: the unified one (cgroups(7)).
std::vector<std::filesystem::path> own_cgroups(const std::filesystem::path& root, const std::string& controller = {}, pid_t pid = 0) {
  const auto mark = ":" + controller + ":/";
  std::vector<std::filesystem::path> out;
  std::ifstream groups(root / "proc" / (pid == 0 ? "self" : std::to_string(pid)) / "cgroup");
  for (std::string line; std::getline(groups, line);) {
    const auto at = line.find(mark);
    if (at == std::string::npos || at != line.find(':'))
      continue;
    for (auto group = std::filesystem::path(line.substr(at + mark.size())).relative_path();;
         group = group.parent_path()) {
      out.push_back(root / "sys/fs/cgroup" / controller / group);
      if (group.empty())
        break;
    }
  }
  return out;
}

/// The number after `name` in a file with one name and value on each line.
std::optional<std::uint64_t> value_in(const std::filesystem::path& file, std::string_view name) {
  std::ifstream lines(file);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string first;
    if (std::uint64_t value = 0; words >> first >> value && first == name && value > 0)
      return value;
  }
  return std::nullopt;
}

} // namespace

std::uint64_t usable_memory(const std::filesystem::path& root, pid_t pid) {
  const auto pages = ::sysconf(_SC_PHYS_PAGES);
  auto bytes = pages > 0 ? static_cast<std::uint64_t>(pages) * static_cast<std::uint64_t>(::getpagesize())
                         : UINT64_MAX;
  // A system container shows its limit only here, through lxcfs. sysinfo(2) bypasses that.
  if (const auto kib = value_in(root / "proc/meminfo", "MemTotal:"))
    bytes = std::min(bytes, *kib * 1024);
  // It includes the cgroups above the root of this namespace. Version 2 has no such figure.
  for (const auto& group : own_cgroups(root, "memory", pid))
    bytes = std::min(bytes, value_in(group / "memory.stat", "hierarchical_memory_limit").value_or(bytes));
  for (const auto& [controller, file] : {std::pair{"", "memory.max"}, {"", "memory.high"}, {"memory", "memory.limit_in_bytes"}})
    for (const auto& group : own_cgroups(root, controller, pid))
      if (std::uint64_t most = 0; std::ifstream(group / file) >> most)
        bytes = std::min(bytes, most);
  // These limits count address space, which the allocator keeps after use: about three times the memory.
  for (const auto resource : {RLIMIT_DATA, RLIMIT_AS})
    if (rlimit limit{}; ::prlimit(pid, resource, nullptr, &limit) == 0)
      bytes = std::min<std::uint64_t>(bytes, limit.rlim_cur / 3);
  return bytes;
}

std::size_t usable_cores(const std::filesystem::path& root) {
  cpu_set_t allowed;
  std::size_t cores = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0
                          ? static_cast<std::size_t>(CPU_COUNT(&allowed))
                          : std::thread::hardware_concurrency();
  for (const auto& group : own_cgroups(root)) {
    std::size_t quota = 0;
    std::size_t period = 0;
    if (std::ifstream(group / "cpu.max") >> quota >> period && period > 0)
      cores = std::min(cores, (quota + period - 1) / period);
  }
  return std::max<std::size_t>(cores, 1);
}

} // namespace holdfast::util
