#include "actors/standby/fork/diverged_folder.hpp"
#include "store/file_path.hpp"
#include "store/file_records.hpp"
#include "util/base64.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <span>

namespace holdfast::standby {

namespace {

constexpr std::string_view diverged_ending = ".jsonl";
constexpr std::string_view unfinished_ending = ".part";

std::string told(const wal::status& done) {
  return done ? std::string() : done.failure().what;
}

/// Whether the file begins with these bytes.
bool begins_with(wal::file_system& fs, const std::string& path, const std::string& head) {
  const auto file = fs.open(path, wal::open_mode::read);
  if (!file)
    return false;
  std::string there(head.size(), '\0');
  const auto got = (*file)->read_at(0, std::as_writable_bytes(std::span{there}));
  return got && *got == head.size() && there == head;
}

/// Makes `part` durable under its final name.
std::string name_kept_content(const std::string& part, const std::filesystem::path& path) {
  auto& disk = wal::posix_file_system();
  const auto file = disk.open(part, wal::open_mode::read);
  auto done = file ? (*file)->sync() : wal::status(file.failure());
  if (done)
    done = disk.rename(part, path.string());
  return told(done ? disk.sync_directory(path.parent_path().string()) : done);
}

std::string keep_one_content(const std::string& folder, const std::string& file_root, const std::string& hex,
                             const msg::transaction& change) {
  namespace fs = std::filesystem;
  const auto path = folder + "/" + hex;
  const auto part = path + std::string(unfinished_ending);
  if (fs::exists(path))
    return {};
  fs::create_directories(folder);
  fs::remove(part);
  for (const auto& one : change.mutations) {
    if (one.prefix != msg::bodies_prefix || one.key != hex || !one.json || one.json->size() < 2)
      continue;
    const auto bytes =
        net::from_base64(std::string_view(*one.json).substr(1, one.json->size() - 2)).value_or("");
    const auto file = wal::posix_file_system().open(part, wal::open_mode::create);
    const auto written =
        file ? (*file)->write_at(0, std::as_bytes(std::span{bytes})) : wal::status(file.failure());
    return written ? name_kept_content(part, path) : told(written);
  }
  // In this order, because a small body moves from young/ to blobs/.
  for (const auto& place : {"young/" + hex, "blobs/" + hex.substr(0, 2) + "/" + hex}) {
    const auto from = file_root + "/.holdfast/" + place;
    std::error_code error;
    fs::create_hard_link(from, part, error);
    if (error == std::errc::no_such_file_or_directory)
      continue;
    if (error)
      fs::copy_file(from, part);
    return name_kept_content(part, path);
  }
  return {};
}

} // namespace

std::string keep_diverged_content(const std::string& base_root, const std::string& file_root,
                                  const msg::transaction& change) {
  try {
    for (const auto& one : change.mutations) {
      if (msg::is_unpacked_name(one.prefix, one.key))
        continue;
      const auto file = one.json && !msg::public_name(one.prefix).empty() ? msg::parse_file_record(*one.json)
                                                                          : std::nullopt;
      auto error = file ? keep_one_content(base_root + "/diverged/content", file_root,
                                           to_string(file->content.id), change)
                        : "";
      if (!error.empty())
        return error;
    }
    return {};
  } catch (const std::filesystem::filesystem_error& error) {
    return error.what();
  }
}

std::uint64_t count_diverged(wal::file_system& fs, const std::string& base_root) {
  const auto names = fs.list(base_root + "/diverged");
  if (!names)
    return 0;
  return static_cast<std::uint64_t>(std::count_if(
      names->begin(), names->end(), [](const auto& name) { return name.ends_with(diverged_ending); }));
}

std::string diverged_writer::find(const std::string& head, const std::string& ending) const {
  const auto names = fs_.list(root_ + "/diverged");
  if (!names)
    return {};
  for (const auto& name : *names) {
    if (name.ends_with(ending) && begins_with(fs_, root_ + "/diverged/" + name, head))
      return name.substr(0, name.size() - diverged_ending.size());
  }
  return {};
}

std::string diverged_writer::begin(const diverged_head& head, std::time_t now) {
  const auto first = to_line(head);
  const auto epoch = fmt::format("-epoch-{}", head.epoch.number);
  name_ = find(first, epoch + std::string(diverged_ending));
  if (!name_.empty())
    return {};
  do // two forks within one second must not share a file
    name_ = fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(now++)) + epoch;
  while (fs_.open(path(), wal::open_mode::read));
  const auto folder = root_ + "/diverged";
  if (auto made = fs_.make_directory(folder); !made)
    return told(made);
  if (const auto names = fs_.list(folder)) {
    for (const auto& name : *names) {
      if (name.ends_with(unfinished_ending))
        (void)fs_.unlink(folder + "/" + name); // what stays costs room alone
    }
  }
  auto made = fs_.open(path() + std::string(unfinished_ending), wal::open_mode::create);
  if (!made)
    return made.failure().what;
  file_ = std::move(*made);
  size_ = changes_ = 0;
  const auto written = file_->write_at(0, std::as_bytes(std::span{first}));
  size_ = first.size();
  return told(written);
}

std::string diverged_writer::add(const std::string& lines) {
  if (auto written = file_->write_at(size_, std::as_bytes(std::span{lines})); !written)
    return told(written);
  size_ += lines.size();
  changes_ += static_cast<std::uint64_t>(std::count(lines.begin(), lines.end(), '\n'));
  return {};
}

std::string diverged_writer::finish(std::uint64_t hidden) {
  const auto unfinished = path() + std::string(unfinished_ending);
  if (changes_ == 0) {
    file_.reset();
    return told(fs_.unlink(unfinished));
  }
  const auto last = last_line(hidden);
  if (auto written = file_->write_at(size_, std::as_bytes(std::span{last})); !written)
    return told(written);
  if (auto synced = file_->sync(); !synced)
    return told(synced);
  if (auto named = fs_.rename(unfinished, path()); !named)
    return told(named);
  file_.reset();
  return told(fs_.sync_directory(root_ + "/diverged"));
}

} // namespace holdfast::standby
