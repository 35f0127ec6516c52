#include "tools/backup/backup_work.hpp"

#include "store/backup_jobs.hpp"
#include "tools/backup/backup_archive.hpp"
#include "tools/backup/content_copy.hpp"
#include "tools/backup/log_copy.hpp"
#include "tools/backup/recovery_keys.hpp"
#include "tools/client/documents/json_access.hpp"
#include "tools/client/documents/printable.hpp"
#include "tools/client/progress_bar.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <ctime>
#include <ostream>
#include <thread>

#include <sys/stat.h>

namespace holdfast::cli {

namespace {

constexpr unsigned most_failures_of_once = 5;
constexpr auto first_wait = std::chrono::seconds(1);
constexpr auto longest_wait = std::chrono::seconds(15);
/// --once waits out an election, but does not repeat slow failures.
constexpr auto patience_of_once = std::chrono::seconds(8);
/// How long other sources may stay unreachable before one source's refusal of the credentials is final.
constexpr auto patience_after_refusal = std::chrono::seconds(30);
constexpr auto confirm_interval = std::chrono::seconds(5);
constexpr auto lag_limit = std::chrono::seconds(15); ///< without a new entry from a source that is behind
constexpr auto longest_rescan_wait = std::chrono::minutes(5);
constexpr auto look_pause = std::chrono::milliseconds(10);

/// The folder is a cluster's backup, but has a private key from the time when its source was standalone.
struct clear_key_found : folder_failure {
  using folder_failure::folder_failure;
};

/// The first backup of each UTC day hashes all content (0). Later ones hash what changed since the previous backup.
std::int64_t content_checked_until(const std::string& marker) {
  constexpr std::int64_t day = 86'400;
  struct stat file {};
  return ::stat(marker.c_str(), &file) == 0 && file.st_mtim.tv_sec / day == std::time(nullptr) / day
             ? file.st_mtim.tv_sec
             : 0;
}

/// A backup is complete when the log has reached a confirmed position and all content that it names is on disk.
class backup_runner {
public:
  backup_runner(const backup_wish& wish, std::ostream& out, std::size_t turn, bool may_restart)
      : wish_(wish), out_(out), marker_(wish.folder + "/content/checked"), turn_(turn), may_restart_(may_restart),
        content_(
            wish.folder, [this] { return wish_.connect(turn_); }, false),
        log_(options()) {
    const auto checked = content_checked_until(marker_);
    content_.check_changed_since(checked);
    if (checked != 0 && !log_.record().unconfirmed && !log_.record().runs.empty())
      first_unchecked_run_ = head_run(log_.record())->number;
  }

  void operator()() {
    for (;;) {
      try {
        if (follow())
          return;
      } catch (const folder_failure&) {
        throw;
      } catch (const credentials_refused& error) {
        note_refusal(error);
      } catch (const failure& error) {
        refusals_ = 0;
        note_trouble(error.what());
      }
    }
  }

  /// Identifies the source that was asked last.
  [[nodiscard]] std::size_t turn() const { return turn_; }
  [[nodiscard]] const source_position& position() const { return position_; }

private:
  using clock = std::chrono::steady_clock;

  log_copy_options options() {
    const auto want = [this](const msg::blob& what) {
      if (scanned_)
        content_.want(what);
    };
    const auto store = [this](const msg::blob& what, std::string_view bytes) { content_.store(what, bytes); };
    const auto print = [this](const std::string& line) { tell(line); };
    return {wish_.folder, wish_.keep, want, print, store, wish_.auto_archive};
  }

  void tell(const std::string& line) {
    bar_.reset();
    out_ << printable(line) << std::endl;
  }

  [[nodiscard]] std::unique_ptr<session> probe(std::size_t turn) const {
    return wish_.probe ? wish_.probe(turn) : wish_.connect(turn);
  }

