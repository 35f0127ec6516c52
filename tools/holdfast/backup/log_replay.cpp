#include "tools/holdfast/backup/log_replay.hpp"

#include "actors/replay/log/base_payload.hpp"
#include "messages/entry_kinds.hpp"
#include "tools/holdfast/backup/moment.hpp"
#include "tools/holdfast/backup/seen_files.hpp"
#include "tools/holdfast/client/document.hpp"

#include <wal/log.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

namespace holdfast::cli {

namespace {

constexpr std::size_t replay_step_bytes = std::size_t{4} << 20;

std::uint64_t to_ms(msg::log_time time) {
  return time.ms < 0 ? 0 : static_cast<std::uint64_t>(time.ms);
}

class run_replay {
public:
  run_replay(const restore_target& to, const replay_watch& watch) : to_(to), watch_(watch) {}

  replayed_log operator()(const std::string& directory) {
    const auto files = make_seen_files(); // outlives the log
    auto log = wal::log::open(*files, directory, {}, {});
    if (!log)
      return damaged(log.failure().what);
    if (!log->report.damages.empty()) {
      const auto& found = log->report.damages.front();
      return damaged(
          fmt::format("{}/{} is damaged at byte {}: {}", directory, found.file, found.offset, found.what));
    }
    if (auto error = load_base(*log->instance); !error.empty())
      return damaged(directory + "/" + error);
    if (auto error = take_entries(*log->instance); !error.empty())
      return damaged(directory + ": " + error);
    out_.state = store_.snapshot();
    out_.index = store_.applied_index();
    out_.time_ms = to_ms(store_.state().time);
    out_.at_time = reached_;
    return std::move(out_);
  }

private:
  static replayed_log damaged(std::string what) {
    replayed_log out;
    out.error = std::move(what);
    return out;
  }

  std::string load_base(const wal::log& log) {
    const auto gen = log.base().gen;
    const auto name = "base." + std::to_string(gen.value);
    auto reader = log.open_base(gen);
    if (!reader)
      return name + ": " + reader.failure().what;
    auto content = replay::read_base(*reader, raft::limits{});
    if (const auto* error = std::get_if<std::string>(&content))
      return name + ": " + *error;
    if (auto& state = std::get<replay::base_content>(content).state)
      store_.load(std::move(state->state));
    out_.first = log.base().index.value;
    out_.first_time_ms = to_ms(store_.state().time);
    out_.term = log.base().term.value;
    tell_base();
    return {};
  }

  void tell_base() {
    if (watch_.state)
      watch_.state(store_.applied_index(), store_.digest());
    if (!watch_.content)
      return;
    const auto view = store_.snapshot();
    for (const auto prefix : msg::naming_prefixes)
      view->scan(prefix, {}, [&](std::string_view key, const msg::object_ref& object) {
        tell_content(prefix, key, object->json);
        return true;
      });
  }

  void tell_content(std::string_view prefix, std::string_view key, std::string_view json) const {
    if (!msg::may_name_blobs(prefix, key))
      return;
    for (const auto& one : msg::blobs_named_by(prefix, json))
      watch_.content(one);
  }

  std::string take_entries(wal::log& log) {
    for (auto next = log.base().index.value + 1; next <= log.last_index().value;) {
      auto records = log.read({next}, replay_step_bytes);
      if (!records)
        return records.failure().what;
      if (records->empty())
        return fmt::format("entry {} cannot be read", next);
      for (const auto& record : *records) {
        if (to_.index && record.index.value > *to_.index)
          return {};
        auto error = take(record);
        if (!error.empty() || reached_)
          return error;
        out_.term = record.term.value;
        if (watch_.state)
          watch_.state(record.index.value, store_.digest());
      }
      next += records->size();
    }
    return {};
  }

