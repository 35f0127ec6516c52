#include "actors/transfer/tree/tree_plan.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <string_view>
#include <unordered_set>
#include <utility>

namespace holdfast::transfer {

namespace {

using step_kind = tree_step::kind;

std::string_view directory_of(std::string_view path) {
  const auto slash = path.rfind('/');
  return slash == std::string_view::npos ? std::string_view() : path.substr(0, slash);
}

/// Compares two sorted lists of paths. What must go is noted first and taken away from below, for a directory goes after
/// what is in it; then everything new is made from above.
class tree_comparison {
public:
  void missing(const wanted_path& name) {
    if (!name.content)
      out_.steps.push_back({step_kind::make_directory, name.path, {}});
    else if (name.inode != 0)
      out_.steps.push_back({step_kind::link, name.path, *name.content, name.mtime_ns, name.size,
                            name.unlinked && linked_.insert(name.inode).second});
  }

  void nameless(const present_path& here) { leaving_.push_back({&here, stands_in_the_way(here.path)}); }

  void both(const wanted_path& name, const present_path& here) {
    const bool directory = here.entry.what == disk_entry::kind::directory;
    if (!name.content) {
      if (directory)
        return;
      leaving_.push_back({&here, true});
    } else if (directory) {
      taken_by_files_.insert(here.path);
      leaving_.push_back({&here, true});
    } else if (!here.ours) {
      leaving_.push_back({&here, true});
    } else if (name.inode == here.entry.inode || here.copy_of == name.content) {
      if (!here.wrong_time)
        return;
    } else if (name.inode == 0) {
      leaving_.push_back({&here, true});
    }
    missing(name);
  }

  tree_picture finish() {
    std::vector<tree_step> away;
    std::unordered_set<std::string_view> kept; // directories with a stranger in them
    for (auto at = leaving_.rbegin(); at != leaving_.rend(); ++at) {
      const auto& here = *at->what;
      const bool directory = here.entry.what == disk_entry::kind::directory;
      if (directory ? kept.contains(here.path) : !here.ours && !at->in_the_way) {
        kept.insert(directory_of(here.path));
        if (!directory)
          out_.strangers.push_back(here.path);
        continue;
      }
      away.push_back({directory   ? step_kind::remove_directory
                      : here.ours ? step_kind::unlink
                                  : step_kind::set_aside,
                      here.path,
                      {}});
    }
    std::reverse(out_.strangers.begin(), out_.strangers.end());
    away.insert(away.end(), std::make_move_iterator(out_.steps.begin()),
                std::make_move_iterator(out_.steps.end()));
    out_.steps = std::move(away);
    return std::move(out_);
  }

private:
  struct leaving_path {
    const present_path* what;
    bool in_the_way; ///< of a name
  };

  /// True below a directory whose path is that of a file now.
  [[nodiscard]] bool stands_in_the_way(std::string_view path) const {
    if (taken_by_files_.empty())
      return false;
    for (auto above = directory_of(path); !above.empty(); above = directory_of(above)) {
      if (taken_by_files_.contains(above))
        return true;
    }
    return false;
  }

  tree_picture out_;
  std::unordered_set<std::uint64_t> linked_;
  std::vector<leaving_path> leaving_;
  std::set<std::string_view> taken_by_files_;
};

} // namespace

tree_picture plan_tree(const std::vector<wanted_path>& wanted, const std::vector<present_path>& present) {
  tree_comparison out;
  auto name = wanted.begin();
  auto here = present.begin();
  while (name != wanted.end() || here != present.end()) {
    if (here == present.end() || (name != wanted.end() && name->path < here->path)) {
      out.missing(*name++);
    } else if (name == wanted.end() || here->path < name->path) {
      out.nameless(*here++);
    } else {
      out.both(*name++, *here++);
    }
  }
  return out.finish();
}

} // namespace holdfast::transfer
