// The cluster's copies of the configurations that have run, for members that never saw them or never ran them.
//
//   .holdfast/services/NAME/good          JSON: the versions, the newest first
//   .holdfast/services/NAME/ID/PART       the files of one version, each as "PATH\nSIZE\nCONTENT", cut into values
//
// One transaction changes both. Blocking; all functions throw as member_client::call().
#pragma once

#include "tools/runner/config/config_directories.hpp"

namespace holdfast::cli {

struct archived_version {
  std::string id;
  std::uint64_t revision = 0;
  std::uint64_t read_at = 0;
  bool sealed = false;
  bool proven = false;
  std::uint64_t parts = 0;

  bool operator==(const archived_version&) const = default;
  static void fields(auto& self, auto&& map) {
    map("Id", self.id, "Revision", self.revision, "ReadAt", self.read_at);
    map("Sealed", self.sealed, "Proven", self.proven, "Parts", self.parts);
  }
};

struct archive_index {
  std::string config_prefix;
  std::vector<archived_version> versions;
  std::string rejected_id; ///< the newest version, if it has failed where an older one then ran

  bool operator==(const archive_index&) const = default;
  static void fields(auto& self, auto&& map) {
    map("ConfigPrefix", self.config_prefix, "Versions", self.versions, "RejectedId", self.rejected_id);
  }
};

[[nodiscard]] std::string pack_files(const config_set& set);
/// Throws failure.
[[nodiscard]] config_set unpack_files(std::string_view bytes);

class config_archive {
public:
  config_archive(const service_context& service, const config_directories& directories, member_client& client)
      : service_(service), directories_(directories), client_(client),
        prefix_(".holdfast/services/" + service.name + "/") {}

  /// Stages the archived versions that are not among `present`. False if nothing has changed since the last call.
  bool fetch(const std::set<std::string>& present);
  /// Makes the next fetch() read everything.
  void forget() { fetched_.clear(); }
  /// Those that this host can use.
  [[nodiscard]] version_list versions() const;
  [[nodiscard]] const std::string& rejected_id() const { return index_.rejected_id; }
  /// False if another member wrote first: fetch, then try again.
  bool publish(const history_news& news);

private:
  [[nodiscard]] config_version local_version(const archived_version& one) const;
  [[nodiscard]] config_set download(const archived_version& one);
  [[nodiscard]] std::string part_key(const std::string& id, std::uint64_t part) const;

  const service_context& service_;
  const config_directories& directories_;
  member_client& client_;
  std::string prefix_;
  std::string fetched_; ///< the text of the index
  std::uint64_t index_revision_ = 0;
  archive_index index_;
  std::map<std::string, std::string> directory_of_; ///< by ID
};

} // namespace holdfast::cli