  void confirm(session& source) {
    const auto before = std::exchange(position_, ask_position(source, wish_.allow_stale));
    confirmed_at_ = advanced_at_ = clock::now();
    reached_ = false;
    for (std::size_t i = 1; position_.alone && i < wish_.sources; ++i) {
      if (epoch_at(turn_ + i) > position_.epoch)
        throw failure{source.endpoint() + " is outdated: another node of its pair was promoted"};
    }
    if (position_.alone && !before.alone)
      tell("warning: " + source.endpoint() +
           " cannot reach its standby. If that node was promoted, back up from there");
    if (!position_.confirmed && (before.confirmed || before.time_ms == 0))
      tell("warning: " + source.endpoint() +
           " cannot confirm that it is current: acknowledged writes may be missing");
  }

  [[nodiscard]] msg::epoch epoch_at(std::size_t turn) const {
    try {
      return ask_position(*probe(turn), true).epoch;
    } catch (const failure&) {
      return {};
    }
  }

  /// One connection. True: --once has finished. False: a new run begins, from the same server.
  bool follow() {
    scanned_ = false;
    const auto source = probe(turn_);
    confirm(*source);
    if (wish_.timer && position_.awaits_cluster)
      throw source_not_due{"this node has yet to found its cluster, and a backup would hold the API CA's key in "
                           "clear text; nothing to do yet"};
    if (wish_.prepare && wish_.prepare(*source, position_))
      confirm(*source);
    refused_since_.reset();
    log_.expect(position_);
    const auto take = [&](const msg::stream_frame& frame, std::vector<msg::stream_frame>& answers) {
      const auto before = log_.last();
      if (!log_.take(frame, answers))
        return false;
      if (log_.last() != before || !log_.live())
        advanced_at_ = clock::now();
      scanned_ = scanned_ && log_.live(); // a snapshot may interrupt the entries
      if (!log_.live())
        show_log_progress(frame);
      return !log_.live() || keep_up(*source);
    };
    wish_.connect(turn_)->follow(log_.hello(), take);
    const bool has_all_of_stale = log_.source_is_behind() && !position_.confirmed;
    if (wish_.once && (reached_ || has_all_of_stale))
      return finish();
    if (!log_.trouble().empty())
      throw failure{source->endpoint() + ": " + log_.trouble()};
    return false;
  }

  /// Runs after each frame once the stream is live; there are at least four a second. False closes the stream.
  bool keep_up(session& source) {
    if (!reached_ && log_.last() < position_.index) {
      if (clock::now() - advanced_at_ > lag_limit)
        throw failure{fmt::format("{} is behind: it lacks entries {} to {}", source.endpoint(),
                                  log_.last() + 1, position_.index)};
      return true;
    }
    if (!std::exchange(reached_, true))
      log_.reached(position_);
    if (wish_.once)
      return false;
    failures_ = 0;
    if (!scanned_ || (rescan_at_ && clock::now() >= *rescan_at_))
      queue_content();
    if (!content_.idle()) {
      show_file_progress();
    } else if (const auto missing = missing_content(); !missing.empty()) {
      rescan_wait_ = std::min<clock::duration>(rescan_wait_ * 2, longest_rescan_wait);
      rescan_at_ = rescan_at_.value_or(clock::now() + rescan_wait_);
      tell("warning: " + missing + "; trying again");
      incomplete_ = missing;
    } else if (!rescan_at_) {
      incomplete_.clear();
      complete();
    }
    if (wish_.report && position_.confirmed)
      wish_.report(incomplete_);
    if (clock::now() - confirmed_at_ >= confirm_interval)
      confirm(source);
    return true;
  }

  bool finish() {
    queue_content();
    while (!content_.idle()) {
      show_file_progress();
      std::this_thread::sleep_for(look_pause);
    }
    incomplete_ = missing_content();
    if (!incomplete_.empty())
      throw failure{incomplete_};
    complete();
    return true;
  }

