#include "tools/chaos/simulation/unsynced_writes.hpp"

#include "tools/chaos/simulation/world.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::chaos::simulation {

namespace {

constexpr std::uint64_t sector_bytes = 512;

struct unsynced_write {
  write_record record;
  std::uint64_t position = 0; ///< of the record in its file
  std::string overwritten;
};
using writes_by_inode = std::map<std::uint64_t, std::vector<unsynced_write>>;

writes_by_inode read_unsynced(const std::filesystem::path& records, unsigned host) {
  writes_by_inode out;
  std::ifstream in(records, std::ios::binary);
  write_record record;
  for (std::uint64_t position = 0; in.read(reinterpret_cast<char*>(&record), sizeof record);
       position += sizeof record + record.overwritten) {
    std::string overwritten(record.overwritten, '\0');
    in.read(overwritten.data(), std::ssize(overwritten));
    if (record.host != host)
      continue;
    const auto is_covered = [&record](const unsynced_write& one) { return one.position < record.offset; };
    if (record.what == write_record::kind::write) {
      out[record.inode].push_back({record, position, std::move(overwritten)});
    } else if (record.inode != 0) {
      std::erase_if(out[record.inode], is_covered);
    } else {
      for (auto& [inode, writes] : out)
        std::erase_if(writes, is_covered);
    }
  }
  return out;
}

/// Restores the bytes from `begin` to `end` of the range that was written.
void undo_range(const unsynced_write& write, std::uint64_t begin, std::uint64_t end, std::string& content) {
  for (auto at = begin; at < std::min<std::uint64_t>(end, content.size()); ++at) {
    const auto within = at - write.record.offset;
    content[at] = within < write.overwritten.size() ? write.overwritten[within] : '\0';
  }
}

std::size_t undo_some(const std::vector<unsynced_write>& writes, random_source& random,
                      std::string& content) {
  const auto pattern = random.below(3);
  const bool by_sector = pattern == 2;
  const auto kept = pattern == 1 ? random.below(std::ssize(writes)) : 0;
  std::map<std::uint64_t, bool> sector_is_lost; // the disk stores a sector whole, with all writes to it
  std::size_t lost = 0;
  for (auto newest = writes.rbegin(); newest != writes.rend() - kept; ++newest) {
    const auto& write = *newest;
    const auto end = write.record.offset + write.record.length;
    bool harmed = false;
    for (auto at = write.record.offset; at < end; at = (at / sector_bytes + 1) * sector_bytes) {
      if (by_sector && !sector_is_lost.try_emplace(at / sector_bytes, random.below(2) == 0).first->second)
        continue;
      undo_range(write, at, std::min(end, (at / sector_bytes + 1) * sector_bytes), content);
      harmed = true;
    }
    if (!by_sector && end > write.record.former_size)
      content.resize(std::min<std::uint64_t>(content.size(), write.record.former_size));
    lost += harmed ? 1 : 0;
  }
  return lost;
}

} // namespace

std::size_t lose_unsynced_writes(const std::filesystem::path& records, unsigned host,
                                 const std::filesystem::path& root, std::uint64_t seed) {
  namespace fs = std::filesystem;
  auto unsynced = read_unsynced(records, host);
  random_source random{seed};
  std::size_t lost = 0;
  for (const auto& entry : fs::recursive_directory_iterator(root)) {
    struct stat file {};
    if (::lstat(entry.path().c_str(), &file) != 0 || !S_ISREG(file.st_mode))
      continue;
    const auto writes = std::exchange(unsynced[file.st_ino], {}); // once for all links of a file
    if (writes.empty())
      continue;
    std::string content(static_cast<std::size_t>(file.st_size), '\0');
    std::ifstream(entry.path(), std::ios::binary).read(content.data(), file.st_size);
    lost += undo_some(writes, random, content);
    const auto modified = entry.last_write_time();
    std::ofstream(entry.path(), std::ios::binary) << content;
    fs::last_write_time(entry.path(), modified);
  }
  const write_record all_durable{write_record::kind::sync, host, 0, fs::file_size(records)};
  std::ofstream(records, std::ios::binary | std::ios::app)
      .write(reinterpret_cast<const char*>(&all_durable), sizeof all_durable);
  return lost;
}

} // namespace holdfast::chaos::simulation