  std::string take(const wal::record& record) {
    const auto index = record.index.value;
    if (record.kind < raft::first_application_kind) {
      store_.skip(index);
      return {};
    }
    auto decoded = msg::decode_entry(record.kind, record.payload);
    if (decoded.error != msg::codec_error::none)
      return fmt::format("entry {} of kind {} cannot be replayed: {}{}", index, record.kind,
                         to_string(decoded.error),
                         decoded.unknown_kind ? ". It is of a newer version: install that one here" : "");
    if (auto* transaction = std::get_if<msg::transaction>(&decoded.command)) {
      take_transaction(index, std::move(*transaction));
      return {};
    }
    if (const auto* mark = std::get_if<msg::state_hash_mark>(&decoded.command)) {
      const auto verdict = store_.apply(index, *mark);
      if (watch_.hash && verdict != replay::hash_verdict::unknown)
        watch_.hash(mark->index, verdict == replay::hash_verdict::equal);
    } else if (const auto* cut = std::get_if<msg::compact_mark>(&decoded.command)) {
      store_.apply(index, *cut);
    } else if (const auto* gate = std::get_if<msg::version_gate>(&decoded.command)) {
      if (!store_.apply(index, *gate))
        return fmt::format("from entry {} on the log is of a newer version: install that one here", index);
    } else {
      store_.apply(index, std::get<msg::activation>(decoded.command));
    }
    return {};
  }

  void take_transaction(std::uint64_t index, msg::transaction transaction) {
    reached_ = to_.time_ms && to_ms(transaction.time) > *to_.time_ms;
    if (reached_)
      return;
    const auto result = store_.apply(index, std::move(transaction));
    if (!watch_.content)
      return;
    for (const auto& change : result.changes)
      if (change.what != msg::change::action::remove && names_content(change.prefix))
        tell_content(change.prefix, change.key, change.object->json);
  }

  static bool names_content(std::string_view prefix) {
    return std::find(msg::naming_prefixes.begin(), msg::naming_prefixes.end(), prefix) !=
           msg::naming_prefixes.end();
  }

  const restore_target& to_;
  const replay_watch& watch_;
  replay::object_store store_;
  replayed_log out_;
  bool reached_ = false;
};

/// Whether the run goes back as far as the target. Only the content of its base tells its time.
bool begins_in_time(const replayed_log& log, const restore_target& to) {
  if (to.index)
    return log.first <= *to.index;
  return !to.time_ms || log.first_time_ms <= *to.time_ms;
}

std::string moment_of(const backup_run& run) {
  return fmt::format("index {} ({})", run.last, moment_text(run.last_time_ms));
}

/// The target lies behind the end of the run before, and there is a run after it that begins later.
[[noreturn]] void refuse_gap(const backup_run& before, std::uint64_t next) {
  throw failure{fmt::format(
      "the folder does not have that moment: the server had dropped those entries before they were "
      "fetched. The nearest ones are {} before it and index {} after it",
      moment_of(before), next)};
}

} // namespace

replayed_log replay_run(const std::string& wal_directory, const restore_target& to,
                        const replay_watch& watch) {
  return run_replay(to, watch)(wal_directory);
}

replayed_log replay_to(const std::string& folder, const backup_record& record, const restore_target& to) {
  const auto& newest = record.runs.back();
  if (to.index && *to.index > newest.last)
    throw failure{
        fmt::format("the folder does not have index {}: it ends at {}", *to.index, moment_of(newest))};
  for (auto run = record.runs.rbegin(); run != record.runs.rend(); ++run) {
    if (to.index && run->first > *to.index)
      continue;
    auto here = to; // what follows `last` may be of another line of the log
    here.index = std::min(to.index.value_or(run->last), run->last);
    const auto path = run_path(folder, run->number);
    replay_watch watch;
    watch.hash = [&path](std::uint64_t index, bool equal) {
      if (!equal)
        throw failure{
            fmt::format("{}: the state at index {} is not the one that the server had", path, index)};
    };
    auto log = replay_run(path, here, watch);
    if (!log.error.empty())
      throw failure{log.error};
    if (!log.at_time && log.index < *here.index)
      throw failure{
          fmt::format("{} ends at index {}, and must reach {}: the folder is not whole. Restore to an "
                      "earlier moment, or from another copy",
                      path, log.index, *here.index)};
    if (!begins_in_time(log, to))
      continue;
    const bool ends_early = to.index ? run->last < *to.index : to.time_ms && run->last_time_ms < *to.time_ms;
    if (run != record.runs.rbegin() && ends_early && std::prev(run)->first > run->last + 1)
      refuse_gap(*run, std::prev(run)->first);
    return log;
  }
  throw failure{
      fmt::format("the folder does not go back that far: it begins at index {}", record.runs.front().first)};
}

} // namespace holdfast::cli
