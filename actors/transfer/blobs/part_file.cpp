// One body that is being received: what its writer does.
#include "actors/transfer/blobs/part_files.hpp"

#include "actors/transfer/blobs/blob_area.hpp"
#include "messages/log_repack.hpp"

#include <algorithm>
#include <cerrno>

namespace holdfast::transfer {

namespace {

/// Bytes between two looks at the free room.
constexpr std::uint64_t admitted_step = std::uint64_t{1} << 20;
/// Of a longer body only so much stays in the page cache, for the members that copy it: an image of many gigabytes would drive
/// out what is being served, and memory that was just freed is cheaper to fill than fresh one.
constexpr std::uint64_t cached_tail = std::uint64_t{64} << 20;
/// The kernel keeps each large page that a range covers in part.
constexpr std::uint64_t dropped_overlap = 3 * admitted_step;
/// Hashed under the part's lock, for which others wait.
constexpr std::uint64_t hashed_at_once = std::uint64_t{1} << 20;

bool fits_as_repack(blob_files& blobs, const msg::upload_wish& wish, std::uint64_t need) {
  if (!msg::is_repack(wish.prefix, wish.key))
    return false;
  const auto room = blobs.room();
  return room && room->free_inodes >= inode_floor_of(*room) / 2 &&
         room->free_bytes + msg::repack_allowance >= reserved_bytes(*room) + need;
}

std::string part_path(const std::string& id) {
  return area_path("in/" + id + ".part");
}
std::string facts_path(const std::string& id) {
  return area_path("in/" + id + ".json");
}

wal::error other_writer() {
  return wal::invalid("another request has resumed this upload");
}

} // namespace

wal::status part_files::write(part_file& part, std::string_view bytes) {
  const auto at = part.length.load();
  const auto& announced = part.facts.wish.length;
  if (announced && (at > *announced || *announced - at < bytes.size()))
    return wal::invalid("more than the " + std::to_string(*announced) + " announced bytes were received");
  if (const auto again = read_again(part, at); !again)
    return again;
  if (const auto written = part.file->write_at(at, as_bytes(bytes)); !written)
    return written;
  part.digest->add(bytes);
  const auto length = at + bytes.size();
  part.length = part.hashed = length;
  part.reserved = part.reserved > bytes.size() ? part.reserved - bytes.size() : 0;
  part.facts.touched_ms = blobs_->now();
  const auto synced = part.behind->grew(length);
  if (!synced) {
    remove(part); // nobody knows what is on the disk
    return synced.failure();
  }
  if (const auto noted = note_synced(part, *synced); !noted)
    return noted;
  if (length / admitted_step == at / admitted_step)
    return {};
  if (length > cached_tail) {
    const auto end = length - cached_tail;
    const auto some = std::min(end, bytes.size() + dropped_overlap);
    blobs_->disk().drop_cached(part_path(part.facts.id), end - some, some);
  }
  // What was announced is not kept free whole: see admit().
  const auto next = announced ? std::min(*announced - length, admitted_step) : admitted_step;
  return next > 0 ? blobs_->admit(next) : wal::status();
}

wal::status part_files::sync(part_file& part) {
  if (part.length == part.synced)
    return {};
  if (const auto synced = part.behind->sync(); !synced) {
    remove(part); // nobody knows what is on the disk
    return synced;
  }
  return note_synced(part, part.length);
}

/// The facts are written after the bytes they tell of were synced, and not synced themselves: older ones, or none, are as good.
wal::status part_files::note_synced(part_file& part, std::uint64_t synced) {
  if (synced == part.synced)
    return {};
  part.facts.wish.offset = part.synced = synced;
  auto& disk = blobs_->disk();
  const auto path = facts_path(part.facts.id);
  const auto next = path + ".new";
  const auto file = disk.open(next, wal::open_mode::create);
  if (!file)
    return file.failure();
  const auto written = (*file)->write_at(0, as_bytes(to_json(part.facts)));
  return written ? disk.rename(next, path) : written;
}

wal::result<msg::blob> part_files::finish(part_file& part) {
  const auto& wish = part.facts.wish;
  const auto length = part.length.load();
  if (wish.length && *wish.length != length)
    return wal::invalid(std::to_string(length) + " of " + std::to_string(*wish.length) +
                        " bytes were received");
  if (const auto again = read_again(part, length); !again)
    return again.failure();
  const msg::blob what{{part.digest->digest()}, length};
  if (wish.expected && *wish.expected != what.id) {
    remove(part);
    return wal::corrupt("the digest is " + to_string(what.id) + ", not " + to_string(*wish.expected));
  }
  // A write that failed in the middle may have left more than was counted.
  const auto on_disk = part.file->size();
  auto ready = on_disk ? wal::status() : wal::status(on_disk.failure());
  if (ready && *on_disk != length)
    ready = part.file->truncate(length);
  if (ready)
    ready = part.behind->sync();
  if (!ready) {
    remove(part);
    return ready.failure();
  }
  part.close();
  if (part.facts.one_of_many)
    blobs_->disk().drop_cached(part_path(part.facts.id), 0, length);
  auto kept = blobs_->keep(part_path(part.facts.id), what);
  remove(part);
  return kept;
}

void part_files::remove(part_file& part) {
  if (part.gone)
    return;
  part.gone = true;
  part.close();
  if (part.behind) // a file that is still open cannot be deleted in steps
    part.behind->wait();
  part.reserved = 0;
  const auto& id = part.facts.id;
  const auto away = area_path("tmp/dropped-" + id);
  const bool moved = part.made && blobs_->disk().rename(part_path(id), away).ok();
  if (part.made)
    (void)blobs_->disk().unlink(facts_path(id));
  {
    const std::lock_guard lock(mutex_);
    parts_.erase(id);
  }
  // Last: a large file takes seconds, for which nobody who looks at the list waits.
  if (moved)
    blobs_->discard(away);
}

wal::status part_files::begin(part_file& part, const part_facts& facts) {
  ++part.writer;
  // What was announced or expected later counts too: a resumed request may know more than the first one.
  auto& wish = part.facts.wish;
  if (!wish.length)
    wish.length = facts.wish.length;
  if (!wish.expected)
    wish.expected = facts.wish.expected;
  part.facts.touched_ms = blobs_->now();
  constexpr std::uint64_t unknown_length = std::uint64_t{64} << 20;
  const auto length = part.length.load();
  const auto need = wish.length ? *wish.length - std::min(*wish.length, length) : unknown_length;
  if (const auto room = blobs_->admit(need, reserved_by_others(part));
      !room && !fits_as_repack(*blobs_, wish, need))
    return room;
  auto& disk = blobs_->disk();
  // Members can share this directory, and two that write one file would damage it.
  if (!part.made && disk.look(part_path(part.facts.id)))
    return wal::error{wal::error_kind::invalid, EEXIST,
                      "another member is receiving this into the same directory"};
  const bool is_new = length == 0;
  auto file =
      disk.open(part_path(part.facts.id), is_new ? wal::open_mode::create : wal::open_mode::read_write);
  if (!file)
    return file.failure();
  part.file = std::move(*file);
  if (!part.behind)
    part.behind = std::make_shared<write_behind>(part.synced, blobs_->aside());
  part.behind->use(part.file);
  part.made = true;
  part.reserved = wish.length ? need : 0;
  if (is_new || !part.digest) {
    part.digest.emplace();
    part.hashed = 0;
  }
  return {};
}

wal::status part_files::read_again(part_file& part, std::uint64_t most) {
  const auto end = part.hashed + std::min(most, part.length - part.hashed);
  if (part.hashed == end)
    return {};
  std::string piece(disk_piece, '\0');
  while (part.hashed < end) {
    const auto wanted = static_cast<std::size_t>(std::min<std::uint64_t>(piece.size(), end - part.hashed));
    blobs_->pace(wanted);
    const auto got = part.file->read_at(part.hashed, std::as_writable_bytes(std::span(piece.data(), wanted)));
    if (!got)
      return got.failure();
    if (*got != wanted) {
      remove(part);
      return wal::corrupt("a partial file is shorter than its synced length");
    }
    part.digest->add(std::string_view(piece).substr(0, wanted));
    part.hashed += wanted;
  }
  return {};
}

std::uint64_t part_files::reserved_by_others(const part_file& part) {
  const std::lock_guard lock(mutex_);
  std::uint64_t sum = 0;
  for (const auto& [id, other] : parts_) { // a client may announce any length
    if (other.get() != &part)
      sum += std::min(other->reserved.load(), UINT64_MAX - sum);
  }
  return sum;
}

namespace {

class stored_part_writer final : public part_writer {
public:
  stored_part_writer(std::shared_ptr<part_files> parts, part_ptr part)
      : parts_(std::move(parts)), part_(std::move(part)), writer_(part_->writer) {}
  ~stored_part_writer() override {
    const std::lock_guard lock(part_->one);
    if (!is_current())
      return;
    part_->close();
    part_->reserved = 0;
  }
  stored_part_writer(const stored_part_writer&) = delete;
  stored_part_writer& operator=(const stored_part_writer&) = delete;

