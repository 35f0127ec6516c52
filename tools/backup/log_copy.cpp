#include "tools/backup/log_copy.hpp"

#include "store/backup_jobs.hpp"
#include "store/cluster_records.hpp"
#include "store/entry_kinds.hpp"
#include "tools/backup/backup_index.hpp"
#include "tools/backup/log_replay.hpp"
#include "tools/backup/recovery_keys.hpp"
#include "tools/backup/retention.hpp"
#include "util/json_text.hpp"
#include "util/wall_clock.hpp"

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
  auto index = load_backup_index(options_.folder);
  record_ = std::move(index.record);
  if (!index.problem.empty() && !record_.runs.empty())
    options_.tell("warning: " + index.problem);
  number_ = record_.runs.empty() ? 1 : record_.runs.back().number;
  while (std::filesystem::exists(
      run_path(options_.folder, number_ + 1))) // it was begun, and maybe nothing came yet
    ++number_;
  if (!record_.runs.empty() && record_.runs.back().number == number_ &&
      record_.runs.back().branch != record_.branch)
    ++number_; // interrupted just after its branch was abandoned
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
  options_.tell(fmt::format("{} is corrupt ({}): a new run begins. See {}", run_path(options_.folder, number),
                            log->report.damages.front().what, backup_command("verify", options_.folder)));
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
    options_.tell(found.error + ": a new run begins. See " + backup_command("verify", options_.folder));
    return next_run();
  }
  found.state->scan(msg::cluster_prefix, {}, [this](std::string_view key, const msg::object_ref& object) {
    note_cluster_record(key, object->json);
    return true;
  });
  begun_ms_ = found.first_time_ms;
  run().last = std::max(run().last, found.index); // a truncated log must stay detectable
  run().last_time_ms = std::max(run().last_time_ms, found.time_ms);
}

/// `json` is empty for a deletion.
void log_copy::note_cluster_record(std::string_view key, std::string_view json) {
  if (key == msg::fence_key)
    fence_ = json;
  if (rapidjson::Document doc; key == msg::global_key)
    ha_id_ = msg::parse_object(json, doc) ? msg::text_at(doc, "HaID") : std::string();
  if (!key.starts_with(msg::standby_keys) && !key.starts_with(msg::member_key("")))
    return;
  const std::string node(key.substr(key.find('/') + 1));
  if (json.empty())
    nodes_.erase(node);
  else
    nodes_.insert(node);
}

backup_run& log_copy::run() {
  if (record_.runs.empty() || record_.runs.back().number != number_)
    record_.runs.push_back({number_, log_->base().index.value, log_->base().index.value, 0, record_.branch});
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
  source_is_behind_ = false;
  receiver_.reset();
  if (run_is_long())
    next_run();
  msg::stream::hello out;
  out.purpose = msg::stream_purpose::backup;
  out.seen = record_.epoch;
  const auto fence = msg::parse_fence(fence_);
  out.own = fence ? fence->now.which : record_.epoch;
  if (epochs_restarted())
    out.seen = out.own = {};
  if (hides_epoch_)
    out.seen = {};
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
    save();
  } else if (!std::holds_alternative<stream::beat>(frame)) {
    return true;
  }
  answers.emplace_back(stream::ack{record_.epoch, last(), last(), 0});
  return true;
}

bool log_copy::leave(const msg::stream::bye& bye) {
  if (bye.code == msg::bye_code::fenced && options_.identify_refuser && !std::exchange(hides_epoch_, true))
    return end({});
  if (bye.code == msg::bye_code::fenced)
    return end("this server is outdated: another node was promoted after it. Back up from the active node, "
               "or use a new folder");
  if (bye.code != msg::bye_code::behind || last() == 0)
    return end(bye.text.empty() ? "the server closed the stream" : bye.text);
  const bool current = expected_ && expected_->confirmed && source_.last >= expected_->index;
  source_is_behind_ = source_.last < last() && !current;
  if (source_is_behind_)
    return end(fmt::format("the server's log ends at index {}, but the backup already reaches {}",
                           source_.last, last()));
  if (source_.first <= last() + 1) // otherwise the logs do not overlap, which is only a gap
    abandon_branch("the server's log differs from the backup");
  next_run();
  return end({});
}

/// The log gets another cluster id on each node of a pair and at `ha recover`.
bool log_copy::is_same_service(const msg::stream::welcome& source) const {
  if (record_.cluster_id == source.cluster || (record_.cluster_id.empty() && nodes_.empty()))
    return true;
  if (knows_epoch(source.history, record_.epoch) || knows_epoch(fence_, source.now) ||
      knows_epoch(source.history, {1, record_.source}))
    return true;
  const bool same_name = expected_ && (expected_->ha_id == ha_id_ || epochs_restarted());
  return same_name && nodes_.contains(source.node);
}

