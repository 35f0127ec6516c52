#include "actors/replay/log/log_disk.hpp"

#include <raft/codec.hpp>

#include <algorithm>
#include <span>

namespace holdfast::replay {

namespace {

constexpr std::size_t scan_bytes = std::size_t{4} << 20;

wal::byte_view payload_of(const raft::entry& entry) {
  return entry.payload ? std::as_bytes(std::span{*entry.payload}) : wal::byte_view{};
}

bool is_urgent(const raft::entry& entry) {
  return entry.kind == raft::kind_noop || entry.kind == raft::kind_config ||
         entry.kind == static_cast<std::uint8_t>(msg::entry_kind::activate);
}

raft::entry to_entry(const wal::record& record, bool with_payload) {
  raft::entry entry{{record.term.value}, {record.index.value}, record.kind, nullptr};
  if (with_payload)
    entry.payload = std::make_shared<const std::string>(reinterpret_cast<const char*>(record.payload.data()),
                                                        record.payload.size());
  return entry;
}

} // namespace

std::variant<log_disk::opened, disk_refusal> log_disk::open(wal::file_system& fs, const disk_layout& where,
                                                            const first_identity& first,
                                                            const wal::log_options& options,
                                                            const raft::limits& lim) {
  opened out;
  out.disk.reset(new log_disk(fs, where));
  auto& disk = *out.disk;
  if (auto refused = disk.meta_.load(first))
    return *refused;
  if (auto refused = disk.open_log(fs, where, options, out))
    return *refused;
  if (auto refused = disk.begin_identity(lim, where))
    return *refused;
  if (auto refused = disk.found_cluster())
    return *refused;

  auto found = std::make_shared<msg::recovered_log>();
  if (auto refused = disk.load_base(lim, out, *found))
    return *refused;
  raft::config members;
  if (auto refused = disk.read_log(lim, *found, members))
    return *refused;
  if (auto refused = disk.judge_damage(disk.report_, members))
    return *refused;

  found->self = disk.meta_.self();
  found->cluster = disk.meta_.cluster();
  // A rotten copy of the metadata may have forgotten the term, and with it a vote.
  found->state = disk.meta_.state(disk.log_->last_term());
  found->state.recovering =
      found->state.recovering || (disk.meta_.suspect() && !members.sole_voter(found->self));
  if (const auto commit = disk.meta_.commit(); disk.holds(commit))
    found->commit = {commit.index.value};
  out.found = found;
  return out;
}

bool log_disk::holds(const wal::synced_hint& entry) const {
  if (entry.index.value == 0 || entry.index > log_->synced().index)
    return false;
  const auto term = log_->term_at(entry.index);
  return term && *term == entry.term;
}

std::optional<disk_refusal> log_disk::open_log(wal::file_system& fs, const disk_layout& where,
                                               const wal::log_options& options, opened& out) {
  auto log = wal::log::open(fs, where.wal, options, meta_.hint());
  if (!log)
    return io_failed(log.failure());
  log_ = std::move(log->instance);
  report_ = std::move(log->report);
  if (report_.first_start && meta_.hint().index.value > 0)
    return lost(where.wal + " is empty, but this node held the log up to index " +
                    std::to_string(meta_.hint().index.value),
                std::string("put the directory back; ") + restore_or_enroll);
  const auto baseless = std::find_if(report_.damages.begin(), report_.damages.end(),
                                     [](const wal::damage& found) { return found.file == "base.*"; });
  if (baseless != report_.damages.end())
    return lost(where.wal + ": " + baseless->what);
  if (report_.torn_bytes > 0)
    out.notes.push_back("truncated " + std::to_string(report_.torn_bytes) +
                        " bytes of an unfinished write from the log");
  if (report_.install_finished)
    out.notes.emplace_back("installed a received snapshot");
  for (const auto& found : report_.damages)
    out.notes.push_back(found.file + ": " + found.what);
  return std::nullopt;
}

// Fresh metadata beside a log that holds entries means that raft/ was lost. A node that was always the only
// voter may go on. A member of a cluster may not: it may have given a vote that it forgot, or the log may be
// another node's.
std::optional<disk_refusal> log_disk::begin_identity(const raft::limits& lim, const disk_layout& where) {
  if (!meta_.fresh())
    return std::nullopt;
  if (log_->last_index().value > 0 || report_.rotten()) {
    msg::recovered_log found;
    raft::config members;
    if (auto refused = read_log(lim, found, members))
      return damaged(refused->what, refused->advice);
    if (!members.sole_voter(meta_.self()))
      return damaged(where.raft + " is gone, with the votes and the identity of this node, but " + where.wal +
                         " holds the log of a cluster, or of another node, up to index " +
                         std::to_string(log_->last_index().value),
                     std::string("nothing was changed; put the directory back; ") + restore_or_enroll);
  }
  if (auto saved = meta_.save_fresh(); !saved)
    return io_failed(saved.failure());
  return std::nullopt;
}

// Entry 1 of a founder's log is the configuration with this node as the only voter. Its bytes follow from the
// ids alone, so after a crash before the sync the next start writes the same entry.
std::optional<disk_refusal> log_disk::found_cluster() {
  if (!meta_.founder() || log_->last_index().value > 0 || report_.rotten())
    return std::nullopt;
  const auto config = raft::encode_config(raft::make_config({meta_.self()}));
  const wal::record_view first{.index = {1},
                               .term = {1},
                               .kind = raft::kind_config,
                               .cut = false,
                               .payload = std::as_bytes(std::span{config})};
  if (auto done = log_->append(std::span{&first, 1}); !done)
    return io_failed(done.failure());
  if (auto done = log_->sync(); !done)
    return io_failed(done.failure());
  if (auto done = meta_.note_founded(log_->synced()); !done)
    return io_failed(done.failure());
  return std::nullopt;
}

std::optional<disk_refusal> log_disk::load_base(const raft::limits& lim, opened& out,
                                                msg::recovered_log& found) {
  const auto& base = log_->base();
  auto reader = log_->open_base(base.gen);
  if (!reader)
    return io_failed(reader.failure());
  auto content = read_base(*reader, lim);
  if (const auto* error = std::get_if<std::string>(&content))
    return lost("base." + std::to_string(base.gen.value) + ": " + *error);
  out.state = std::get<base_content>(std::move(content)).state;
  found.applied = {base.index.value};
  return std::nullopt;
}

// Reads from the oldest base whose log is here too. A new member is fed from there, so that its files become
// equal to ours (WAL-03). Rot in that older part loses nothing that the newest base does not hold: then
// reading begins there.
std::optional<disk_refusal> log_disk::read_log(const raft::limits& lim, msg::recovered_log& found,
                                               raft::config& members) {
  const auto newest = log_->base().gen;
  auto scanned = scan_from(log_->oldest_generation(), lim, found, members);
  if (!scanned && scanned.failure().kind == wal::error_kind::corrupt && log_->oldest_generation() != newest)
    scanned = scan_from(newest, lim, found, members);
  if (scanned)
    return std::nullopt;
  if (scanned.failure().kind == wal::error_kind::corrupt)
    return lost(scanned.failure().what);
  return io_failed(scanned.failure());
}

wal::status log_disk::scan_from(wal::generation gen, const raft::limits& lim, msg::recovered_log& found,
                                raft::config& members) {
  auto reader = log_->open_base(gen);
  if (!reader)
    return reader.failure();
  const auto base = reader->info();
  auto config = read_base_config(*reader, lim);
  if (const auto* error = std::get_if<std::string>(&config))
    return wal::error{wal::error_kind::corrupt, 0, "base." + std::to_string(gen.value) + ": " + *error};
  members = std::get<raft::config>(std::move(config));
  found.snapshot = {{gen.value}, {base.index.value}, {base.term.value}, {base.file_bytes}, members};
  found.log_base = {base.index.value};
  found.log_base_term = {base.term.value};
  found.log.clear();
  for (auto next = wal::log_index{base.index.value + 1}; next <= log_->last_index();) {
    auto records = log_->read(next, scan_bytes);
    if (!records)
      return records.failure();
    for (const auto& record : *records) {
      const bool is_config = record.kind == raft::kind_config;
      found.log.push_back(to_entry(record, is_config));
      if (!is_config)
        continue;
      auto decoded = raft::decode_config(*found.log.back().payload, lim);
      if (const auto* known = std::get_if<raft::config>(&decoded))
        members = *known;
    }
    next.value += records->size();
  }
  return {};
}

// Judges rot of entries that this node may have acknowledged. Other members can give them back; a node that
// stands alone cannot get them from anywhere. When the log holds no readable configuration, it names no other
// members; the caller may still know them (log_writer_config::set_aside).
std::optional<disk_refusal> log_disk::judge_damage(const wal::recovery_report& report,
                                                   const raft::config& members) {
  if (!report.rotten())
    return std::nullopt;
  if (members.sole_voter(meta_.self()) || members.members.empty()) {
    const auto& first = report.damages.front();
    return lost(first.file + " is corrupt at byte " + std::to_string(first.offset) + " (" + first.what +
                    "): acknowledged entries from index " + std::to_string(first.first_lost.value) +
                    " on cannot be read, and there is no other member to get them from",
                std::string("nothing was changed; ") + restore_or_enroll);
  }
  if (auto saved = meta_.begin_recovering(); !saved)
    return io_failed(saved.failure());
  if (auto done = log_->discard_damage(); !done)
    return io_failed(done.failure());
  return std::nullopt;
}

wal::status log_disk::perform(const raft::persist_request& request) {
  // A request that met a full disk comes again: then its state and truncation are done already.
  if (resumed_sequence_ != request.sequence) {
    std::optional<wal::synced_hint> lowered;
    if (request.truncate_from && meta_.hint().index.value >= request.truncate_from->value) {
      // The hint is lowered before the log is cut. After a power cut in between, a hint above the end of the
      // log would be taken for rot.
      const wal::log_index kept{request.truncate_from->value - 1};
      const auto term = log_->term_at(kept);
      lowered = term ? wal::synced_hint{kept, *term} : wal::synced_hint{};
    }
    if (auto saved = meta_.note(request.state, lowered); !saved)
      return saved;
    if (request.truncate_from && request.truncate_from->value <= log_->last_index().value) {
      if (auto cut = log_->truncate_from({request.truncate_from->value}); !cut)
        return cut;
    }
    resumed_sequence_ = request.sequence;
  }
  return append(request.entries);
}

wal::status log_disk::append(const std::vector<raft::entry>& entries) {
  if (entries.empty())
    return {};
  std::vector<wal::record_view> records;
  records.reserve(entries.size());
  for (const auto& entry : entries) {
    const bool cut = entry.kind == static_cast<std::uint8_t>(msg::entry_kind::compact);
    records.push_back({.index = {entry.index.value},
                       .term = {entry.term.value},
                       .kind = entry.kind,
                       .cut = cut,
                       .payload = payload_of(entry)});
  }
  return log_->append(records, std::all_of(entries.begin(), entries.end(), is_urgent));
}

bool log_disk::lacks(const raft::snapshot_meta& snapshot) const {
  const auto term = log_->term_at({snapshot.index.value});
  return snapshot.index.value > log_->base().index.value && (!term || term->value != snapshot.term.value);
}

wal::status log_disk::discard() {
  if (auto saved = meta_.forget_acknowledged(); !saved)
    return saved;
  return log_->delete_files();
}

wal::status log_disk::sync() {
  return log_->sync();
}

wal::status log_disk::save_hint() {
  // A committed entry that is not on disk yet is left out: another, uncommitted one may still stand at its
  // place.
  return meta_.note_synced(log_->synced(), holds(commit_) ? std::optional(commit_) : std::nullopt);
}

bool log_disk::is_commit_saved() const {
  return commit_.index <= std::max(meta_.commit().index, log_->base().index);
}

wal::result<std::vector<raft::entry>> log_disk::read(const raft::log_read& wanted) {
  std::vector<raft::entry> entries;
  if (wanted.first.value < log_->first_index().value)
    return entries;
  auto records = log_->read({wanted.first.value}, wanted.max_bytes.value);
  if (!records)
    return records.failure();
  for (const auto& record : *records) {
    if (record.index.value > wanted.last.value)
      break;
    entries.push_back(to_entry(record, true));
  }
  return entries;
}

std::optional<raft::ev::snapshot_available> log_disk::snapshot_to_send() const {
  const auto reader = log_->open_base(log_->oldest_generation());
  if (!reader || reader->info().index.value == 0)
    return std::nullopt;
  const auto& base = reader->info();
  return raft::ev::snapshot_available{
      {base.gen.value}, {base.index.value}, {base.file_bytes}, {log_->first_index().value}};
}

std::optional<wal::cut_point> log_disk::open_cut(raft::index_t index) const {
  for (const auto& cut : log_->pending_cuts()) {
    if (cut.index.value == index.value)
      return cut;
  }
  return std::nullopt;
}

msg::log_digest log_disk::digest(std::uint64_t index) {
  msg::log_digest digest;
  const auto& base = log_->base();
  digest.generation = base.gen.value;
  digest.base_index = base.index.value;
  digest.base_term = base.term.value;
  digest.base_bytes = base.file_bytes;
  digest.first_index = log_->first_index().value;
  digest.last_index = log_->last_index().value;
  digest.last_term = log_->last_term().value;
  digest.log_bytes = log_->record_bytes();
  digest.synced_index = log_->synced().index.value;
  digest.asked_index = index == 0 ? digest.synced_index : index;
  auto chain = log_->chain_at({digest.asked_index});
  if (chain)
    digest.chain = chain->value;
  else
    digest.error = chain.failure().what;
  digest.cluster = raft::to_string(meta_.cluster());
  return digest;
}

} // namespace holdfast::replay
