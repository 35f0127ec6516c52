#include "actors/transfer/unpack/archive_intake.hpp"

#include "actors/runtime/clock.hpp"
#include "crypto/digest.hpp"
#include "crypto/random.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::transfer {

namespace {

using entry_kind = archive_entry::kind;

/// One sync for many small files: each sync of its own would cost milliseconds.
constexpr std::uint64_t young_bytes_a_sync = std::uint64_t{32} << 20;
constexpr std::size_t young_files_a_sync = 20'000;
/// What is pinned stays for 15 min, however long the archive takes.
constexpr auto pinned_again_after = std::chrono::minutes(5);
constexpr std::size_t entries_a_step = 2000;

} // namespace

archive_intake::archive_intake(blob_store& into, entry_source from, std::uint64_t image_bytes)
    : into_(into), from_(std::move(from)), image_bytes_(image_bytes) {}

void archive_intake::step() {
  const auto stop = unpacked_ + step_bytes;
  for (std::size_t entries = 0; !ended() && unpacked_ < stop && entries < entries_a_step; ++entries) {
    if (data_left_ > 0) {
      if (at_ == buffer_.size() && !read_more())
        continue;
      const auto piece = std::string_view(buffer_).substr(at_, data_left_);
      at_ += piece.size();
      data_left_ -= piece.size();
      take_data(piece);
      continue;
    }
    auto next = decode_entry(std::string_view(buffer_).substr(at_));
    at_ += next.consumed;
    if (next.entry)
      take_entry(std::move(*next.entry));
    else if (next.malformed)
      refuse(msg::outcome::invalid, "The archive cannot be read: its reader failed");
    else
      read_more();
  }
}

/// False: nothing more comes, and the archive is refused.
bool archive_intake::read_more() {
  buffer_.erase(0, at_);
  at_ = 0;
  const auto more = from_();
  if (more.empty()) {
    refuse(msg::outcome::invalid, "The archive cannot be read: its reader ended early");
    return false;
  }
  buffer_ += more;
  return true;
}

void archive_intake::take_entry(archive_entry entry) {
  if (entry.what == entry_kind::data) {
    data_left_ = entry.size;
    if (key_.empty())
      refuse(msg::outcome::invalid, "The archive cannot be read: its reader failed");
    return;
  }
  end_file();
  if (ended())
    return;
  if (entry.what == entry_kind::end)
    return finish();
  if (entry.what == entry_kind::failure)
    return refuse(msg::outcome::invalid, "The archive cannot be read: " + entry.target);
  if (++entries_ > most_archive_entries)
    return refuse(msg::outcome::invalid,
                  "The archive has more than " + std::to_string(most_archive_entries) + " entries");
  files_ += entry.what == entry_kind::directory ? 0 : 1;
  name_bytes_ += entry.path.size() + entry.target.size();
  if (name_bytes_ > most_archive_names)
    return refuse(msg::outcome::invalid, "The names in the archive have more than " +
                                             std::to_string(most_archive_names) + " bytes together");
  auto key = entry_key(entry.path);
  if (!key || (key->ends_with('/') != (entry.what == entry_kind::directory) && !key->empty()))
    return refuse(msg::outcome::invalid, "The archive contains an invalid file name: " + entry.path);
  if (key->empty())
    return; // its own folder
  if (entry.what == entry_kind::directory)
    names_.add_directory(std::move(*key));
  else if (entry.what == entry_kind::link)
    names_.add_link(std::move(*key), std::move(entry.target));
  else if (entry.what == entry_kind::hard_link)
    names_.add_hard_link(std::move(*key), std::move(entry.target));
  else if (entry.what == entry_kind::skipped)
    names_.add_skipped(*key, std::move(entry.target));
  else
    key_ = std::move(*key);
}

void archive_intake::take_data(std::string_view bytes) {
  unpacked_ += bytes.size();
  if (!long_ && body_.size() + bytes.size() > msg::small_body) {
    part_facts facts;
    facts.id = net::random_text(24);
    facts.wish.id = part_id_ = facts.id;
    facts.wish.principal = "system";
    facts.wish.superuser = true;
    facts.wish.key = key_;
    auto opened = into_.receive(std::move(facts));
    if (!opened)
      return refuse(opened.failure());
    long_ = std::move(*opened);
    const auto begun = long_->write(std::exchange(body_, {}));
    if (!begun)
      return refuse(begun.failure());
  }
  if (!long_) {
    body_ += bytes;
    return;
  }
  const auto written = long_->write(bytes);
  if (!written)
    refuse(written.failure());
}

void archive_intake::end_file() {
  if (key_.empty())
    return;
  msg::blob content;
  if (long_) {
    const auto whole = long_->finish();
    long_.reset();
    if (!whole)
      return refuse(whole.failure());
    content = *whole;
    ++added_[content.id];
  } else {
    content = {{net::sha256(body_)}, body_.size()};
    const auto written = into_.write_young(content.id, body_);
    if (!written)
      return refuse(written.failure());
    young_ += body_.size();
    ++young_files_;
    added_.try_emplace(content.id);
    body_.clear();
  }
  made_.push_back(content.id);
  names_.add_file(std::exchange(key_, {}), content);
  if (young_ >= young_bytes_a_sync || young_files_ >= young_files_a_sync ||
      runtime::clock::now() - settled_ > pinned_again_after)
    settle();
}

/// What came out so far becomes durable, and stays for the next 15 min without a name.
void archive_intake::settle() {
  const auto synced = into_.settle();
  if (!synced)
    return refuse(synced.failure());
  young_ = 0;
  young_files_ = 0;
  for (const auto& id : into_.hold(made_)) {
    if (const auto own = added_.find(id); own != added_.end())
      ++own->second;
  }
  settled_ = runtime::clock::now();
}

void archive_intake::finish() {
  settle();
  if (ended())
    return;
  if (udf_ && !is_complete_tree(*udf_, files_, unpacked_))
    return refuse(msg::outcome::invalid, udf_->defect);
  const auto cut = image_bytes_ > 0 ? size_defect(image_bytes_, unpacked_) : std::string();
  if (!cut.empty())
    return refuse(msg::outcome::invalid, cut);
  const auto has_lower_case = [](const msg::unpacked_file& file) {
    return std::ranges::any_of(file.path, [](char c) { return c >= 'a' && c <= 'z'; });
  };
  result_.why = names_.finish(result_.files, &result_.warnings, &result_.parent_links);
  if (result_.why)
    result_.files.clear();
  else if (udf_ && std::ranges::none_of(result_.files, has_lower_case))
    result_.warnings.emplace(result_.warnings.begin(),
                             "The UDF names of the image were left out: its files have their short ISO 9660 names. For "
                             "the full ones, mount it, pack its files with tar, and upload that archive");
  from_ = nullptr;
}

void archive_intake::refuse(msg::outcome status, std::string text) {
  result_.files.clear();
  result_.why = {status, std::move(text)};
  long_.reset();
  key_.clear();
  if (!part_id_.empty())
    into_.drop_part(part_id_);
  from_ = nullptr;
}

void archive_intake::refuse(const wal::error& failed) {
  if (failed.kind == wal::error_kind::no_space)
    return refuse(msg::outcome::no_space,
                  "There is no disk space for the archive's contents: " + std::to_string(unpacked_) +
                      " bytes were extracted before the disk was full. " + failed.what);
  refuse(msg::outcome::failed, "The archive's contents cannot be written: " + failed.what);
}

} // namespace holdfast::transfer
