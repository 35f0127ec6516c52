#include "actors/audit/trail.hpp"

#include "actors/audit/line_queue.hpp"

#include <poll.h>
#include <pthread.h>
#include <spdlog/details/null_mutex.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <thread>

namespace holdfast::audit {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t most_lines_at_once = 64; ///< of one entry, which may be a large content pack

/// How many categories, from the first, standard error has room for. The others wait here, because the log's own buffer
/// drops lines whatever their importance.
std::size_t writable_categories() {
  pollfd output{STDERR_FILENO, POLLOUT, 0};
  if (::poll(&output, 1, 0) <= 0)
    return 0;
  struct stat file {};
  struct statvfs disk {};
  if (::fstat(STDERR_FILENO, &file) != 0 || !S_ISREG(file.st_mode) || ::fstatvfs(STDERR_FILENO, &disk) != 0)
    return category_names.size();
  const std::uint64_t left = disk.f_bavail * disk.f_frsize;
  const auto reserve = std::min<std::uint64_t>(disk.f_blocks * disk.f_frsize / 10, std::uint64_t{1} << 30);
  if (left >= reserve)
    return category_names.size();
  return left >= reserve / 4 * 3 ? static_cast<std::size_t>(category::failures) : left >= reserve / 2 ? 1 : 0;
}

/// It is also a sink of the logger, to see the daemon's events and the flush at its exit.
class trail final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
public:
  trail(std::vector<spdlog::sink_ptr> sinks, std::int64_t writes_per_second, std::uint64_t (*lost_lines)())
      : all_writes(writes_per_second != 0), sinks_(std::move(sinks)),
        lost_lines_(lost_lines), queues_{line_queue(category::security, {2, 10'000}),
                                         line_queue(category::grants, {5, 2'000}),
                                         line_queue(category::tokens, {5, 500}),
                                         line_queue(category::failures, {1, 100}),
                                         line_queue(category::writes,
                                                    {writes_per_second, 10 * writes_per_second, 1})} {}

  void add(const entry& what) {
    const auto now = steady_time::clock::now();
    const auto time = wall_time::clock::now();
    std::size_t written = 0;
    for (const auto& one : what.changes) {
      if (one.group == category::writes && !all_writes)
        continue;
      // Like any other log line, these are written before the caller responds, so that SIGKILL cannot lose them.
      const auto at = static_cast<std::size_t>(one.group);
      const bool at_once =
          one.group < category::failures && written++ < most_lines_at_once && at < writable_categories();
      std::unique_lock lock(guard_);
      const bool wakes = queues_.at(at).push(what, one, now, time);
      if (at_once)
        write_next(at, lock);
      if ((wakes || at_once) && !queues_.at(at).idle())
        changed_.notify_all();
    }
  }

  std::uint64_t dropped(category group) {
    const std::lock_guard lock(guard_);
    return queues_.at(static_cast<std::size_t>(group)).dropped();
  }

  [[noreturn]] void run() {
    ::pthread_setname_np(::pthread_self(), "audit");
    for (;;) {
      const auto writable = writable_categories();
      std::unique_lock lock(guard_);
      bool wrote = false;
      for (std::size_t at = 0; at < writable && !wrote; ++at)
        wrote = write_next(at, lock);
      if (wrote)
        continue;
      if (idle()) {
        changed_.notify_all();
        changed_.wait(lock);
      } else {
        changed_.wait_for(lock, 20ms);
      }
    }
  }

  const bool all_writes;

private:
  [[nodiscard]] bool idle() const { return writing_ == 0 && std::ranges::all_of(queues_, &line_queue::idle); }

  /// False if that category has no line, or the log's own buffer is full. Releases `lock` while it writes.
  bool write_next(std::size_t at, std::unique_lock<std::mutex>& lock) {
    auto line = queues_.at(at).pop(steady_time::clock::now(), wall_time::clock::now());
    if (!line)
      return false;
    ++writing_;
    lock.unlock();
    const spdlog::details::log_msg message(line->time, {}, "holdfastd",
                                           line->reports_drops ? spdlog::level::warn : spdlog::level::info,
                                           line->text);
    const auto lost_before = lost_lines_();
    sinks_.front()->log(message);
    const bool taken = lost_lines_() == lost_before;
    // The further sinks keep only the latest lines, which frequent ones would displace.
    if (taken && (at == 0 || line->reports_drops))
      std::for_each(sinks_.begin() + 1, sinks_.end(),
                    [&message](const auto& output) { output->log(message); });
    lock.lock();
    --writing_;
    if (!taken)
      queues_.at(at).put_back(std::move(*line));
    return taken;
  }

  void sink_it_(const spdlog::details::log_msg& line) override {
    add(entry_of_event({line.payload.data(), line.payload.size()}));
  }

  void flush_() override {
    std::unique_lock lock(guard_);
    std::ranges::for_each(queues_, &line_queue::report_now);
    changed_.wait_for(lock, 250ms, [this] { return idle(); });
    for (std::size_t at = 0; at < queues_.size(); ++at) { // the reports may use the disk's reserve
      queues_.at(at).drop_all();
      queues_.at(at).report_now();
      write_next(at, lock);
    }
  }

  const std::vector<spdlog::sink_ptr> sinks_;
  std::uint64_t (*const lost_lines_)();
  std::mutex guard_; ///< of what follows; never held during I/O
  std::condition_variable changed_;
  std::array<line_queue, category_names.size()> queues_;
  std::size_t writing_ = 0; ///< lines that have left their queue
};

/// Its thread owns it, and never ends.
trail* the_trail = nullptr;

} // namespace

void start(std::uint32_t writes_per_second, std::uint64_t (*lost_lines)()) {
  const auto logger = spdlog::default_logger();
  const auto made = std::make_shared<trail>(logger->sinks(), writes_per_second, lost_lines);
  std::thread([made] { made->run(); }).detach();
  the_trail = made.get();
  // The sinks filter instead of the logger, so that the trail sees events at every log level.
  for (const auto& output : logger->sinks())
    output->set_level(logger->level());
  logger->set_level(std::min(logger->level(), spdlog::level::info));
  logger->sinks().insert(logger->sinks().begin(), made); // flushed before standard error
}

bool records_writes() {
  return the_trail != nullptr && the_trail->all_writes;
}

void record(const entry& what) {
  if (the_trail != nullptr && !what.changes.empty())
    the_trail->add(what);
}

std::uint64_t dropped_lines(category group) {
  return the_trail == nullptr ? 0 : the_trail->dropped(group);
}

bool pending_entry::settle(const msg::write_result& written) {
  if (written.status == msg::write_status::applied) {
    what.result = outcome::done;
    what.index = written.index;
  } else if (written.status != msg::write_status::unknown) {
    what.changes.clear();
  }
  return !what.changes.empty();
}

} // namespace holdfast::audit
