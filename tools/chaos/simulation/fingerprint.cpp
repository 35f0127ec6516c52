#include "tools/chaos/simulation/fingerprint.hpp"

#include "crypto/digest.hpp"

#include <fmt/format.h>

#include <fstream>
#include <set>
#include <sstream>

namespace holdfast::chaos::simulation {

std::string fingerprint(const world& all, const std::string& history, const std::filesystem::path& folder) {
  std::set<std::filesystem::path> logs;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
    if (entry.is_regular_file() && entry.path().parent_path().filename() == "wal")
      logs.insert(entry.path());
  }
  std::string digests;
  for (const auto& path : logs) {
    std::ostringstream content;
    content << std::ifstream(path, std::ios::binary).rdbuf();
    digests += path.string() + net::sha256_hex(content.str());
  }
  return fmt::format("  simulated {} s in {} turns; schedule {:016x}, history {:.16}, wal {:.16}\n",
                     (all.now - start_time) / second, all.turns.load(), all.schedule_digest,
                     net::sha256_hex(history), net::sha256_hex(digests));
}

} // namespace holdfast::chaos::simulation