  [[nodiscard]] std::uint64_t size() const override { return part_->length; }
  [[nodiscard]] std::uint64_t synced() const override {
    const std::lock_guard lock(part_->one);
    return part_->synced;
  }
  wal::result<bool> prepare() override {
    const std::lock_guard lock(part_->one);
    if (!is_current())
      return other_writer();
    const auto done = parts_->read_again(*part_, hashed_at_once);
    if (!done)
      return done.failure();
    return part_->hashed == part_->length;
  }
  wal::status write(std::string_view bytes) override {
    const std::lock_guard lock(part_->one);
    return is_current() ? parts_->write(*part_, bytes) : wal::status(other_writer());
  }
  wal::status sync() override {
    const std::lock_guard lock(part_->one);
    return is_current() ? parts_->sync(*part_) : wal::status(other_writer());
  }
  wal::result<msg::blob> finish() override {
    const std::lock_guard lock(part_->one);
    return is_current() ? parts_->finish(*part_) : wal::result<msg::blob>(other_writer());
  }

private:
  [[nodiscard]] bool is_current() const { return !part_->gone && part_->writer == writer_; }

  std::shared_ptr<part_files> parts_;
  part_ptr part_;
  std::uint64_t writer_;
};

/// Follows a part while it grows.
class part_reader final : public blob_reader {
public:
  part_reader(part_ptr part, std::unique_ptr<wal::file> file)
      : part_(std::move(part)), file_(std::move(file)) {}

