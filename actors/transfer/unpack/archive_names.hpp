// Names that came out of an archive, until all are known: a link may stand before the file it means. Pure; one owner.
#pragma once

#include "messages/files.hpp"

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace holdfast::transfer {

class archive_names {
public:
  // Keys as entry_key() makes them. The same key again: the last one counts, as in tar.
  void add_file(std::string key, const msg::blob& content);
  void add_directory(std::string key);
  /// `target` starts at the archive's root, and may contain ".." and other links.
  void add_link(std::string key, std::string target);
  /// Takes the content that `target` has at this point of the archive.
  void add_hard_link(std::string key, std::string target);
  void add_skipped(const std::string& key, std::string cause);

  /// All files and directories by key, with links replaced by what they lead to. `warnings` gets what is left out.
  /// Refuses when a file is where a directory must be, or the links expand beyond the limits of an archive.
  [[nodiscard]] msg::file_refusal finish(std::vector<msg::unpacked_file>& out,
                                         std::vector<std::string>* warnings = nullptr,
                                         std::vector<std::pair<std::string, std::string>>* parent_links = nullptr) const;

private:
  class expansion;

  std::map<std::string, msg::blob> files_;
  std::set<std::string> directories_;
  std::map<std::string, std::string> links_;
  std::map<std::string, std::string> skipped_; ///< causes by key
};

} // namespace holdfast::transfer
