#include "actors/transfer/tree/tree_owners.hpp"

#include <utility>

namespace holdfast::transfer {

namespace {

const std::string owners_directory = ".holdfast/owners";

/// True when a file under the one name is found under the other.
bool is_one_name(file_disk& disk, const std::string& made, const std::string& asked) {
  if (!disk.open(made, wal::open_mode::create))
    return false;
  const bool found = disk.look(asked).ok();
  (void)disk.unlink(made);
  return found;
}

} // namespace

wal::result<owner_marks> touch_mark(file_disk& disk, const std::string& self, std::int64_t now_ns) {
  const auto own = owners_directory + '/' + self;
  if (const auto made = disk.ensure_directory(owners_directory, 0700); !made)
    return made.failure();
  if (!disk.look(own)) {
    if (const auto made = disk.open(own, wal::open_mode::create); !made)
      return made.failure();
  }
  if (const auto touched = disk.set_time(own, now_ns); !touched)
    return touched.failure();
  const auto found = disk.entries(owners_directory);
  if (!found)
    return found.failure();
  owner_marks out;
  for (const auto& entry : *found) {
    if (entry.name != self)
      out.emplace(entry.name, entry.mtime_ns);
  }
  return out;
}

void remove_mark(file_disk& disk, const std::string& former) {
  (void)disk.unlink(owners_directory + '/' + former); // the backup of an enrolment may have taken it
}

std::vector<std::string> owner_book::at_work(const owner_marks& now) {
  std::vector<std::string> out;
  for (const auto& [member, time] : now) {
    const auto known = marks_.find(member);
    const bool moved = known == marks_.end() ? looked_ : known->second.time != time;
    auto& row = marks_[member];
    row.time = time;
    row.still = moved ? 0 : row.still + 1;
    if (row.still < patience)
      out.push_back(member);
  }
  std::erase_if(marks_, [&now](const auto& row) { return !now.contains(row.first); });
  looked_ = true;
  return out;
}

std::string find_names_clash(file_disk& disk, const std::string& self) {
  const auto base = ".holdfast/tmp/names-" + self;
  if (is_one_name(disk, base + "-A", base + "-a"))
    return "the file system treats \"A\" and \"a\" as the same name";
  if (is_one_name(disk, base + "-\xc3\xa9",
                  base + "-e\xcc\x81")) // one character, and a letter with an accent
    return "the file system treats two forms of \"\xc3\xa9\" as the same name";
  return {};
}

} // namespace holdfast::transfer
