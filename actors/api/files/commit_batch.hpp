// Divides the names of an archive among transactions. Pure; one owner.
#pragma once

#include "actors/api/files/commit_rules.hpp"
#include "store/file_path.hpp"

#include <set>

namespace holdfast::api {

/// Collects names for one commit, as many as one transaction takes.
class commit_batch {
public:
  explicit commit_batch(file_commit first) : commit_(std::move(first)) { commit_.names.clear(); }
  void add(std::string path, const msg::blob& content) {
    constexpr std::size_t of_a_record = 200;
    constexpr std::size_t changes_a_name = 3; // its mutation, and what must hold for it
    auto directories = msg::directories_above(path);
    if (path.ends_with('/'))
      directories.push_back(path);
    for (auto& one : directories) {
      bytes_ += one.size();
      changes_ += directories_.insert(std::move(one)).second ? changes_a_name : 0;
    }
    bytes_ += 2 * path.size() + of_a_record;
    changes_ += changes_a_name;
    commit_.names.push_back({std::move(path), content});
  }
  [[nodiscard]] bool full() const {
    constexpr std::size_t most_bytes = std::size_t{6} << 20;
    constexpr std::size_t most_changes = 60'000; // a path brings at most a few hundred more
    return commit_.names.size() >= most_committed_names || bytes_ > most_bytes || changes_ > most_changes;
  }
  [[nodiscard]] const file_commit& commit() const { return commit_; }
  void clear() {
    commit_.names.clear();
    commit_.if_match.clear();
    commit_.if_none_match.clear();
    directories_.clear();
    bytes_ = changes_ = 0;
  }

private:
  file_commit commit_;
  std::set<std::string> directories_;
  std::size_t bytes_ = 0;
  std::size_t changes_ = 0;
};

} // namespace holdfast::api
