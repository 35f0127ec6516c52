#include "tools/holdfast/backup/backup_folder.hpp"

#include "nodefiles/state_file.hpp"
#include "tools/holdfast/backup/moment.hpp"
#include "tools/holdfast/client/document.hpp"
#include "tools/holdfast/client/running_digest.hpp"
#include "util/json_text.hpp"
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

void write_run(msg::object_writer& out, const backup_run& run, std::uint64_t format) {
  out.raw().StartObject();
  out.number("Run", run.number);
  out.number("First", run.first);
  out.number("Last", run.last);
  out.number("LastTime", run.last_time_ms);
  if (format > 1) {
    out.number("Branch", run.branch);
    out.number("Until", run.until_ms);
  }
  out.raw().EndObject();
}

/// Whether `next` can follow in the list.
bool follows(const std::vector<backup_run>& runs, const backup_run& next) {
  return next.number > (runs.empty() ? 0 : runs.back().number) && next.last >= next.first;
}

std::string record_without_digest(const backup_record& record) {
  msg::object_writer out;
  out.raw().StartObject();
  out.number("Format", record.format);
  out.text("ClusterID", record.cluster_id);
  out.number("Epoch", record.epoch.number);
  out.text("Node", record.epoch.node);
  if (record.format > 1) {
    out.text("Source", record.source);
    out.number("Dissolved", record.dissolved);
    out.number("Branch", record.branch);
    out.number("KeyFiles", record.key_files);
    out.flag("Unconfirmed", record.unconfirmed);
  }
  out.key("Runs");
  out.raw().StartArray();
  for (const auto& run : record.runs)
    write_run(out, run, record.format);
  out.raw().EndArray();
  out.raw().EndObject();
  return out.take();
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
  return with_checksum(record_without_digest(record));
}

std::optional<backup_record> parse_backup(std::string_view json) {
  rapidjson::Document doc;
  if (!msg::parse_object(json, doc, msg::own_text_depth))
    return std::nullopt;
  backup_record out{
      msg::text_at(doc, "ClusterID"), {msg::number_at(doc, "Epoch"), msg::text_at(doc, "Node")}, {}};
  out.format = msg::number_at(doc, "Format");
  if (out.format == 0 || out.format > backup_record::newest_format)
    return std::nullopt;
  out.source = msg::text_at(doc, "Source");
  out.dissolved = msg::number_at(doc, "Dissolved");
  out.branch = std::max<std::uint64_t>(msg::number_at(doc, "Branch"), 1);
  out.key_files = msg::number_at(doc, "KeyFiles");
  out.unconfirmed = msg::flag_at(doc, "Unconfirmed");
  const auto runs = doc.FindMember("Runs");
  if (out.cluster_id.empty() || runs == doc.MemberEnd() || !runs->value.IsArray() || runs->value.Empty() ||
      runs->value.Size() > backup_record::most_runs)
    return std::nullopt;
  for (const auto& one : runs->value.GetArray()) {
    if (!one.IsObject())
      return std::nullopt;
    const backup_run run{msg::number_at(one, "Run"),
                         msg::number_at(one, "First"),
                         msg::number_at(one, "Last"),
                         msg::number_at(one, "LastTime"),
                         std::max<std::uint64_t>(msg::number_at(one, "Branch"), 1),
                         msg::number_at(one, "Until")};
    if (!follows(out.runs, run))
      return std::nullopt;
    out.runs.push_back(run);
  }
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
