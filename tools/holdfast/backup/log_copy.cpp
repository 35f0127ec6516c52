#include "tools/holdfast/backup/log_copy.hpp"

#include "messages/cluster_records.hpp"
#include "messages/entry_kinds.hpp"
#include "messages/wall_clock.hpp"
#include "tools/holdfast/backup/log_replay.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>
#include <variant>

namespace holdfast::cli {

namespace {

constexpr auto save_pause = std::chrono::seconds(1);
/// The source keeps two generations of its log: after so many cuts a newcomer's base is younger than that of the run.
constexpr std::uint64_t cuts_until_younger_base = 2;

constexpr unsigned most_refusals = 4;

std::uint64_t since_epoch_ms(msg::log_time time) {
  return time.ms < 0 ? 0 : static_cast<std::uint64_t>(time.ms);
}

wal::byte_view bytes_of(const msg::logged_entry& entry) {
  return entry.payload ? msg::as_bytes(*entry.payload) : wal::byte_view{};
}

/// `frame` must outlive the records.
std::vector<wal::record_view> records_of(const msg::stream::entries& frame) {
  std::vector<wal::record_view> out;
  out.reserve(frame.what.size());
  for (const auto& entry : frame.what)
    out.push_back({.index = {frame.first + out.size()},
                   .term = {entry.term},
                   .kind = entry.kind,
                   .cut = entry.kind == static_cast<std::uint8_t>(msg::entry_kind::compact),
                   .payload = bytes_of(entry)});
  return out;
}

/// Each node of a pair calls the log by an id of its own. The epochs that it holds are those of this pair alone.
bool knows_epoch(const std::string& history, const msg::epoch& which) {
  const auto fence = msg::parse_fence(history);
  return fence && which.number != 0 &&
         (fence->now.which == which || std::ranges::any_of(fence->before, [&](const msg::begun_epoch& one) {
            return one.which == which;
          }));
}

void make_folder(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error)
    throw folder_failure{path + ": " + error.message()};
}

} // namespace

std::uint64_t common_end(const std::string& own_fence, const std::string& fence, std::uint64_t last) {
  const auto theirs = msg::parse_fence(fence);
  if (!theirs)
    return last;
  if (const auto own = msg::parse_fence(own_fence))
    return std::min(last, msg::last_common_index(*own, *theirs).value_or(0));
  // The first active node of a pair goes on with the log that it had alone: its epoch begins at entry 1.
  auto epochs = theirs->before;
  epochs.push_back(theirs->now);
  const auto another =
      std::ranges::find_if(epochs, [](const msg::begun_epoch& one) { return one.index > 1; });
  return another == epochs.end() ? last : std::min(last, another->index - 1);
}

log_copy::log_copy(log_copy_options options) : options_(std::move(options)) {
  make_folder(options_.folder + "/wal");
  if (std::filesystem::exists(options_.folder + "/backup.json")) {
    try {
      record_ = read_backup(options_.folder);
    } catch (const failure& error) {
      throw folder_failure{error.what()};
    }
  }
  number_ = record_.runs.empty() ? 1 : record_.runs.back().number;
  while (std::filesystem::exists(
      run_path(options_.folder, number_ + 1))) // it was begun, and maybe nothing came yet
    ++number_;
  open_run(number_);
  recall();
}

void log_copy::require(const wal::status& done) const {
  if (!done)
    throw folder_failure{done.failure().what};
}

void log_copy::open_run(std::uint64_t number) {
  receiver_.reset();
  log_.reset();
  number_ = number;
  auto log = wal::log::open(wal::posix_file_system(), run_path(options_.folder, number), {}, {});
  if (!log)
    throw folder_failure{log.failure().what};
  log_ = std::move(log->instance);
  if (!log->report.rotten())
    return;
  options_.tell(fmt::format("{} is damaged ({}): a new run begins. See holdfast backup verify",
                            run_path(options_.folder, number), log->report.damages.front().what));
  next_run();
}

void log_copy::next_run() {
  fence_.clear();
  begun_ms_ = 0;
  live_ = false;
  open_run(number_ + 1);
}

/// What the run holds, by its own words: the record may be older, and content may be missing that the log names.
void log_copy::recall() {
  if (last() == 0)
    return;
  replay_watch watch;
  watch.content = options_.wants;
  const auto found = replay_run(run_path(options_.folder, number_), {}, watch);
  if (!found.error.empty()) {
    options_.tell(found.error + ": a new run begins. See holdfast backup verify");
    return next_run();
  }
  const auto fence = found.state->get(msg::cluster_prefix, msg::fence_key);
  fence_ = fence ? fence->json : std::string_view();
  begun_ms_ = found.first_time_ms;
  run().last = found.index;
  run().last_time_ms = found.time_ms;
}

