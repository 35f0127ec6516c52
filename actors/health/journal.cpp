#include "actors/health/journal.hpp"

#include "actors/protocol/health_json.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"

#include <pthread.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <utility>

namespace holdfast::node {

namespace {

constexpr std::size_t entries_in_memory = 256;
constexpr std::size_t most_journal_readers = 64;
constexpr std::size_t longest_journal_text = 1024;
constexpr const char* current_journal = "current.jsonl";
constexpr const char* previous_journal = "previous.jsonl";

/// Cuts before a character, never within one.
void shorten(std::string& text) {
  if (text.size() <= longest_journal_text)
    return;
  auto end = longest_journal_text;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0U) == 0x80U)
    --end;
  text.resize(end);
}

std::optional<journal_entry> parse_entry(const std::string& line) {
  rapidjson::Document doc;
  if (!msg::parse_object(line, doc) || msg::number_at(doc, "Entry") == 0)
    return std::nullopt;
  return journal_entry{msg::number_at(doc, "Entry"),
                       static_cast<std::int64_t>(msg::number_at(doc, "AtMs")),
                       {msg::text_at(doc, "Event"), msg::text_at(doc, "Text"), msg::text_at(doc, "Principal"),
                        msg::number_at(doc, "Term"), msg::number_at(doc, "Index")}};
}

void keep_last(std::deque<journal_entry>& kept, journal_entry entry, std::size_t most) {
  kept.push_back(std::move(entry));
  if (kept.size() > most)
    kept.pop_front();
}

std::deque<journal_entry> read_files(const std::filesystem::path& folder, std::int64_t since_ms,
                                     std::size_t most) {
  std::deque<journal_entry> out;
  for (const auto* name : {previous_journal, current_journal}) {
    std::ifstream file(folder / name);
    for (std::string line; std::getline(file, line);) {
      if (auto entry = parse_entry(line); entry && entry->at_ms >= since_ms)
        keep_last(out, std::move(*entry), most);
    }
  }
  return out;
}

/// `torn`: the file may end within a line. False: it could not be written.
bool append_to_file(const std::filesystem::path& folder, const std::vector<journal_entry>& entries,
                    bool torn) {
  std::string text = torn ? "\n" : "";
  for (const auto& entry : entries)
    text += to_json(entry) + '\n';
  std::error_code failed;
  if (std::filesystem::create_directory(folder, failed))
    std::filesystem::permissions(folder, std::filesystem::perms::owner_all, failed);
  const auto size = std::filesystem::file_size(folder / current_journal, failed);
  if (!failed && size + text.size() > journal::file_bytes) {
    std::filesystem::rename(folder / current_journal, folder / previous_journal, failed);
    if (failed)
      return false;
  }
  std::ofstream file(folder / current_journal, std::ios::app);
  return static_cast<bool>(file << text << std::flush);
}

bool ends_within_line(const std::filesystem::path& path) {
  std::ifstream file(path);
  return file.seekg(-1, std::ios::end) && file.get() != '\n';
}

} // namespace

struct journal::state {
  std::filesystem::path folder;
  std::mutex guard;
  std::condition_variable changed;
  std::deque<journal_entry> recent;
  std::uint64_t newest = 0;
  std::uint64_t written = 0; ///< the disk was given all entries up to this one
  std::deque<std::function<void()>> readers;
  bool ending = false;
  bool ended = false;

  /// With the lock held.
  [[nodiscard]] std::vector<journal_entry> after(std::uint64_t number) const {
    return {std::ranges::upper_bound(recent, number, {}, &journal_entry::number), recent.end()};
  }
};

std::string to_json(const journal_entry& entry) {
  return protocol::to_json(entry.as_fields());
}

journal::journal(std::filesystem::path folder) : state_(std::make_shared<state>()) {
  state_->folder = std::move(folder);
  if (const auto last = read_files(state_->folder, 0, 1); !last.empty())
    last_before_ = last.back();
  state_->newest = state_->written = last_before_.number;
  thread_ = std::thread(work, state_);
  ::pthread_setname_np(thread_.native_handle(), "journal");
}

journal::~journal() {
  std::unique_lock lock(state_->guard);
  state_->ending = true;
  state_->changed.notify_all();
  const bool ended =
      state_->changed.wait_for(lock, std::chrono::seconds(1), [this] { return state_->ended; });
  lock.unlock();
  if (ended)
    thread_.join();
  else
    thread_.detach();
}

void journal::work(const std::shared_ptr<state>& with) {
  bool torn = ends_within_line(with->folder / current_journal);
  bool told = false;
  std::unique_lock lock(with->guard);
  for (;;) {
    const auto has_work = [&] {
      return with->ending || with->written < with->newest || !with->readers.empty();
    };
    // After a failure, an empty write finds out when the disk works again.
    const bool retry = told && !with->changed.wait_for(lock, std::chrono::seconds(2), has_work);
    if (!retry)
      with->changed.wait(lock, has_work);
    if (retry || with->written < with->newest) {
      const auto entries = with->after(with->written);
      lock.unlock();
      torn = !append_to_file(with->folder, entries, torn);
      if (std::exchange(told, torn) != torn && torn)
        msg::log_line("journal_not_written")
            .with("folder", with->folder.string())
            .with("advice",
                  "check disk space and permissions; until then recent entries are kept only in memory")
            .raise();
      if (!torn)
        msg::resolve_error("journal_not_written");
      lock.lock();
      if (!entries.empty())
        with->written = entries.back().number;
    } else if (!with->readers.empty()) {
      auto reader = std::move(with->readers.front());
      with->readers.pop_front();
      lock.unlock();
      std::exchange(reader, {})();
      lock.lock();
    } else {
      with->ended = true;
    }
    with->changed.notify_all();
    if (with->ended)
      return;
  }
}

void journal::add(msg::journal_event event, std::int64_t wall_ms) {
  shorten(event.text);
  shorten(event.principal);
  const std::lock_guard lock(state_->guard);
  keep_last(state_->recent, {++state_->newest, wall_ms - ahead_ms_, std::move(event)}, entries_in_memory);
  state_->changed.notify_all();
}

void journal::flush(std::chrono::milliseconds limit) {
  std::unique_lock lock(state_->guard);
  state_->changed.wait_for(lock, limit, [this] { return state_->written == state_->newest; });
}

std::uint64_t journal::newest() const {
  const std::lock_guard lock(state_->guard);
  return state_->newest;
}

std::vector<journal_entry> journal::after(std::uint64_t number) const {
  const std::lock_guard lock(state_->guard);
  return state_->after(number);
}

void journal::read(std::int64_t since_ms, std::size_t most,
                   std::function<void(std::vector<journal_entry>)> done) {
  // Memory adds what a full disk did not take.
  auto reader = [with = state_.get(), since_ms, most, done = std::move(done)](bool from_disk) {
    auto found = from_disk ? read_files(with->folder, since_ms, most) : std::deque<journal_entry>{};
    std::unique_lock lock(with->guard);
    for (auto& entry : with->after(found.empty() ? 0 : found.back().number)) {
      if (entry.at_ms >= since_ms)
        keep_last(found, std::move(entry), most);
    }
    lock.unlock();
    done({std::make_move_iterator(found.begin()), std::make_move_iterator(found.end())});
  };
  std::unique_lock lock(state_->guard);
  if (state_->readers.size() >= most_journal_readers) {
    lock.unlock();
    return reader(false);
  }
  state_->readers.emplace_back([reader = std::move(reader)] { reader(true); });
  state_->changed.notify_all();
}

} // namespace holdfast::node
