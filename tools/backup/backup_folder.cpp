#include "tools/backup/backup_folder.hpp"

#include "nodefiles/state_file.hpp"
#include "tools/backup/moment.hpp"
#include "tools/client/documents/document.hpp"
#include "tools/client/documents/running_digest.hpp"
#include "util/json_fields.hpp"
#include "util/paths.hpp"
#include "util/shell_word.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <system_error>

namespace holdfast::cli {

namespace {

constexpr std::string_view record_name = "backup.json";
constexpr std::size_t longest_record = std::size_t{1} << 20;

/// Without the checksum.
auto backup_json(auto& r) {
  return json::object([&r](auto& map) {
    const auto run_fields = [&r](auto& inner, auto& run) {
      inner("Run", run.number, "First", run.first, "Last", run.last, "LastTime", run.last_time_ms);
      if (r.format > 1)
        inner("Branch", run.branch, "Until", run.until_ms);
    };
    map("Format", r.format, "ClusterID", r.cluster_id, "Epoch", r.epoch.number, "Node", r.epoch.node);
    if (r.format > 1)
      map("Source", r.source, "Dissolved", r.dissolved, "Branch", r.branch, "KeyFiles", r.key_files,
          "Unconfirmed", r.unconfirmed);
    map("Runs", json::objects(r.runs, run_fields));
  });
}

bool has_valid_runs(const backup_record& record) {
  std::uint64_t previous = 0;
  for (const auto& run : record.runs)
    if (run.number <= std::exchange(previous, run.number) || run.last < run.first || run.branch == 0)
      return false;
  return !record.runs.empty() && record.runs.size() <= backup_record::most_runs;
}

} // namespace

void require_local_directory(const std::string& path) {
  if (const auto error = util::remote_path_error(path); !error.empty())
    throw failure{error + ". Backups are copied to and from other sites with a tool such as rclone: see "
                          "operate/backup.md in the manual"};
}

std::string backup_command(std::string_view verb, const std::string& folder) {
  return "holdfast backup " + std::string(verb) + ' ' + util::shell_operand(folder);
}

std::string with_checksum(std::string object) {
  running_digest digest;
  digest.add(object);
  object.pop_back();
  return object + R"(,"Sha256":")" + digest.hex() + R"("})";
}

bool has_checksum(std::string_view object) {
  const auto at = object.rfind(R"(,"Sha256":")");
  return at != std::string_view::npos && with_checksum(std::string(object.substr(0, at)) + "}") == object;
}

std::string to_json(const backup_record& record) {
  return with_checksum(json::encode(backup_json(record)));
}

std::optional<backup_record> parse_backup(std::string_view json) {
  backup_record out;
  if (!json::decode_into(json, backup_json(out)) || out.format == 0 ||
      out.format > backup_record::newest_format || out.cluster_id.empty() || out.branch == 0 ||
      !has_valid_runs(out))
    return std::nullopt;
  return to_json(out) == json ? std::optional(std::move(out)) : std::nullopt;
}

const backup_run* head_run(const backup_record& record, std::uint64_t branch) {
  const backup_run* out = nullptr;
  for (const auto& run : record.runs) {
    const bool further =
        out == nullptr || std::pair(run.branch, run.last) >= std::pair(out->branch, out->last);
    if (further && (branch == 0 || run.branch == branch))
      out = &run;
  }
  return out;
}

std::vector<backup_gap> gaps_of(const backup_record& record) {
  auto runs = record.runs;
  std::ranges::sort(runs, {}, [](const backup_run& run) { return std::pair(run.branch, run.first); });
  std::vector<backup_gap> out;
  for (std::size_t i = 1; i < runs.size(); ++i) {
    const auto& before = runs[i - 1];
    if (runs[i].branch != before.branch)
      continue;
    if (runs[i].first > before.last + 1)
      out.push_back({before.last + 1, runs[i].first - 1});
    runs[i].last = std::max(runs[i].last, before.last);
  }
  return out;
}

std::string run_path(const std::string& folder, std::uint64_t number) {
  return fmt::format("{}/wal/{:06}", folder, number);
}

std::string content_path(const std::string& folder, const msg::blob_id& id) {
  const auto name = msg::to_string(id);
  return folder + "/content/" + name.substr(0, 2) + "/" + name;
}

backup_record read_backup(const std::string& folder) {
  const auto path = folder + "/" + std::string(record_name);
  cluster::io_error error;
  const auto text = cluster::read_state_file(cluster::real_files(), path, longest_record, error);
  if (!text)
    throw failure{error.empty() ? folder + " holds no backup: there is no " + std::string(record_name)
                                : error};
  auto record = parse_backup(*text);
  if (!record)
    throw failure{path + " is corrupt, or was written by a newer version"};
  return std::move(*record);
}

void write_backup(const std::string& folder, const backup_record& record) {
  const auto error =
      cluster::write_atomically(cluster::real_files(), folder, std::string(record_name), to_json(record));
  if (!error.empty())
    throw failure{error};
}

void drop_content(const std::string& folder, const std::set<msg::blob_id>& named) {
  std::error_code ignored; // what stays is dropped the next time
  std::vector<std::filesystem::path> idle;
  for (const auto& one : std::filesystem::recursive_directory_iterator(folder + "/content", ignored)) {
    const auto id = msg::parse_blob_id(one.path().stem().string());
    if (id && one.is_regular_file(ignored) && !named.contains(*id))
      idle.push_back(one.path());
  }
  for (const auto& path : idle)
    std::filesystem::remove(path, ignored);
}

restore_target read_target(const std::string& word) {
  if (word == "latest")
    return {};
  std::uint64_t index = 0;
  const auto* end = word.data() + word.size();
  if (const auto read = std::from_chars(word.data(), end, index); read.ec == std::errc{} && read.ptr == end)
    return {index, std::nullopt};
  if (const auto time = read_moment(word);
      time && word.find(':') != std::string::npos) // a date alone is a whole day
    return {std::nullopt, *time};
  throw failure{"'" + word +
                "' is not a restore target: use latest, a log index, or a time such as 2027-01-31T12:00:00Z. "
                "A local time needs its offset if daylight saving repeats or skips it"};
}

} // namespace holdfast::cli