  /// Current content comes first, so that an interrupted backup is most likely to restore its newest state.
  void queue_content() {
    const auto& record = log_.record();
    const auto store = [this](const msg::blob& what, std::string_view bytes) { content_.store(what, bytes); };
    uses_.clear();
    bool clear_key = false;
    bool encrypts = false;
    for (const auto& run : record.runs) {
      if (run.number < first_unchecked_run_)
        continue;
      auto found = scan_content(wish_.folder, run, store);
      const bool head = &run == head_run(record);
      if (!found.log.error.empty() && head)
        throw folder_failure{found.log.error + ". See " + backup_command("verify", wish_.folder)};
      if (!found.log.error.empty())
        tell("warning: " + found.log.error + ". See " + backup_command("verify", wish_.folder));
      clear_key = clear_key || found.log.has_clear_key;
      if (head) {
        key_warning_ = recovery_warning(wish_.folder, record, *found.log.state);
        encrypts = encrypts_secrets(*found.log.state);
      }
      for (auto& [id, use] : found.uses) {
        use.names = head ? use.names : 0;
        if (use.names > 0)
          content_.want(use.what);
        if (head || !uses_.contains(id))
          uses_[id] = std::move(use);
      }
    }
    if (clear_key && encrypts && may_restart_)
      throw clear_key_found{wish_.folder};
    if (clear_key && encrypts)
      tell(clear_key_warning(wish_.folder));
    for (const auto& [id, use] : uses_) {
      if (use.names == 0 && !is_gone(wish_.folder, id))
        content_.want_if_held(use.what);
    }
    bar_.reset();
    rescan_at_.reset();
    scanned_ = unreported_ = true;
  }

  /// Empty if nothing is missing but content that the server had deleted.
  std::string missing_content() {
    constexpr std::size_t most_shown = 20;
    std::vector<std::string> names;
    std::string why;
    for (const auto& [id, failed] : content_.take_failures()) {
      const auto use = uses_.find(id);
      if (!failed.gone || use == uses_.end()) {
        names.push_back(use == uses_.end() ? to_string(id) : use->second.name);
        why = failed.why;
        continue;
      }
      if (position_.confirmed)
        mark_gone(wish_.folder, id);
      tell(fmt::format("warning: the server no longer has the version of {} from indexes {} to {}",
                       use->second.name, use->second.ranges.front().from, use->second.ranges.back().to));
    }
    const auto count = names.size();
    names.resize(std::min(count, most_shown));
    return count == 0 ? std::string()
                      : fmt::format("the backup is incomplete: {} file(s) could not be copied ({}{}): {}",
                                    count, fmt::join(names, ", "), count > most_shown ? ", ..." : "", why);
  }

  void complete() {
    bar_.reset();
    if (std::exchange(unreported_, false)) {
      const auto& head = *head_run(log_.record());
      touch_marker(marker_);
      content_.check_changed_since(content_checked_until(marker_));
      first_unchecked_run_ = head.number;
      rescan_wait_ = first_wait;
      uses_.clear();
      if (!key_warning_.empty())
        tell(key_warning_);
      tell(fmt::format("everything up to index {} is here{}", head.last,
                       position_.confirmed ? "" : "; the source may be stale"));
    }
    if (!position_.confirmed || clock::now() < expire_at_)
      return;
    log_.expire(position_.time_ms);
    expire_at_ = clock::now() + std::clamp<std::chrono::milliseconds>(wish_.keep / 4, confirm_interval,
                                                                      std::chrono::hours(1));
  }

  void show_log_progress(const msg::stream_frame& frame) {
    if (const auto* piece = std::get_if<msg::stream::piece>(&frame))
      log_bytes_ += piece->bytes.size();
    if (const auto* entries = std::get_if<msg::stream::entries>(&frame)) {
      for (const auto& entry : entries->what)
        log_bytes_ += entry.payload ? entry.payload->size() : 0;
    }
    if (!bar_)
      bar_.emplace(wish_.show, "log", std::nullopt);
    bar_->remark(fmt::format("index {} of {}", log_.last(), position_.index));
    bar_->at(log_bytes_);
  }

  void show_file_progress() {
    const auto [done, wanted] = content_.progress();
    if (!bar_)
      bar_.emplace(wish_.show, "files", wanted);
    bar_->expect(wanted);
    bar_->at(std::min(done, wanted));
  }

  /// Every source is asked twice, because one that lags may not know a new account yet.
  void note_refusal(const credentials_refused& error) {
    refused_since_ = refused_since_.value_or(clock::now());
    if (++refusals_ >= 2 * wish_.sources || clock::now() - *refused_since_ > patience_after_refusal)
      throw credentials_refused{error.what()};
    note_trouble(error.what());
  }

