// The records of known_node.hpp on disk: one file for each endpoint, in a folder that only the user may read.
// Blocking. Nothing here fails: without a folder, or with a full disk, every command meets its server for the
// first time.
#pragma once

#include "tools/client/known_node.hpp"

#include <string>

namespace holdfast::cli {

class node_memory {
public:
  /// An empty folder: nothing is kept.
  explicit node_memory(std::string folder) : folder_{std::move(folder)} {}

  [[nodiscard]] known_node load(const std::string& endpoint) const;
  /// Replaces the file whole, mode 0600.
  void save(const std::string& endpoint, const known_node& node) const;
  /// Saves the record only when nothing is known of that endpoint yet.
  void introduce(const std::string& endpoint, const known_node& node) const;

  /// Removes the record: the server is met for the first time again.
  void forget(const std::string& endpoint) const;

private:
  [[nodiscard]] std::string path_of(const std::string& endpoint) const;

  std::string folder_;
};

} // namespace holdfast::cli
