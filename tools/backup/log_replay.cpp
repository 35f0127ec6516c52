#include "tools/backup/log_replay.hpp"

#include "store/base_payload.hpp"
#include "store/cluster_records.hpp"
#include "store/entry_kinds.hpp"
#include "tools/backup/seen_files.hpp"
#include "tools/client/documents/document.hpp"

#include <wal/log.hpp>

#include <fmt/format.h>

#include <algorithm>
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
    std::string corruption;
    for (const auto& found : log->report.damages) {
      if (!found.in_spare && corruption.empty())
        corruption =
            fmt::format("{}/{} is corrupt at byte {}: {}", directory, found.file, found.offset, found.what);
    }
    if (auto error = load_base(*log->instance); !error.empty())
      return damaged(corruption.empty() ? directory + "/" + error : corruption);
    reached_ = to_.time_ms && out_.first_time_ms > *to_.time_ms;
    out_.next_time_ms = out_.first_time_ms;
    if (auto error = take_entries(*log->instance); !error.empty())
      corruption = directory + ": " + error;
    if (!reached_ && !(to_.index && store_.applied_index() >= *to_.index))
      out_.error = std::move(corruption);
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
    store_.snapshot()->scan(msg::cluster_secrets_prefix, {}, [this](std::string_view, const msg::object_ref& secret) {
      note_secret(secret->json);
      return true;
    });
    tell_base();
    return {};
  }

  void note_secret(std::string_view json) {
    out_.has_clear_key = out_.has_clear_key || json.find("PRIVATE KEY-----") != std::string_view::npos;
  }

  void tell_base() {
    if (watch_.state)
      watch_.state(store_.applied_index(), store_.digest());
    if (!watch_.content && !watch_.name)
      return;
    const auto view = store_.snapshot();
    for (const auto prefix : msg::naming_prefixes)
      view->scan(prefix, {}, [&](std::string_view key, const msg::object_ref& object) {
        tell_content(prefix, key, {}, object->json);
        return true;
      });
  }

  void tell_content(std::string_view prefix, std::string_view key, std::string_view before,
                    std::string_view json) const {
    if (!names_needed_content(prefix, key))
      return;
    if (watch_.name)
      watch_.name(store_.state(), prefix, key, before, json);
    if (!watch_.content)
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
        if (reached_) {
          check_order(record);
          continue;
        }
        if (auto error = take(record); !error.empty())
          return error;
        if (reached_)
          continue;
        out_.term = record.term.value;
        if (watch_.state)
          watch_.state(record.index.value, store_.digest());
      }
      next += records->size();
    }
    return {};
  }

  /// Concurrent writes and members' clocks disorder times slightly. A far earlier time says nothing about the target.
  void check_order(const wal::record& record) {
    constexpr std::uint64_t tolerance_ms = 5'000;
    constexpr std::uint64_t plausible_ms = std::uint64_t{30} * 24 * 3'600'000;
    if (record.kind != static_cast<std::uint8_t>(msg::entry_kind::command))
      return;
    const auto time = to_ms(msg::decode_transaction(record.payload).tx.time);
    const auto target = to_.time_ms.value_or(0);
    const auto earliest = std::min(target, to_ms(store_.state().time));
    if (time != 0 && time <= target && time + plausible_ms > earliest &&
        time + tolerance_ms < out_.next_time_ms)
      out_.out_of_order = record.index.value;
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
    out_.next_time_ms = to_ms(transaction.time);
    reached_ = to_.time_ms && out_.next_time_ms > *to_.time_ms;
    if (reached_)
      return;
    const auto result = store_.apply(index, std::move(transaction));
    for (const auto& change : result.changes) {
      if (change.prefix == msg::cluster_secrets_prefix)
        note_secret(change.object->json);
      if (!names_content(change.prefix))
        continue;
      if (change.what == msg::change::action::remove)
        tell_content(change.prefix, change.key, change.object->json, {});
      else
        tell_content(change.prefix, change.key,
                     change.original ? std::string_view(change.original->json) : std::string_view(),
                     change.object->json);
    }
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

} // namespace

replayed_log replay_run(const std::string& wal_directory, const restore_target& to,
                        const replay_watch& watch) {
  return run_replay(to, watch)(wal_directory);
}

} // namespace holdfast::cli
