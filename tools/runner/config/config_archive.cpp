#include "tools/runner/config/config_archive.hpp"

#include "store/key_records.hpp"
#include "util/base64.hpp"
#include "util/http_status.hpp"
#include "util/json_fields.hpp"

#include <fmt/format.h>

#include <charconv>

namespace holdfast::cli {

namespace {

constexpr std::size_t archive_part_bytes = std::size_t{1} << 20;
constexpr std::uint64_t most_archive_parts = 8;
constexpr std::size_t most_archived_versions = 8;

std::string_view take_line(std::string_view& bytes) {
  const auto end = bytes.find('\n');
  if (end == std::string_view::npos)
    throw failure{"its copy is truncated"};
  return std::exchange(bytes, bytes.substr(end + 1)).substr(0, end);
}

/// The keys are ordinary ones, so they may hold anything.
archive_index parse_archive_index(const std::string& bytes, std::uint64_t revision) {
  auto out = json::decode<archive_index>(bytes).value_or(archive_index());
  out.versions.resize(std::min(out.versions.size(), most_archived_versions));
  std::erase_if(out.versions, [](const archived_version& one) {
    return one.parts > most_archive_parts || one.id.empty() || one.id.size() > 64 ||
           one.id.find_first_not_of("0123456789-") != std::string::npos;
  });
  for (auto& one : out.versions) // they may have been imported from a cluster with higher revisions
    one.read_at = std::min(one.read_at, revision);
  return out;
}

std::string archive_change(const std::string& key, std::string_view bytes, bool sealed) {
  return msg::json_object()
      .text("Key", key)
      .text("Value", net::to_base64(bytes))
      .flag("Sealed", sealed)
      .take();
}

} // namespace

std::string pack_files(const config_set& set) {
  std::string out;
  for (const auto& [path, content] : set.files)
    out.append(fmt::format("{}\n{}\n", path, content.size())).append(content);
  return out;
}

config_set unpack_files(std::string_view bytes) {
  config_set out;
  while (!bytes.empty()) {
    const auto path = take_line(bytes);
    const auto digits = take_line(bytes);
    std::size_t size = 0;
    const auto [rest, error] = std::from_chars(digits.begin(), digits.end(), size);
    if (error != std::errc() || rest != digits.end() || size > bytes.size() ||
        !msg::key_name_defect(path).empty())
      throw failure{"its copy is corrupt"};
    out.files[std::string(path)] = bytes.substr(0, size);
    bytes.remove_prefix(size);
  }
  if (out.files.empty())
    throw failure{"its copy is empty"};
  return out;
}

std::string config_archive::part_key(const std::string& id, std::uint64_t part) const {
  return fmt::format("{}{}/{}", prefix_, id, part);
}

config_set config_archive::download(const archived_version& one) {
  std::string bytes;
  for (std::uint64_t part = 0; part < one.parts; ++part)
    bytes += client_.call(make_request("GET", "kv/" + part_key(one.id, part))).body;
  auto out = unpack_files(bytes);
  if (one.sealed) // which of the files are secret is not recorded
    out.secrets.push_back(std::move(bytes));
  return out;
}

bool config_archive::fetch(const std::set<std::string>& present) {
  const auto response = client_.call(make_request("GET", "kv/" + prefix_ + "good"), {http_status::not_found});
  const auto revision = response.status == http_status::ok ? revision_in(response) : 0;
  if (revision == index_revision_ && (revision == 0 || response.body == fetched_))
    return false;
  const auto index = parse_archive_index(revision == 0 ? "" : response.body, revision);
  std::map<std::string, std::string> directories;
  for (const auto& one : index.versions) {
    if (index.config_prefix != service_.definition.config_prefix)
      break;
    try {
      const auto set = download(one);
      const auto name = config_directories::name_of(set);
      if (!present.contains(name))
        directories_.stage(set);
      directories[one.id] = name;
    } catch (const cluster_unavailable&) {
      throw;
    } catch (const std::exception& error) {
      service_.log(fmt::format("cannot fall back on the configuration of revision {}: {}", one.revision,
                               error.what()));
    }
  }
  fetched_ = response.body;
  index_revision_ = revision;
  index_ = index;
  directory_of_ = std::move(directories);
  return true;
}

config_version config_archive::local_version(const archived_version& one) const {
  const auto found = directory_of_.find(one.id);
  return {found == directory_of_.end() ? one.id : found->second,
          one.id,
          one.revision,
          one.read_at,
          one.sealed,
          one.proven};
}

version_list config_archive::versions() const {
  version_list out;
  for (const auto& one : index_.versions) {
    if (directory_of_.contains(one.id))
      out.push_back(local_version(one));
  }
  return out;
}

bool config_archive::publish(const history_news& news) {
  archive_index next{service_.definition.config_prefix, {}, news.rejected_id};
  if (next.rejected_id.empty() && index_.rejected_id != news.good.id)
    next.rejected_id = index_.rejected_id;
  version_list list;
  for (const auto& one : index_.versions) {
    const auto version = local_version(one);
    const bool superseded =
        one.id == news.good.id && version.directory != news.good.directory; // its copy is unreadable
    if (index_.config_prefix == next.config_prefix && !superseded &&
        (one.proven || !news.rejected.contains(version.directory)))
      list.push_back(version);
  }
  std::vector<std::string> changes;
  std::set<std::string> kept_keys;
  for (const auto& one : with_version(std::move(list), news.good, false)) {
    const auto stored = std::ranges::find(index_.versions, one.id, &archived_version::id);
    const bool is_stored =
        stored != index_.versions.end() && local_version(*stored).directory == one.directory;
    if (is_stored) {
      next.versions.push_back(*stored);
      next.versions.back().proven = one.proven;
    } else {
      const auto bytes = pack_files(directories_.read(one.directory));
      const auto parts = (bytes.size() + archive_part_bytes - 1) / archive_part_bytes;
      next.versions.push_back({one.id, one.revision, one.read_at, one.sealed, one.proven, parts});
      for (std::size_t part = 0; part < parts; ++part)
        changes.push_back(archive_change(
            part_key(one.id, part),
            std::string_view(bytes).substr(part * archive_part_bytes, archive_part_bytes), one.sealed));
    }
    for (std::uint64_t part = 0; part < next.versions.back().parts; ++part)
      kept_keys.insert(part_key(one.id, part));
  }
  if (next == index_ && changes.empty())
    return true;
  for (const auto& one : index_.versions) {
    for (std::uint64_t part = 0; part < one.parts; ++part) {
      if (const auto key = part_key(one.id, part); kept_keys.insert(key).second)
        changes.push_back(msg::json_object().text("Key", key).flag("Delete", true).take());
    }
  }
  changes.push_back(archive_change(prefix_ + "good", json::encode(next), false));
  const std::vector conditions{
      msg::json_object().text("Key", prefix_ + "good").number("Revision", index_revision_).take()};
  auto write = make_request("POST", "kv");
  write.body = msg::json_object()
                   .raw("Conditions", msg::json_list(conditions))
                   .raw("Changes", msg::json_list(changes))
                   .take();
  write.limit = std::chrono::seconds(30);
  return client_.call(write, {http_status::precondition_failed}).status != http_status::precondition_failed;
}

} // namespace holdfast::cli
