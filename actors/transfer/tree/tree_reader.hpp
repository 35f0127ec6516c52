// What the tree is to show and what stands in it, for plan_tree(). Blocking; file workers alone.
//
// Two kinds of files in the tree are ours without being links to a blob. An empty file is made: people fill such files in
// place, and a link would fill all others. Others are copies (tree_copies.hpp); release 0.2.0 linked those to
// .holdfast/copies/<64 hex>.
#pragma once

#include "actors/transfer/blobs/blob_store.hpp"
#include "actors/transfer/file_table.hpp"
#include "actors/transfer/tree/tree_plan.hpp"
#include "store/object_view.hpp"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::transfer {

inline constexpr std::string_view copies_directory = ".holdfast/copies";
/// Paths that are being adopted, a line each. Their files are links to blobs before they have names; without this list
/// a crash in that moment would make them look like something that was deleted.
inline constexpr std::string_view adopting_file = ".holdfast/adopting";
/// Time of every empty file that release 0.2.0 made, in nanoseconds since the Unix epoch: 2001-09-09 01:46:40.
inline constexpr std::int64_t empty_file_time = 1'000'000'000'000'000'000;

/// The digest of no bytes.
[[nodiscard]] const msg::blob_id& empty_content();

/// Where a name stands below the file root: "_files", "a/b/" → "files/a/b". Empty: the tree does not show it.
[[nodiscard]] std::string tree_path(std::string_view prefix, std::string_view key);

/// The mtime of content that is too large to be copied for each name.
using shared_times = std::map<msg::blob_id, std::int64_t>;

struct tree_reading {
  std::vector<wanted_path> wanted;
  std::vector<present_path> present;
};

class tree_reader {
public:
  /// All three outlive it.
  tree_reader(file_disk& disk, blob_store& blobs, const msg::object_view& view);

  /// All names, and everything below files/ and isos/.
  [[nodiscard]] tree_reading read_all();
  /// Just these names and the directories above them, written or deleted.
  [[nodiscard]] tree_reading read(const std::vector<file_table::name>& names,
                                  const shared_times& newest = {});
  /// A directory, a link to something of ours, or an empty file that the tree made.
  [[nodiscard]] bool is_ours(const disk_entry& entry);
  /// As is_ours(), and also recognizes copies.
  [[nodiscard]] present_path identify(std::string path, disk_entry entry);

private:
  struct copied {
    std::string name; ///< 64 hex
    std::uint64_t inode;
  };

  void add_names(std::string_view prefix, std::vector<wanted_path>& out);
  void add_name(const file_table::name& name, std::vector<wanted_path>& out);
  [[nodiscard]] wanted_path wanted_file(std::string path, const msg::file_record& record);
  [[nodiscard]] bool has_directory(std::string_view prefix, std::string_view key) const;
  void add_present(const std::string& path, std::vector<present_path>& out);
  void add_below(std::string path, std::vector<present_path>& out);
  void match(tree_reading& both, shared_times newest) const;

  file_disk& disk_;
  blob_store& blobs_;
  const msg::object_view& view_;
  std::vector<copied> copies_;
};

/// The lines of adopting_file; none when there is no such file.
[[nodiscard]] std::vector<std::string> read_adopting(file_disk& disk);

} // namespace holdfast::transfer
