// The directory diverged/ of a base root, and the copies wal.diverged-<UTC> beside it. Blocking. Each function that returns
// text answers with what failed, for people; empty: nothing did. Requirements: C-11.
#pragma once

#include "nodefiles/diverged_file.hpp"
#include "store/transaction.hpp"

#include <wal/file_system.hpp>

#include <cstdint>
#include <ctime>
#include <memory>
#include <string>

namespace holdfast::standby {

/// Whole files that nobody has removed yet.
[[nodiscard]] std::uint64_t count_diverged(wal::file_system& fs, const std::string& base_root);

/// Links or copies the content that `change` names into diverged/content/, because the sweep deletes it once the log is
/// truncated. Durable. Content that was replaced and deleted earlier is skipped.
[[nodiscard]] std::string keep_diverged_content(const std::string& base_root, const std::string& file_root,
                                                const msg::transaction& change);

/// One file in the making. It gets its name once it is whole and synced: what a crash leaves is never taken for one.
class diverged_writer {
public:
  diverged_writer(wal::file_system& fs, std::string base_root) : fs_(fs), root_(std::move(base_root)) {}

  /// Begins the file, unless a whole one with this head is there from before a crash: see there_already().
  [[nodiscard]] std::string begin(const diverged_head& head, std::time_t now);
  [[nodiscard]] bool there_already() const { return !file_; }
  [[nodiscard]] std::string add(const std::string& lines);
  /// Ends it. Without any change to show it is removed.
  [[nodiscard]] std::string finish(std::uint64_t hidden);

  /// "20261224T032757Z-epoch-3"; the copy of the log is named alike.
  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] std::uint64_t changes() const { return changes_; }

private:
  [[nodiscard]] std::string find(const std::string& head, const std::string& ending) const;
  [[nodiscard]] std::string path() const { return root_ + "/diverged/" + name_ + ".jsonl"; }

  wal::file_system& fs_;
  std::string root_;
  std::string name_;
  std::unique_ptr<wal::file> file_;
  std::uint64_t size_ = 0;
  std::uint64_t changes_ = 0;
};

} // namespace holdfast::standby
