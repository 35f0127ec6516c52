// Draws the names of the store as ordinary files, for programs that read them under these names, and takes in what
// somebody put there by hand. Loop thread only; the disk is touched on file workers.
//
// Of members that share one tree the active alone draws.
// Requirements: PRE-06, PRE-18, C-28.
#pragma once

#include "actors/runtime/watched_value.hpp"
#include "actors/transfer/transfer_part.hpp"
#include "actors/transfer/tree/adoption.hpp"
#include "actors/transfer/tree/tree_owners.hpp"
#include "actors/transfer/tree/tree_plan.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace holdfast::transfer {

class tree_keeper : transfer_part {
public:
  explicit tree_keeper(const transfer_tools& with, tree_adopter::spreader spread = nullptr)
      : transfer_part(with), adopter_(with, std::move(spread)) {}

  /// Draws these names anew, from the facts' view. This and draw_all(): one call at a time.
  boost::asio::awaitable<void> draw(std::vector<file_table::name> changed);
  /// Compares the whole tree with the names, and copies of plugin providers with theirs: at start, and whenever changes
  /// were missed. Also finds out whether the file system tells all names apart.
  boost::asio::awaitable<void> draw_all();
  /// About every second, one call at a time: finds out who else uses this tree, and deletes what was set aside long ago.
  /// True when everything is to be drawn anew: the tree has become this member's to draw, something could not
  /// be drawn, or strangers got their names and the others are to be counted.
  boost::asio::awaitable<bool> look();
  /// Returns true once the tree shows what the log holds up to this index, false at `until`.
  boost::asio::awaitable<bool> drawn(std::uint64_t index, std::chrono::steady_clock::time_point until);
  /// Gives names to files that stand in the tree without one, were unchanged for 2 s, and are at or below `path`
  /// ("files/a"). Waits for those that changed lately. Empty, or why not. One call at a time.
  boost::asio::awaitable<std::string> adopt(std::string path);

  /// Paths that wait to be adopted again.
  [[nodiscard]] const std::set<std::string>& edited() const { return adopter_.edited(); }
  /// As draw_all(), and also opens folders that other users cannot read. Returns what was wrong at or below `path`; empty:
  /// nothing was.
  boost::asio::awaitable<std::string> verify(std::string path);

private:
  [[nodiscard]] bool draws_here() const;
  boost::asio::awaitable<void> take_back_content(msg::view_ptr view);
  boost::asio::awaitable<bool> shows(std::string path, msg::blob_id content);
  /// When `verifying`, returns the paths that had to be changed.
  boost::asio::awaitable<std::set<std::string>> draw_tree(msg::view_ptr view, bool verifying);
  boost::asio::awaitable<void> copy_plugins(msg::view_ptr view);
  boost::asio::awaitable<void> verify_copies(msg::view_ptr view, std::string path);
  boost::asio::awaitable<void> carry_out(const std::vector<tree_step>& steps);
  void announce(const std::vector<tree_step>& completed) const;
  void tell(const std::string& trouble);
  void note_complete();

  runtime::watched_value<std::uint64_t> drawn_; ///< log index
  bool left_to_others_ = false;                 ///< something was not drawn here
  bool names_tried_ = false;
  std::chrono::seconds draw_retry_{0};
  bool undrawn_ = false; ///< something could not be drawn, as on a full disk
  std::chrono::steady_clock::time_point draw_again_;
  bool count_anew_ = false; ///< strangers
  std::chrono::steady_clock::time_point counted_anew_;
  std::chrono::steady_clock::time_point aside_again_; ///< when to look at what was set aside
  owner_book owners_;
  std::string marked_as_; ///< raft id; an enrolment changes it
  std::chrono::steady_clock::time_point touch_again_;
  tree_adopter adopter_;
};

} // namespace holdfast::transfer
