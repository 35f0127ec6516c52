#include "actors/health/journal.hpp"

#include "actors/protocol/health_json.hpp"
#include "actors/runtime/clock.hpp"
#include "util/json_text.hpp"
#include "util/log_line.hpp"
#include "util/wall_clock.hpp"

#include <pthread.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace holdfast::node {

namespace {

constexpr std::size_t entries_in_memory = 256;
constexpr std::size_t most_journal_readers = 64;
constexpr std::size_t longest_journal_text = 1024;
constexpr std::int64_t least_correction_ms = 1000;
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

/// All entries, by number.
std::map<std::uint64_t, journal_entry> read_files(const std::filesystem::path& folder) {
  std::map<std::uint64_t, journal_entry> out;
  for (const auto* name : {previous_journal, current_journal}) {
    std::ifstream file(folder / name);
    for (std::string line; std::getline(file, line);) {
      if (auto entry = parse_entry(line))
        out[entry->number] = std::move(*entry);
    }
  }
  return out;
}

/// How far the wall clock is ahead of the steady one.
std::int64_t wall_offset_ms() {
  return msg::wall_ms() - runtime::clock::now().time_since_epoch() / std::chrono::milliseconds(1);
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
  std::set<std::pair<std::uint64_t, std::int64_t>> recorded; ///< term and time of the entries that have a log index
  std::int64_t ahead_ms = 0;                       ///< of the wall clock, at the last correction
  std::int64_t wall_offset = wall_offset_ms();     ///< at that moment, so that a later step of the clock has no effect
  std::map<std::uint64_t, std::int64_t> bases;     ///< by number in `recent`: its time less that of the steady clock
  bool had_witness = false;
  std::uint64_t corrections = 0;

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
  for (auto& [number, entry] : read_files(state_->folder)) {
    if (entry.what.index != 0)
      state_->recorded.emplace(entry.what.term, entry.at_ms);
    last_before_ = std::move(entry);
  }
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
      const auto corrections = with->corrections;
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
      if (!entries.empty() && corrections == with->corrections)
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
  auto& with = *state_;
  auto at_ms = event.recorded_ms;
  if (at_ms != 0 && !with.recorded.emplace(event.term, at_ms).second)
    return;
  ++with.newest;
  if (at_ms == 0) {
    const auto step_ms = wall_offset_ms() - with.wall_offset;
    at_ms = wall_ms - event.age_ms - with.ahead_ms - (std::abs(step_ms) > least_correction_ms ? step_ms : 0);
    with.bases[with.newest] = with.wall_offset - with.ahead_ms;
  }
  keep_last(with.recent, {with.newest, at_ms, std::move(event)}, entries_in_memory);
  with.bases.erase(with.bases.begin(), with.bases.lower_bound(with.recent.front().number));
  with.changed.notify_all();
}

void journal::correct_by(std::chrono::milliseconds own_clock_ahead, bool has_witness) {
  const std::lock_guard lock(state_->guard);
  auto& with = *state_;
  with.ahead_ms = own_clock_ahead.count();
  with.wall_offset = wall_offset_ms();
  const bool first_contact = has_witness && !std::exchange(with.had_witness, true);
  const auto base = with.wall_offset - with.ahead_ms;
  const auto future_ms = msg::wall_ms() - with.ahead_ms + least_correction_ms;
  for (auto& entry : with.recent) {
    const auto known = with.bases.find(entry.number);
    if (known == with.bases.end() || std::abs(base - known->second) <= least_correction_ms ||
        (!first_contact && entry.at_ms <= future_ms))
      continue;
    entry.at_ms += base - known->second;
    known->second = base;
    with.written = std::min(with.written, entry.number - 1);
    ++with.corrections;
    with.changed.notify_all();
  }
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

void journal::read(std::int64_t since_ms, std::size_t most, std::function<void(std::vector<journal_entry>)> done,
                   std::int64_t until_ms) {
  // Memory adds what a full disk did not take.
  auto reader = [with = state_.get(), since_ms, until_ms, most, done = std::move(done)](bool from_disk) {
    auto all = from_disk ? read_files(with->folder) : std::map<std::uint64_t, journal_entry>{};
    std::unique_lock lock(with->guard);
    for (const auto& entry : with->recent)
      all[entry.number] = entry;
    lock.unlock();
    std::deque<journal_entry> found;
    for (auto& [number, entry] : all) {
      if (entry.at_ms >= since_ms && entry.at_ms <= until_ms)
        keep_last(found, std::move(entry), most);
    }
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
