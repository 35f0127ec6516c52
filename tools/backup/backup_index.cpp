#include "tools/backup/backup_index.hpp"

#include "tools/backup/log_replay.hpp"
#include "util/json_text.hpp"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <map>

namespace holdfast::cli {

namespace {

/// Format 1 unlisted or shortened the runs of an abandoned branch, but left their entries on disk.
void rebuild_runs(const std::string& folder, backup_record& record) {
  std::map<std::uint64_t, backup_run> found;
  for (const auto& run : std::exchange(record.runs, {}))
    found[run.number] = run;
  std::error_code absent;
  for (const auto& entry : std::filesystem::directory_iterator(folder + "/wal", absent)) {
    const auto name = entry.path().filename().string();
    std::uint64_t number = 0;
    if (std::from_chars(name.data(), name.data() + name.size(), number).ptr == name.data() + name.size() &&
        number != 0)
      found[number].number = number;
  }
  for (auto [number, run] : found) {
    const auto log = replay_run(run_path(folder, number), {});
    if (run.last == 0) { // not listed, so corruption hides where it ends
      record.unconfirmed = !log.error.empty();
      run.first = log.first;
    }
    run.last = std::max(run.last, log.index);
    run.last_time_ms = std::max(run.last_time_ms, log.time_ms);
    if (run.last == 0)
      continue;
    const auto* head = head_run(record);
    if (head != nullptr && ((run.last < head->last && run.last_time_ms > head->last_time_ms) ||
                            runs_diverge(folder, *head, run)))
      ++record.branch;
    run.branch = record.branch;
    record.runs.push_back(run);
  }
}

} // namespace

bool runs_diverge(const std::string& folder, const backup_run& one, const backup_run& other) {
  const auto first = replay_run(run_path(folder, one.number), {std::min(one.last, other.last), std::nullopt});
  const auto second = replay_run(run_path(folder, other.number), {first.index, std::nullopt});
  return first.state && second.state && first.index == second.index &&
         first.state->digest() != second.state->digest();
}

backup_index load_backup_index(const std::string& folder) {
  backup_index out;
  try {
    out.record = read_backup(folder);
    if (std::exchange(out.record.format, backup_record::newest_format) == backup_record::newest_format)
      return out;
    out.is_format_1 = true;
  } catch (const failure&) {
    const auto path = folder + "/backup.json";
    const bool exists = std::filesystem::exists(path);
    const auto json = exists ? read_bytes(path) : std::string();
    rapidjson::Document doc;
    if (msg::parse_object(json, doc, msg::own_text_depth) &&
        msg::number_at(doc, "Format") > backup_record::newest_format)
      throw folder_failure{path + " was written by a newer version: use that version of holdfast"};
    out.problem =
        path + (exists ? " is corrupt" : " is missing") + ", so the index was rebuilt from the runs";
  }
  rebuild_runs(folder, out.record);
  return out;
}

backup_index require_backup_index(const std::string& folder) {
  require_local_directory(folder);
  auto out = load_backup_index(folder);
  if (out.record.runs.empty())
    throw failure{folder + " holds no backup: it has neither a valid backup.json nor a readable run in wal/"};
  return out;
}

} // namespace holdfast::cli
