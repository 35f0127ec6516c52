// Gives names to files that somebody put into the tree by hand. Loop thread only; the disk is touched on file workers.
//
// First its paths are noted in .holdfast/adopting, then the file becomes a blob, then a majority copies it, then the name
// is written. A crash in between leaves a stranger that is found again, never a file that looks as if its name had been
// deleted.
// Requirements: C-28.
#pragma once

#include "actors/transfer/transfer_part.hpp"
#include "actors/transfer/tree/edited_files.hpp"
#include "actors/transfer/tree/strangers.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::transfer {

/// A file that is content now, by its path in the tree.
struct adopted_file {
  std::string path;
  msg::blob content;
  bool edited = false; ///< it replaces the content of an existing name
};

/// The transaction that names them: each with the precondition that its path is neither a file nor a directory nor below
/// a file. Pure.
[[nodiscard]] msg::transaction plan_adoption(const msg::object_view& view,
                                             const std::vector<adopted_file>& files, msg::log_time now);

class tree_adopter : transfer_part {
public:
  /// Returns once a majority of the members holds that content: empty, or why none does. Null: there are no others.
  using spreader = std::function<boost::asio::awaitable<std::string>(std::vector<msg::blob>)>;

  tree_adopter(const transfer_tools& with, spreader spread)
      : transfer_part(with), spread_(std::move(spread)) {}

  /// See tree_keeper::adopt(). One call at a time.
  boost::asio::awaitable<std::string> adopt(std::string path);
  /// What has its name is not being adopted any more, also when the answer of the store was lost: its file would stay when
  /// the name is deleted. Empty, or why the list was not written.
  boost::asio::awaitable<std::string> forget_named(msg::view_ptr view);
  /// The next adopt() at or above these paths adopts them again (edited_files.hpp).
  void note_edited(const std::set<std::string>& paths) { edited_.insert(paths.begin(), paths.end()); }
  [[nodiscard]] const std::set<std::string>& edited() const { return edited_; }
  boost::asio::awaitable<void> check_originals();
  /// Files that got their names since the start.
  [[nodiscard]] std::uint64_t taken() const { return taken_; }

private:
  using stranger_list = std::vector<present_path>;

  struct adopted_batch {
    std::vector<adopted_file> files;
    std::string trouble; ///< of the first file that could not be taken
  };

  boost::asio::awaitable<msg::view_ptr> newest_view();
  boost::asio::awaitable<std::string> why_not_adopted(msg::view_ptr view, std::string path);
  boost::asio::awaitable<stranger_list> find(msg::view_ptr view, std::string path);
  boost::asio::awaitable<stranger_list> leave_out_changing(msg::view_ptr view, std::string path,
                                                           stranger_list found, std::string& trouble);
  boost::asio::awaitable<std::string> take_in(msg::view_ptr view, std::vector<std::string> paths);
  boost::asio::awaitable<adopted_batch> make_content(std::vector<std::string> paths);
  boost::asio::awaitable<std::string> write_names(msg::transaction tx);
  /// Replaces the list of what is being adopted.
  boost::asio::awaitable<std::string> note_begun();

  spreader spread_;
  std::shared_ptr<stranger_finder> finder_ = std::make_shared<stranger_finder>();
  std::set<std::string> begun_; ///< paths in adopting_file
  std::set<std::string> edited_;
  std::shared_ptr<replaced_originals> originals_ = std::make_shared<replaced_originals>();
  bool read_begun_ = false;
  std::uint64_t taken_ = 0;
};

} // namespace holdfast::transfer
