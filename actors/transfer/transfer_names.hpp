// What changed among the names of the store between two of its views. Pure; any thread. The work grows with the changes,
// not with the names; an archive brings 20,000 at once, so it is done on a file worker.
#pragma once

#include "actors/transfer/file_table.hpp"
#include "store/object_view.hpp"

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace holdfast::transfer {

struct name_change {
  file_table::name what;        ///< of a name that is gone: as it was
  std::vector<msg::blob> blobs; ///< of a directory: none
  bool gone = false;
};

/// A body that rides in the log until a majority has it as a file.
struct small_content {
  msg::blob_id id;
  std::string bytes;
};

struct names_between {
  std::vector<name_change> names;
  std::vector<msg::blob_id> bodies; ///< content of these names whose bytes are in the log
  std::set<msg::blob_id>
      retimed; ///< large content that gained or lost a name, which may change its shared mtime
};

/// True when an object that this room follows was written or deleted after `before` was taken.
[[nodiscard]] bool names_moved(const msg::object_view* before, const msg::object_view& now);
/// `before` null: everything is new. `now` is a msg::comparable_view, else std::bad_cast.
[[nodiscard]] names_between compare_names(const msg::object_view* before, const msg::object_view& now);
/// Adds the names of that content as people know them, such as "files/a", as long as there are fewer than 16.
void add_shown_names(const file_table& table, const msg::blob_id& id, std::vector<std::string>& out);
/// Names whose content is neither on this disk nor in the log. On a node that is alone it is lost.
/// Leaves out content for which `may_exist` holds.
[[nodiscard]] std::vector<std::string>
names_without_content(const file_table& table, const msg::object_view& view,
                      const std::function<bool(const msg::blob_id&)>& may_exist = {});
/// What the log has under that digest, for whoever hashes it himself. Nothing: it has none.
[[nodiscard]] std::optional<std::string> unchecked_body_of(const msg::object_view& view,
                                                           const msg::blob_id& id);
/// The small body with that digest. Nothing: the log has none, or another one than its name says.
[[nodiscard]] std::optional<small_content> small_body_of(const msg::object_view& view,
                                                         const msg::blob_id& id);

} // namespace holdfast::transfer