  [[nodiscard]] std::uint64_t size() const override { return part_->length; }
  wal::result<std::string> read(std::uint64_t at, std::size_t most) override {
    const auto length = part_->length.load();
    if (at >= length)
      return std::string();
    std::string out(static_cast<std::size_t>(std::min<std::uint64_t>({length - at, most, 4 * disk_piece})),
                    '\0');
    const auto got = file_->read_at(at, std::as_writable_bytes(std::span(out.data(), out.size())));
    if (!got)
      return got.failure();
    out.resize(*got);
    return out;
  }

private:
  part_ptr part_;
  std::unique_ptr<wal::file> file_;
};

} // namespace

wal::result<std::unique_ptr<part_writer>> part_files::receive(part_facts facts) {
  if (!is_part_id(facts.id))
    return wal::invalid("invalid upload id");
  for (;;) {
    const auto part = find_or_add(facts);
    std::unique_lock lock(part->one);
    if (part->gone)
      continue; // it ended between the two locks
    if (const auto begun = begin(*part, facts); !begun) {
      part->close();
      if (part->length == 0 || begun.failure().kind == wal::error_kind::corrupt ||
          begun.failure().kind == wal::error_kind::not_found)
        remove(*part);
      return begun.failure();
    }
    auto out = std::make_unique<stored_part_writer>(shared_from_this(), part);
    return std::unique_ptr<part_writer>(std::move(out));
  }
}

wal::result<std::unique_ptr<blob_reader>> part_files::open(const std::string& id) {
  const auto part = find(id);
  if (!part)
    return wal::error{wal::error_kind::not_found, 0, "there is no such upload here"};
  auto file = blobs_->disk().open(part_path(id), wal::open_mode::read);
  if (!file)
    return file.failure();
  return std::unique_ptr<blob_reader>(std::make_unique<part_reader>(part, std::move(*file)));
}

} // namespace holdfast::transfer
