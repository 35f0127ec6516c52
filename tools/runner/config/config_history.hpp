// Which version of its configuration a service should run, and which versions are kept to fall back on. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::cli {

struct config_version {
  std::string directory; ///< named after the digest of the files, so it must not leave this host
  std::string id;        ///< the same on all members; empty: unknown
  std::uint64_t revision = 0;
  std::uint64_t read_at = 0; ///< a revision of the store at which it was current; orders the versions
  bool sealed = false;
  /// A program has started with it and stayed healthy. One that merely survived a reload may have refused the files.
  bool proven = false;
  bool proven_here = false;
  bool shared = false; ///< it has been in the cluster's list

  bool operator==(const config_version&) const = default;
  static void fields(auto& self, auto&& map) {
    map("Directory", self.directory, "Id", self.id, "Revision", self.revision, "ReadAt", self.read_at);
    map("Sealed", self.sealed, "Proven", self.proven, "ProvenHere", self.proven_here, "Shared", self.shared);
  }
};

/// Files that the store's history does not account for: 0.3.0 delivered them, or they were pushed after a restored point. They
/// are older than any other version, and may hold secrets.
[[nodiscard]] config_version version_of_unknown_origin(std::string directory);

/// Versions that have run, the newest first.
using version_list = std::vector<config_version>;

/// The list ends with its newest proven version, and has at most two before that. `keeps_own` also keeps the newest one that
/// was proven on this host.
[[nodiscard]] version_list with_version(version_list list, const config_version& added, bool keeps_own);

/// What outlasts a restart of the runner.
struct stored_history {
  std::optional<config_version> newest; ///< that the validator has accepted
  version_list good;
  std::string timeline{}; ///< to which the revisions belong; empty: not known

  bool operator==(const stored_history&) const = default;
  static void fields(auto& self, auto&& map) {
    map("Newest", self.newest, "Good", self.good, "Timeline", self.timeline);
  }
};

/// What the other members should learn.
struct history_news {
  config_version good;
  std::set<std::string> rejected; ///< directories
  std::string rejected_id;        ///< of the newest version, if it is among them
  bool operator==(const history_news&) const = default;
};

class config_history {
public:
  using time = std::chrono::nanoseconds;
  enum class verdict : std::uint8_t { retry, fall_back, none_works };

  config_history() = default;
  /// `every_member`: all run the service, so each can judge a version for its own host.
  config_history(stored_history stored, const std::string& linked, bool every_member, time start_timeout);

  /// After a restore, this host's versions remain only as a last resort, until learn() replaces them.
  void follow_timeline(const std::string& timeline);
  void offer(const config_version& newest);
  /// `rejected_id`: a version that has failed on another member.
  void learn(const version_list& shared, std::string rejected_id);

  [[nodiscard]] std::optional<config_version> wanted() const;
  /// `live`: the program was healthy until this change, so a failure is probably caused by the files.
  void use(const config_version& version, bool live);
  /// It cannot be used on this host.
  void reject(const config_version& version) { rejected_.insert(version.directory); }
  [[nodiscard]] const std::optional<config_version>& current() const { return current_; }

  /// These describe the program, which has the current version.
  void started(time now);
  void ran();
  /// It has been healthy for long enough. `reloaded`: it started with another version.
  void stable(bool reloaded);
  verdict failed(time now);
  /// It is not wanted here, so failures that no fallback has confirmed are forgotten.
  void idle();

  [[nodiscard]] bool is_good(const std::string& directory) const;
  /// There is an older version that has not been tried yet.
  [[nodiscard]] bool can_fall_back() const;
  [[nodiscard]] bool all_have_failed() const { return all_have_failed_; }
  [[nodiscard]] std::set<std::string> directories() const;
  [[nodiscard]] const stored_history& stored() const { return stored_; }
  [[nodiscard]] const std::optional<history_news>& news() const { return news_; }
  void published(const history_news& news);

private:
  /// The newest first, without those that were rejected.
  [[nodiscard]] version_list candidates() const;
  void add_good(const config_version& version);
  [[nodiscard]] bool has_failed_elsewhere() const;

  stored_history stored_;
  bool every_member_ = false;
  time start_timeout_{0};

  std::optional<config_version> current_;
  bool live_ = false;
  unsigned failures_ = 0;
  std::optional<time> first_start_;

  std::set<std::string> failed_;      ///< directories; the cause may still be the host or another service
  std::set<std::string> rejected_;    ///< failed, while an older version then ran
  std::set<std::string> unconfirmed_; ///< of those, the ones whose fallback is not stable yet
  bool all_have_failed_ = false;
  std::string rejected_elsewhere_;
  std::optional<history_news> news_;
};

} // namespace holdfast::cli
