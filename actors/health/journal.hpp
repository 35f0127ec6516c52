// What a person would tell about last night: the events that were logged with log_line::journal, kept over restarts.
//
// On disk, in one folder: `current.jsonl` and `previous.jsonl`, of 1 MiB each at most; when the first is full it becomes the second.
// One JSON object a line, the oldest first: {"Entry","AtMs","Event","Text","Term","Index","Principal"}. Entry counts from 1. A line
// with an earlier Entry corrects the time of that entry. Nothing is synced:
// after a power cut the last lines may be missing or torn, and a line that is no such object is skipped.
//
// A thread of its own does all that touches the disk, so a disk that hangs or is full delays nobody. Any thread calls.
// Requirements: LOG-05.
#pragma once

#include "messages/console.hpp"
#include "util/journal_sink.hpp"

#include <chrono>
#include <condition_variable>
#include <deque>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace holdfast::node {

using msg::journal_entry;
[[nodiscard]] std::string to_json(const journal_entry& entry);

class journal {
public:
  static constexpr std::uint64_t file_bytes = std::uint64_t{1} << 20;

  /// Reads the end of what the folder has; blocking. A folder that cannot be read or made counts as empty.
  explicit journal(std::filesystem::path folder);
  /// Waits a second at most for what is not written yet.
  ~journal();

  /// The last entry of the run before; its number is 0 when there is none.
  [[nodiscard]] const journal_entry& last_before() const { return last_before_; }

  void add(msg::journal_event event, std::int64_t wall_ms);
  /// Entries get the cluster's time from now on, so that those of all members have one order. The first call with
  /// `has_witness`, when the time is that of another member too, also corrects the earlier entries of this run. Any call corrects
  /// those that lie in the future.
  void correct_by(std::chrono::milliseconds own_clock_ahead, bool has_witness = false);
  /// Blocks until all entries are in the file, or for `limit`.
  void flush(std::chrono::milliseconds limit);

  [[nodiscard]] std::uint64_t newest() const;
  /// Of the last 256 entries, those with a higher number.
  [[nodiscard]] std::vector<journal_entry> after(std::uint64_t number) const;
  /// The last `most` entries from `since_ms` to `until_ms`. `done` is called once: on the journal's thread, or at once with what
  /// memory has when too many wait for the disk.
  void read(std::int64_t since_ms, std::size_t most, std::function<void(std::vector<journal_entry>)> done,
            std::int64_t until_ms = INT64_MAX);

private:
  struct state;
  static void work(const std::shared_ptr<state>& with);

  std::shared_ptr<state>
      state_; ///< also held by the thread, which is left behind when the disk hangs at the end
  journal_entry last_before_;
  std::thread thread_;
};

} // namespace holdfast::node
