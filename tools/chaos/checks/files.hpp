// Checks what clients were told about their files, and what the members hold of them in the end. Pure.
#pragma once

#include "tools/chaos/client/history.hpp"

#include <map>
#include <string>
#include <vector>

namespace holdfast::chaos {

enum class file_op : std::uint8_t { put, get, remove };

/// One client alone writes a path, and reads it, one operation after the other. A digest is 64 hexadecimal digits; an
/// empty one stands for "no such file".
struct file_operation {
  std::string path; ///< below files/
  file_op kind = file_op::put;
  op_outcome outcome = op_outcome::unknown;
  std::string digest; ///< put: of what was sent; get: of the bytes that came
  std::string told;   ///< get: what the answer called its digest
  std::int64_t called = 0;
  std::string note{}; ///< for people
};

/// By path below files/.
using file_digests = std::map<std::string, std::string>;

/// What a member has when the cluster is at rest.
struct member_files {
  unsigned number = 0;
  file_digests served; ///< of the bytes that it gave, for every path that clients used
  file_digests tree;   ///< of the files in its folder
  std::vector<std::string> leftovers;
  std::vector<std::string> torn{}; ///< member::torn_files
};

// Each returns one line a violation, at most 20.

/// Checks that every read saw, and every member serves, what was acknowledged last: not an older content, not a
/// refused one, and none where it was deleted. An operation with an unknown outcome may take effect at any later time.
[[nodiscard]] std::vector<std::string> check_lost_files(const std::vector<file_operation>& made,
                                                        const std::vector<member_files>& members);
/// Checks that no successful download had other bytes than its digest says.
[[nodiscard]] std::vector<std::string> check_right_bytes(const std::vector<file_operation>& made);
/// Checks that all members have the same files on their disks.
[[nodiscard]] std::vector<std::string> check_equal_trees(const std::vector<member_files>& members);
[[nodiscard]] std::vector<std::string> check_leftovers(const std::vector<member_files>& members);
/// Checks that no power cut left a content's name on anything but all its bytes.
[[nodiscard]] std::vector<std::string> check_whole_files(const std::vector<member_files>& members);

} // namespace holdfast::chaos