backup_run& log_copy::run() {
  if (record_.runs.empty() || record_.runs.back().number != number_)
    record_.runs.push_back({number_, log_->base().index.value, log_->base().index.value, 0});
  return record_.runs.back();
}

void log_copy::save() {
  if (record_.runs.empty() || record_.cluster_id.empty())
    return;
  try {
    write_backup(options_.folder, record_);
  } catch (const failure& error) {
    throw folder_failure{error.what()};
  }
  saved_ = clock::now();
}

bool log_copy::end(std::string why) {
  trouble_ = std::move(why);
  live_ = false;
  return false;
}

bool log_copy::run_is_long() const {
  const auto cuts = log_->current_generation().value - log_->base().gen.value;
  if (cuts >= backup_run::most_generations)
    return true;
  const auto keep = static_cast<std::uint64_t>(options_.keep.count());
  return keep > 0 && cuts >= cuts_until_younger_base && !record_.runs.empty() &&
         record_.runs.back().last_time_ms > begun_ms_ + keep / 2;
}

msg::stream::hello log_copy::hello() {
  trouble_.clear();
  live_ = false;
  receiver_.reset();
  if (run_is_long())
    next_run();
  msg::stream::hello out;
  out.purpose = msg::stream_purpose::backup;
  out.seen = record_.epoch;
  const auto fence = msg::parse_fence(fence_);
  out.own = fence ? fence->now.which : record_.epoch;
  out.last = last();
  out.term = log_->last_term().value;
  if (out.last == 0)
    return out;
  const auto chain = log_->chain_at(log_->last_index());
  if (!chain)
    throw folder_failure{chain.failure().what};
  out.chain = chain->value;
  return out;
}

bool log_copy::take(const msg::stream_frame& frame, std::vector<msg::stream_frame>& answers) {
  namespace stream = msg::stream;
  if (const auto* source = std::get_if<stream::welcome>(&frame))
    return greet(*source);
  if (const auto* base = std::get_if<stream::base>(&frame))
    return begin_base(*base);
  if (const auto* piece = std::get_if<stream::piece>(&frame))
    return take_piece(*piece);
  if (const auto* bye = std::get_if<stream::bye>(&frame))
    return leave(*bye);
  if (const auto* entries = std::get_if<stream::entries>(&frame)) {
    if (!take_entries(*entries))
      return false;
  } else if (std::holds_alternative<stream::live>(frame)) {
    live_ = true;
    refused_ = 0;
    save();
    drop_old_runs();
  } else if (!std::holds_alternative<stream::beat>(frame)) {
    return true;
  }
  answers.emplace_back(stream::ack{record_.epoch, last(), last(), 0});
  return true;
}

/// A member that lags behind the folder catches up soon. When none of them ever can go on here, their log is another line.
bool log_copy::leave(const msg::stream::bye& bye) {
  if (bye.code == msg::bye_code::behind && last() > 0 && ++refused_ >= most_refusals) {
    options_.tell(fmt::format("no server can go on after index {}: a new run begins", last()));
    refused_ = 0;
    next_run();
    return end({});
  }
  return end(bye.text.empty() ? "the server ended the stream" : bye.text);
}

bool log_copy::greet(const msg::stream::welcome& source) {
  if (source.version != msg::stream_version)
    return end("the server speaks another version of the log's stream: use the holdfast of its version");
  const bool one_pair = knows_epoch(source.history, record_.epoch) || knows_epoch(fence_, source.now);
  if (!record_.cluster_id.empty() && record_.cluster_id != source.cluster && !one_pair)
    throw folder_failure{options_.folder +
                         " holds the backup of another cluster: give this one a folder of its own"};
  if (source.now < record_.epoch)
    return end("this server was overtaken: node " + record_.epoch.node + " was active after it");
  record_.cluster_id = source.cluster;
  const auto common = common_end(fence_, source.history, last());
  if (common < last()) {
    leave_line(common);
    return end({});
  }
  record_.epoch = source.now;
  return true;
}

/// The server's log parts from the one here after `common`: what follows was never acknowledged by two nodes, or was given up.
void log_copy::leave_line(std::uint64_t common) {
  options_.tell(fmt::format(
      "another node became active: of the log that was copied, entries {} to {} do not count any more",
      common + 1, last()));
  std::erase_if(record_.runs, [common](const backup_run& one) { return one.first > common; });
  for (auto& one : record_.runs)
    one.last = std::min(one.last, common);
  save();
  next_run();
}

