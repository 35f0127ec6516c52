#include "tools/backup/backup_work.hpp"

#include "tools/backup/backup_index.hpp"
#include "tools/backup/content_file.hpp"
#include "tools/backup/content_index.hpp"
#include "tools/backup/moment.hpp"
#include "tools/backup/recovery_keys.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/client/progress_bar.hpp"

#include <fmt/format.h>
#include <wal/verify.hpp>

#include <filesystem>
#include <map>
#include <ostream>
#include <vector>

namespace holdfast::cli {

namespace {

class backup_check {
public:
  backup_check(const std::string& folder, std::ostream& out)
      : folder_(folder), out_(out), index_(require_backup_index(folder)),
        problems_(check_key_files(folder, record_)) {}

  void operator()(const progress_sink& show) {
    const auto& head = *head_run(record_);
    if (!index_.problem.empty())
      problems_.push_back(index_.problem + "; the next backup run saves it");
    if (record_.unconfirmed)
      problems_.push_back(fmt::format(
          "writes after index {} may be missing: the last backup was interrupted, or its source was "
          "not confirmed as current. Run the backup again",
          head.last));
    check_files(show);
    for (const auto& run : record_.runs)
      check_run(run, &run == &head);
    if (clear_key_ && encrypts_)
      out_ << printable(clear_key_warning(folder_)) << '\n';
    for (const auto& [id, path] : corrupt_)
      problems_.push_back(path + " is corrupt: delete it, then run the backup again");
    for (const auto& gap : gaps_of(record_))
      out_ << fmt::format(
          "indexes {} to {} cannot be restored: the server compacted them before they were copied\n",
          gap.from, gap.to);
    for (const auto& one : problems_)
      out_ << printable(one) << '\n';
    if (!problems_.empty())
      throw failure{fmt::format("{}: {} problems", folder_, problems_.size())};
    out_ << fmt::format(
        "sound: {} entries replayed, {} state hashes equal, {} files. It goes from index {} to {} ({})\n",
        entries_, hashes_, files_.size(), record_.runs.front().first, head.last,
        moment_text(head.last_time_ms));
  }

private:
  void check_run(const backup_run& run, bool head) {
    const auto path = run_path(folder_, run.number);
    const auto report = wal::verify_directory(wal::posix_file_system(), path, {});
    if (!report) {
      problems_.push_back(path + ": " + report.failure().what);
      return;
    }
    for (const auto& one : report->problems)
      problems_.push_back(path + ": " + one);
    const auto found = scan_content(folder_, run, {}, watch(run));
    clear_key_ = clear_key_ || found.log.has_clear_key;
    encrypts_ = encrypts_ || (head && found.log.state && encrypts_secrets(*found.log.state));
    if (!found.log.error.empty())
      problems_.push_back(
          fmt::format("{}. This run is readable up to index {}", found.log.error, found.log.index));
    for (const auto& [id, use] : found.uses) {
      if (use.in_log || (files_.contains(id) && !corrupt_.contains(id)))
        continue;
      const auto line =
          fmt::format("indexes {} to {} of branch {} are incomplete: the content of {} is {} ({})",
                      use.ranges.front().from, use.ranges.back().to, run.branch, use.name,
                      corrupt_.contains(id) ? "corrupt" : "missing", to_string(id));
      const bool current = head && use.names > 0;
      if (!current && is_gone(folder_, id))
        out_ << printable(line) << "; the server deleted it before it was copied\n";
      else if (!current && index_.is_format_1 && !corrupt_.contains(id))
        out_ << printable(line) << "; release 0.2.0 did not copy every earlier version\n";
      else
        problems_.push_back(line);
    }
    if (const auto warning =
            head && found.log.state ? recovery_warning(folder_, record_, *found.log.state) : "";
        !warning.empty())
      out_ << printable(warning) << '\n';
  }

  /// Where a run begins, every other run of its branch must have the same state.
  replay_watch watch(const backup_run& run) {
    for (const auto& one : record_.runs)
      starts_.try_emplace({one.branch, one.first});
    replay_watch out;
    out.hash = [this](std::uint64_t index, bool equal) {
      ++hashes_;
      if (!equal)
        problems_.push_back(fmt::format("the state at index {} is not the one that the cluster had", index));
    };
    out.state = [this, branch = run.branch](std::uint64_t index, const msg::state_digest& digest) {
      ++entries_;
      const auto start = starts_.find({branch, index});
      if (start != starts_.end() && std::exchange(start->second, digest).value_or(digest) != digest)
        problems_.push_back(fmt::format(
            "the snapshot of index {} is not the state that the entries before it lead to", index));
    };
    return out;
  }

  void check_files(const progress_sink& show) {
    std::error_code absent;
    std::uint64_t bytes = 0;
    for (const auto& one : std::filesystem::recursive_directory_iterator(folder_ + "/content", absent)) {
      const auto id = msg::parse_blob_id(one.path().filename().string());
      if (id && one.is_regular_file() && files_.insert(*id).second)
        bytes += one.file_size();
    }
    progress_bar bar(show, "files", std::exchange(bytes, 0));
    for (const auto& id : files_) {
      const auto path = content_path(folder_, id);
      if (!has_digest(path, id, [&](std::string_view piece) { bar.at(bytes += piece.size()); }))
        corrupt_.emplace(id, path);
    }
  }

  const std::string& folder_;
  std::ostream& out_;
  backup_index index_;
  const backup_record& record_ = index_.record;
  std::vector<std::string> problems_;
  std::set<msg::blob_id> files_;
  std::map<msg::blob_id, std::string> corrupt_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::optional<msg::state_digest>>
      starts_; ///< by branch and index
  std::uint64_t entries_ = 0;
  std::uint64_t hashes_ = 0;
  bool clear_key_ = false;
  bool encrypts_ = false; ///< at the end of the backup
};

} // namespace

void verify_backup(const std::string& folder, std::ostream& out, const progress_sink& show) {
  backup_check{folder, out}(show);
}

void verify_backup(const std::string& folder, std::ostream& out) {
  verify_backup(folder, out, {});
}

} // namespace holdfast::cli