  /// Waits only after every source has failed.
  void note_trouble(const std::string& why) {
    ++turn_;
    if (++failures_ % wish_.sources != 0)
      return tell(why + "; trying the next source");
    const auto rounds = static_cast<unsigned>(failures_ / wish_.sources);
    if (rounds == 1)
      failing_since_ = clock::now();
    if (wish_.once && (rounds >= most_failures_of_once || clock::now() - failing_since_ > patience_of_once))
      throw failure{incomplete_.empty() ? why : incomplete_};
    if (wish_.report && rounds >= most_failures_of_once) // longer than a failover
      wish_.report(why);
    const auto wait = std::min<std::chrono::seconds>(first_wait * rounds, longest_wait);
    tell(fmt::format("{}; trying again in {} s", why, wait.count()));
    std::this_thread::sleep_for(wait);
  }

  const backup_wish& wish_;
  std::ostream& out_;
  std::string marker_;
  std::optional<progress_bar> bar_;
  std::atomic<std::size_t> turn_ = 0;
  bool may_restart_;        ///< clear_key_found may be thrown
  bool scanned_ = false;    ///< the content of the log so far is queued, so new entries queue their own
  bool reached_ = false;    ///< the log has reached position_
  bool unreported_ = false; ///< a scan's result has not been printed
  content_copy content_;
  log_copy log_; ///< its constructor calls back, so it follows the members above
  source_position position_;
  std::map<msg::blob_id, content_use> uses_; ///< of the last scan
  std::uint64_t first_unchecked_run_ = 0;
  std::uint64_t log_bytes_ = 0;
  std::size_t failures_ = 0;
  std::size_t refusals_ = 0; ///< of the credentials, in a row
  std::optional<clock::time_point> refused_since_;
  std::string incomplete_; ///< names the missing files, which a later connection error would hide
  std::string key_warning_;
  clock::time_point confirmed_at_;
  clock::time_point advanced_at_;
  clock::time_point failing_since_;
  clock::time_point expire_at_;
  std::optional<clock::time_point> rescan_at_; ///< set while content is missing
  clock::duration rescan_wait_ = first_wait;
};

/// The operator of hosts that have lost their data is about to look for the backup in this folder.
void require_successor(const backup_wish& wish, std::size_t turn, const source_position& position) {
  const auto node = wish.connect(turn)->get("system/consensus/state", {{"lifecycle", "true"}});
  if (text(node, "LifeCycle") == "fresh")
    throw source_not_due{"the server has no data yet, so the backup of another cluster stays in " + wish.folder};
  const backup_successor source{text(node, "ConsensusID"), position.ha_id.value_or(""),
                                text(node, "VirtAddr"), position.origin};
  if (!may_archive(read_backup_subject(wish.folder), source, wish.timer))
    throw foreign_backup{fmt::format(
        "{} {}, which this one was not restored from. Nothing was changed. If the servers have lost their data, "
        "restore that backup (recover/total-loss.md in the manual). To back up this cluster instead, first run: {}",
        wish.folder, msg::other_cluster_phrase, backup_command("archive", wish.folder))};
}

} // namespace

void run_backup(const backup_wish& wish, std::ostream& out) {
  const folder_lock alone(wish.folder);
  resume_archiving(wish.folder);
  bool had_clear_key = false; // a source that still sends one must not fill previous/
  for (std::size_t turn = 0;;) {
    std::optional<backup_runner> runner(std::in_place, wish, out, turn, wish.auto_archive && !had_clear_key);
    std::string why;
    try {
      (*runner)();
      return;
    } catch (const foreign_backup&) {
      if (!wish.auto_archive)
        throw;
      require_successor(wish, runner->turn(), runner->position());
      why = "the server is another cluster, or was restored";
    } catch (const clear_key_found&) {
      had_clear_key = true;
      why = "warning: the backup has a private key in clear text from when its source was standalone, and should be "
            "deleted with its copies";
    }
    turn = runner->turn();
    runner.reset();
    out << why << ": the earlier backup is now in " << printable(archive_backup(wish.folder))
        << ", and a new one begins" << std::endl;
  }
}

} // namespace holdfast::cli
