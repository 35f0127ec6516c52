#include "findings/findings_parts.hpp"
#include "util/shell_word.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace holdfast::findings {

namespace {

std::string mib(std::uint64_t bytes) {
  return fmt::format("{} MiB", bytes >> 20U);
}

class file_examination {
public:
  /// `alone`: there is no other member that could have a copy.
  /// `isolated`: only one member is in reach.
  file_examination(std::vector<finding>& out, bool alone, bool isolated) : out_{out}, alone_{alone}, isolated_{isolated} {}

  void look_at(const examined_member& member) {
    if (const auto& why = member.health.vote_waits; !why.empty())
      add("vote-waits", severity::note, "", "promotion of a new member to voter is delayed: " + why,
          "wait until the others have all files: holdfast files status");
    const auto& files = member.health.files;
    if (!files)
      return; // an older member, or its actor `transfer` does not respond
    // What it reports as missing, corrupt or lost then says nothing about the files.
    if (!files->root_trouble.empty())
      return add("file-root-fails", severity::error, member.id,
                 "cannot use its file root, so it cannot serve files from it: " + files->root_trouble,
                 "check the disk and the mount of its --file-root; it retries automatically");
    look_at_copies(member.id, *files);
    look_at_tree(member.id, *files, alone_ || member.health.consensus.active_id == member.id);
  }

private:
  void add(rule_ref rule, severity how, const std::string& member, std::string what, std::string remedy) {
    out_.push_back({rule, how, member, std::move(what), std::move(remedy)});
  }

  void look_at_copies(const std::string& member, const msg::files_health& files) {
    look_at_lost(files);
    if (files.full)
      add("files-full", severity::error, member,
          fmt::format("has no disk space for files, or is at its --files-limit: {} free, {} files missing", mib(files.free_bytes),
                      files.missing),
          "free space or inodes (df -i) on the disk of --file-root, or raise --files-limit; replication "
          "resumes automatically");
    else if (!alone_) // else what is missing is lost
      look_at_missing(member, files);
    if (files.bad == 0)
      return;
    auto what = fmt::format("found {} corrupt files since it started", files.bad);
    if (files.repaired > 0)
      what += fmt::format(", and repaired {} of them", files.repaired);
    add("file-damaged", severity::warning, member, std::move(what),
        alone_ && files.repaired < files.bad ? "upload the lost files again; check the health of its disk"
        : files.repaired < files.bad
            ? "check the health of its disk; `holdfast files status` shows whether it still lacks files"
            : "check the health of its disk");
  }

  void look_at_lost(const msg::files_health& files) {
    for (const auto& file : files.lost) {
      if (!lost_.insert(file).second)
        continue;
      add("file-lost", severity::error, "",
          alone_ ? "the content of " + file + " is corrupt or missing, and there is no other copy"
                 : "no member has the content of " + file + " any more",
          "upload it again; a backup, or tftpboot/ of a former member or of the other node of a pair, may "
          "have the last copy. Otherwise delete it");
    }
  }

  void look_at_missing(const std::string& member, const msg::files_health& files) {
    const auto missing = files.missing;
    const auto& trouble = files.trouble;
    if (missing > 0 && !trouble.empty())
      add("file-missing", severity::warning, member,
          fmt::format("is missing {} files, and replication is stalled: {}", missing, trouble),
          "check its network and its disk; `holdfast files status` shows the progress");
    else if (missing > 0 && isolated_)
      add("file-missing", severity::note, member,
          fmt::format("is missing {} files ({}), and reaches no member to copy them from", missing, mib(files.missing_bytes)),
          "bring the other members back, then wait: holdfast files wait --all");
    else if (missing > files.lost.size()) // lost files cannot be copied
      add("file-missing", severity::note, member,
          fmt::format("is missing {} files ({}) and is copying them", missing, mib(files.missing_bytes)),
          "wait: holdfast files wait --all");
  }

  /// `adopts`: only the active member can give names to what is in its tree.
  void look_at_tree(const std::string& member, const msg::files_health& files, bool adopts) {
    if (const auto& other = files.shares_tree_with; !other.empty())
      add("tree-shared", severity::warning, member,
          fmt::format("shares its file root with {}: they count as one copy", other),
          "give each member its own --file-root, unless the shared storage is redundant");
    if (const auto& why = files.names_clash; !why.empty())
      add("tree-names-clash", severity::warning, member,
          "its file system treats different names as the same: " + why,
          "the API is not affected; for TFTP and HTTP servers put --file-root on a file system such as ext4 "
          "or xfs");
    if (const auto strangers = files.strangers; strangers > 0)
      add("tree-strangers", severity::note, member,
          fmt::format("its file root has {} untracked files, which are not replicated", strangers),
          adopts ? "delete them, or add them to the cluster: holdfast files adopt PATH"
                 : "delete them, or upload them from its host: holdfast files upload FILE as PATH");
    if (const auto aside = files.aside; aside > 0)
      add("files-aside", severity::note, member,
          fmt::format("quarantined {} files that conflicted with the cluster's files", aside),
          "check whether you need them; each is deleted after 90 days. To delete them now: rm -r " +
              util::shell_quoted(files.aside_directory));
  }

  std::vector<finding>& out_;
  bool alone_;
  bool isolated_;
  std::set<std::string> lost_; ///< names told already: all members know of them
};

} // namespace

void examine_files(const std::vector<examined_member>& members, std::vector<finding>& out) {
  file_examination with{out, members.size() == 1, std::ranges::count_if(members, is_in_reach) == 1};
  for (const auto& member : members) {
    if (member.error.empty())
      with.look_at(member);
  }
}

} // namespace holdfast::findings
