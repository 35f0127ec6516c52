// Who else uses this tree, and whether its file system tells all names apart.
//
// Members may have one directory for their files. Each touches a mark of its own, .holdfast/owners/<raft id>, every
// minute. Whose mark moves is at work; the times themselves are never compared, for clocks differ.
// Requirements: PRE-18.
#pragma once

#include "actors/transfer/blobs/file_disk.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace holdfast::transfer {

/// Time of each mark in nanoseconds, by raft id.
using owner_marks = std::map<std::string, std::int64_t>;

/// Touches this member's mark and reads those of the others. Blocking; file workers alone.
[[nodiscard]] wal::result<owner_marks> touch_mark(file_disk& disk, const std::string& self,
                                                  std::int64_t now_ns);

/// Takes away a mark that this member made under an earlier id: it would look like another member's. Blocking.
void remove_mark(file_disk& disk, const std::string& former);

/// Pure. One look a minute.
class owner_book {
public:
  /// Looks without a new time after which a member counts as gone: its minutes and ours do not begin together.
  static constexpr unsigned patience = 3;

  /// Takes the marks of the others as they are now. Answers with the members that are at work. The first look finds
  /// nobody, since no mark has moved yet.
  [[nodiscard]] std::vector<std::string> at_work(const owner_marks& now);

private:
  struct mark {
    std::int64_t time = 0;
    unsigned still = patience; ///< looks since it moved
  };

  std::map<std::string, mark> marks_;
  bool looked_ = false;
};

/// Why two names may be one file here; empty: case and forms of Unicode are told apart. Blocking; file workers alone.
[[nodiscard]] std::string find_names_clash(file_disk& disk, const std::string& self);

} // namespace holdfast::transfer
