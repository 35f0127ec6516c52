// Fetches the files that the log names into content/ of a backup folder, while the log streams on. Has a thread and a
// connection of its own. Requirements: B-11.
#pragma once

#include "store/file_records.hpp"
#include "tools/backup/content_file.hpp"
#include "tools/client/session.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>

namespace holdfast::cli {

class content_copy {
public:
  using connector = std::function<std::unique_ptr<session>()>;

  /// `connect` is called on the thread, and again after trouble. Only a `patient` copy retries by itself.
  content_copy(std::string folder, connector connect, bool patient);
  /// Ends between two pieces; what was not fetched is wanted again by the next run.
  ~content_copy();
  content_copy(const content_copy&) = delete;
  content_copy& operator=(const content_copy&) = delete;

  /// Any thread. What is there already costs one look at the disk.
  void want(const msg::blob& what);
  /// For content without a current name. The server reports at once that it is gone, instead of searching other members.
  void want_if_held(const msg::blob& what);
  /// Stores bytes from the log on the caller's thread. Throws folder_failure.
  void store(const msg::blob& what, std::string_view bytes);
  /// Existing files whose inode changed at or after this Unix time are hashed, and fetched again if they are corrupt.
  void check_changed_since(std::int64_t seconds) { changed_since_ = seconds; }

  struct failed_fetch {
    std::string why;
    bool gone = false; ///< the server has deleted content that has no current name
  };
  /// The failures since the last call. The next fetch connects again. Throws folder_failure if the disk has failed.
  [[nodiscard]] std::map<msg::blob_id, failed_fetch> take_failures();
  /// Bytes handled and bytes wanted.
  [[nodiscard]] std::pair<std::uint64_t, std::uint64_t> progress() const {
    return {done_ + current_, wanted_};
  }
  /// Nothing is waiting.
  [[nodiscard]] bool idle();
  /// What could not be had: it was deleted on the server meanwhile, or the server lacks it too.
  [[nodiscard]] std::size_t missing();

private:
  using clock = std::chrono::steady_clock;
  struct wish {
    msg::blob what;
    unsigned tries = 0;
    bool if_held = false;
  };
  void enqueue(const wish& one);
  void work();
  [[nodiscard]] bool is_intact(const msg::blob& what, const piece_handler& on_piece) const;
  void count(std::size_t bytes);
  void download(const wish& one);
  [[nodiscard]] std::optional<failed_fetch> fetch(const wish& one);

  std::string folder_;
  connector connect_;
  std::unique_ptr<session> server_; ///< of the thread alone
  std::string
      unreachable_; ///< likewise: why the server failed. It is not tried again for each remaining file
  std::atomic<bool> reconnect_ = false;
  std::atomic<std::int64_t> changed_since_ = INT64_MAX;
  std::atomic<std::uint64_t> wanted_ = 0;
  std::atomic<std::uint64_t> done_ = 0;
  std::atomic<std::uint64_t> current_ = 0; ///< bytes of the file in progress
  std::mutex mutex_;
  std::condition_variable changed_;
  std::multimap<clock::time_point, wish> waiting_; ///< by the time of the next try
  std::set<msg::blob_id> known_;                   ///< in `waiting_`, or being fetched
  std::map<msg::blob_id, failed_fetch> missing_;
  std::string disk_error_; ///< final: a failed write or sync is not retried
  bool patient_;
  bool busy_ = false;
  bool ends_ = false;
  std::thread thread_;
};

} // namespace holdfast::cli