bool log_copy::begin_base(const msg::stream::base& base) {
  if (last() > 0) // the server does not have the entries that follow here
    next_run();
  auto begun = log_->begin_install({base.generation}, base.file_bytes);
  if (!begun)
    throw folder_failure{begun.failure().what};
  receiver_ = std::move(*begun);
  return true;
}

/// The server sends every base from its beginning; a part of it may be here from the last connection.
bool log_copy::take_piece(const msg::stream::piece& piece) {
  if (!receiver_ || piece.offset > receiver_->offset())
    return end("the server sent a part of a snapshot that was not asked for");
  const auto known = std::min<std::uint64_t>(receiver_->offset() - piece.offset, piece.bytes.size());
  const auto fresh = msg::as_bytes(piece.bytes).subspan(static_cast<std::size_t>(known));
  if (!fresh.empty())
    require(receiver_->write(receiver_->offset(), fresh));
  if (!receiver_->complete())
    return true;
  if (const auto whole = receiver_->finish(); !whole) {
    require(log_->abandon_install(std::move(receiver_)));
    return end("a snapshot arrived damaged: " + whole.failure().what);
  }
  require(log_->commit_install(std::move(receiver_)));
  receiver_.reset();
  while (const auto more = log_->reclaim_step()) {
    if (!*more)
      break;
  }
  recall();
  save();
  return true;
}

bool log_copy::take_entries(const msg::stream::entries& entries) {
  if (entries.now < record_.epoch)
    return end("the server was overtaken by another active node");
  if (entries.what.empty())
    return true;
  if (entries.first != last() + 1)
    return end(fmt::format("the server sent entry {} after entry {}", entries.first, last()));
  const auto records = records_of(entries);
  require(log_->append(records));
  const auto chain = log_->chain_at(log_->last_index());
  if (!chain || chain->value != entries.chain) {
    require(log_->truncate_from({entries.first}));
    options_.tell(
        fmt::format("the server's log differs from the one here at index {}: a new run begins", last()));
    next_run();
    return end({});
  }
  require(log_->sync());
  record_.epoch = entries.now;
  for (const auto& entry : entries.what)
    note(entry);
  run().last = last();
  if (live_ || clock::now() - saved_ >= save_pause) // in real time any entry may be the server's last
    save();
  return run_is_long() ? end({}) : true;
}

void log_copy::note(const msg::logged_entry& entry) {
  if (entry.kind != static_cast<std::uint8_t>(msg::entry_kind::command))
    return;
  const auto decoded = msg::decode_transaction(bytes_of(entry));
  if (decoded.error != msg::codec_error::none)
    return; // of a newer version: the bytes are kept all the same
  run().last_time_ms = std::max(run().last_time_ms, since_epoch_ms(decoded.tx.time));
  for (const auto& change : decoded.tx.mutations) {
    if (!change.json)
      continue;
    if (change.prefix == msg::cluster_prefix && change.key == msg::fence_key)
      fence_ = *change.json;
    const auto& naming = msg::naming_prefixes;
    if (std::find(naming.begin(), naming.end(), change.prefix) == naming.end() ||
        !msg::may_name_blobs(change.prefix, change.key))
      continue;
    for (const auto& content : msg::blobs_named_by(change.prefix, *change.json))
      options_.wants(content);
  }
}

/// Whole runs alone, and never the one that is written.
void log_copy::drop_old_runs() {
  const auto keep = static_cast<std::uint64_t>(options_.keep.count());
  if (keep == 0 || record_.runs.size() < 2)
    return;
  // A server whose clock was ahead for a moment makes no run old.
  const auto newest = std::min(record_.runs.back().last_time_ms,
                               static_cast<std::uint64_t>(std::max<std::int64_t>(msg::wall_ms(), 0)));
  std::vector<backup_run> old;
  while (record_.runs.size() > 1 && record_.runs.front().last_time_ms + keep < newest) {
    old.push_back(record_.runs.front());
    record_.runs.erase(record_.runs.begin());
  }
  if (old.empty())
    return;
  save(); // first: nobody looks for what is gone
  std::error_code ignored;
  for (const auto& one : old)
    std::filesystem::remove_all(run_path(options_.folder, one.number), ignored);
  std::set<msg::blob_id> named;
  replay_watch watch;
  watch.content = [&named](const msg::blob& content) { named.insert(content.id); };
  const auto damaged = [&](const backup_run& one) {
    return !replay_run(run_path(options_.folder, one.number), {}, watch).error.empty();
  };
  if (std::none_of(record_.runs.begin(), record_.runs.end(), damaged))
    drop_content(options_.folder, named);
}

} // namespace holdfast::cli
