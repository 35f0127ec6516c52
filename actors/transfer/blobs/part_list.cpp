// All bodies that are being received, and what is kept of them over a restart.
#include "actors/transfer/blobs/part_files.hpp"
#include "util/json_fields.hpp"

#include <algorithm>

namespace holdfast::transfer {

namespace {

constexpr std::size_t longest_part_id = 64;
constexpr std::size_t longest_facts = std::size_t{16} << 10;
constexpr std::string_view facts_ending = ".json";
constexpr std::string_view part_ending = ".part";

wal::result<std::string> read_text(file_disk& disk, const std::string& path) {
  const auto file = disk.open(path, wal::open_mode::read);
  if (!file)
    return file.failure();
  std::string out(longest_facts, '\0');
  const auto got = (*file)->read_at(0, std::as_writable_bytes(std::span(out.data(), out.size())));
  if (!got)
    return got.failure();
  out.resize(*got);
  return out;
}

/// `touched_ms` and `sha256` stand for `facts.touched_ms` and `facts.wish.expected`.
auto part_json(auto& facts, std::uint64_t& touched_ms, std::optional<std::string>& sha256) {
  return json::object([&](auto& map) {
    auto& wish = facts.wish;
    map("Id", facts.id, "Principal", wish.principal, "Superuser", wish.superuser, "Prefix", wish.prefix);
    map("Key", wish.key, "Resumable", wish.resumable, "Synced", wish.offset, "Touched", touched_ms);
    map("Length", wish.length, "Sha256", sha256);
  });
}

} // namespace

bool is_part_id(std::string_view id) {
  return !id.empty() && id.size() <= longest_part_id && std::all_of(id.begin(), id.end(), [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '_';
  });
}

std::string to_json(const part_facts& facts) {
  auto touched_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(facts.touched_ms, 0));
  auto sha256 = facts.wish.expected ? std::optional(to_string(*facts.wish.expected)) : std::nullopt;
  return json::encode(part_json(facts, touched_ms, sha256));
}

std::optional<part_facts> parse_part_facts(std::string_view json) {
  part_facts out;
  std::uint64_t touched_ms = 0;
  std::optional<std::string> sha256;
  if (!json::decode_into(json, part_json(out, touched_ms, sha256)))
    return std::nullopt;
  out.touched_ms = static_cast<std::int64_t>(touched_ms);
  auto& wish = out.wish;
  wish.id = out.id;
  wish.expected = sha256 ? msg::parse_blob_id(*sha256) : std::nullopt;
  if (!is_part_id(out.id) || out.touched_ms < 0 || (wish.length && *wish.length < wish.offset) ||
      (sha256 && !wish.expected))
    return std::nullopt;
  return out;
}

wal::status part_files::load() {
  auto& disk = blobs_->disk();
  const auto there = disk.entries(area_path("in"));
  if (!there)
    return there.failure();
  for (const auto& file : *there) {
    if (!file.name.ends_with(facts_ending))
      continue;
    const auto id = file.name.substr(0, file.name.size() - facts_ending.size());
    const auto text = read_text(disk, area_path("in/" + file.name));
    auto facts = text ? parse_part_facts(*text) : std::nullopt;
    const auto body = disk.look(area_path("in/" + id + std::string(part_ending)));
    if (!facts || facts->id != id || !body || body->size < facts->wish.offset)
      continue;
    auto part = std::make_shared<part_file>();
    part->length = part->synced = facts->wish.offset;
    part->facts = std::move(*facts);
    part->made = true;
    const std::lock_guard lock(mutex_);
    parts_.emplace(id, std::move(part));
  }
  for (const auto& file : *there) {
    const auto dot = file.name.rfind('.');
    const auto ending = dot == std::string::npos ? std::string() : file.name.substr(dot);
    if ((ending != facts_ending && ending != part_ending) || !find(file.name.substr(0, dot)))
      blobs_->discard(area_path("in/" + file.name));
  }
  return {};
}

part_ptr part_files::find(const std::string& id) {
  const std::lock_guard lock(mutex_);
  const auto found = parts_.find(id);
  return found == parts_.end() ? nullptr : found->second;
}

part_ptr part_files::find_or_add(const part_facts& facts) {
  const std::lock_guard lock(mutex_);
  auto& part = parts_[facts.id];
  if (!part) {
    part = std::make_shared<part_file>();
    part->facts = facts;
    part->facts.wish.offset = 0;
  }
  return part;
}

std::vector<part_facts> part_files::all() {
  std::vector<part_ptr> parts;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, part] : parts_)
      parts.push_back(part);
  }
  std::vector<part_facts> out;
  for (const auto& part : parts) {
    const std::lock_guard lock(part->one);
    if (!part->gone)
      out.push_back(part->facts);
  }
  return out;
}

void part_files::drop(const std::string& id) {
  const auto part = find(id);
  if (!part)
    return;
  const std::lock_guard lock(part->one);
  remove(*part);
}

} // namespace holdfast::transfer
