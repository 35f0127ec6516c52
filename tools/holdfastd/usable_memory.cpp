#include "tools/holdfastd/usable_memory.hpp"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <string_view>

namespace holdfast::daemon {

std::uint64_t usable_memory(const std::filesystem::path& root) {
  const auto pages = ::sysconf(_SC_PHYS_PAGES);
  auto bytes = pages > 0 ? static_cast<std::uint64_t>(pages) * static_cast<std::uint64_t>(::getpagesize())
                         : UINT64_MAX;
  constexpr std::string_view unified = "0::/"; // cgroups(7)
  std::ifstream groups(root / "proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    if (!line.starts_with(unified))
      continue;
    for (auto group = std::filesystem::path(line.substr(unified.size())).relative_path();;
         group = group.parent_path()) {
      if (std::uint64_t most = 0; std::ifstream(root / "sys/fs/cgroup" / group / "memory.max") >> most)
        bytes = std::min(bytes, most);
      if (group.empty())
        break;
    }
  }
  return bytes;
}

} // namespace holdfast::daemon