bool log_copy::greet(const msg::stream::welcome& source) {
  hides_epoch_ = false;
  if (source.version != msg::stream_version)
    return end("the server uses another version of the log stream: use the holdfast of its version");
  if (!is_same_service(source))
    throw foreign_backup{fmt::format("{} {}, or of this one before it was restored. Keep that folder, and give "
                                     "this server a new one, or add --auto-archive",
                                     options_.folder, msg::other_cluster_phrase)};
  if (epochs_restarted()) {
    record_.dissolved = expected_->dissolved;
    record_.epoch = {};
    fence_ = source.history;
  }
  if (expected_ && expected_->ha_id && expected_->dissolved < record_.dissolved)
    return end("this server is outdated: its cluster was dissolved. Back up from the node that remained");
  if (source.now < record_.epoch)
    return end("this server is outdated: node " + record_.epoch.node + " was active after it");
  source_ = source;
  record_.cluster_id = source.cluster;
  record_.source = source.node;
  record_.epoch = source.now;
  const auto common = common_end(fence_, source.history, last());
  if (common == last())
    return true;
  abandon_branch(fmt::format("a node was promoted without entries {} to {}", common + 1, last()));
  next_run();
  return end({});
}

/// Retention counts from now, so that the operator has the whole period to recover the abandoned writes.
void log_copy::abandon_branch(const std::string& why) {
  options_.tell(fmt::format(
      "warning: {0}. Branch {1} remains restorable with --branch {1}; the backup continues on branch {2}",
      why, record_.branch, record_.branch + 1));
  const auto* head = head_run(record_, record_.branch);
  for (auto& one : record_.runs) {
    if (&one == head)
      one.until_ms = expected_ ? expected_->time_ms : since_epoch_ms({msg::wall_ms()});
  }
  ++record_.branch;
  mark_unconfirmed();
  save();
}

void log_copy::mark_unconfirmed() {
  record_.unconfirmed = record_.unconfirmed || expected_.has_value();
}

void log_copy::reached(const source_position& position) {
  // A run that began empty was never compared with its predecessors by the server.
  if (run().until_ms == 0) {
    auto earlier = record_;
    earlier.runs.pop_back();
    const auto* head = head_run(earlier, run().branch);
    if (head != nullptr &&
        ((position.confirmed && head->last > last()) || runs_diverge(options_.folder, *head, run()))) {
      ++run().branch;
      abandon_branch("the server's log differs from the backup");
    }
  }
  record_.key_files = store_secrets(options_.folder, record_, position.secrets);
  expected_ = position;
  if (position.confirmed) {
    run().until_ms = position.time_ms;
    record_.unconfirmed = false;
    expected_.reset();
  }
  save();
}

bool log_copy::begin_base(const msg::stream::base& base) {
  mark_unconfirmed();
  if (last() > 0 || (!record_.runs.empty() && record_.runs.back().number == number_)) // a gap follows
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
    return end("a snapshot arrived corrupt: " + whole.failure().what);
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
    return end("the server was replaced by another active node");
  if (entries.what.empty())
    return true;
  if (entries.first != last() + 1)
    return end(fmt::format("the server sent entry {} after entry {}", entries.first, last()));
  mark_unconfirmed();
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
  run().last = std::max(run().last, last());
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
    const auto id = change.prefix == msg::bodies_prefix ? msg::parse_blob_id(change.key) : std::nullopt;
    if (const auto body = id && change.json && options_.body ? decode_body(*change.json) : std::nullopt)
      options_.body({*id, body->size()}, *body);
  }
  for (const auto& change : decoded.tx.mutations) {
    if (change.prefix == msg::cluster_prefix)
      note_cluster_record(change.key, change.json.value_or(""));
    if (!change.json)
      continue;
    const auto& naming = msg::naming_prefixes;
    if (std::find(naming.begin(), naming.end(), change.prefix) == naming.end() ||
        !names_needed_content(change.prefix, change.key))
      continue;
    for (const auto& content : msg::blobs_named_by(change.prefix, *change.json))
      options_.wants(content);
  }
}

void log_copy::expire(std::uint64_t now_ms) {
  const auto keep = static_cast<std::uint64_t>(options_.keep.count());
  const auto now =
      std::min(now_ms, since_epoch_ms({msg::wall_ms()})); // one clock that is ahead expires nothing
  if (keep == 0 || keep >= now || record_.runs.empty())
    return;
  for (const auto& line : expire_backup(options_.folder, record_, now - keep))
    options_.tell(line);
}

} // namespace holdfast::cli
