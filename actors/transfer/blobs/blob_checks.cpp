// Reading content, and finding out whether it is still what its name says.
#include "actors/transfer/blobs/blob_files.hpp"

#include <algorithm>

namespace holdfast::transfer {

namespace {

constexpr std::int64_t trusted_ms = std::int64_t{24} * 60 * 60 * 1000;
constexpr std::size_t longest_read = std::size_t{1} << 20;

class stored_reader final : public blob_reader {
public:
  stored_reader(std::shared_ptr<blob_files> from, msg::blob what, std::shared_ptr<void> mark,
                std::unique_ptr<wal::file> file)
      : from_(std::move(from)), what_(what), mark_(std::move(mark)), file_(std::move(file)) {}

  [[nodiscard]] std::uint64_t size() const override { return what_.size; }

  wal::result<std::string> read(std::uint64_t at, std::size_t most) override {
    if (at >= what_.size)
      return std::string();
    const auto left = what_.size - at;
    std::string out(static_cast<std::size_t>(std::min<std::uint64_t>({left, most, longest_read})), '\0');
    const auto got = file_->read_at(at, std::as_writable_bytes(std::span(out.data(), out.size())));
    if (!got)
      return got.failure();
    // Appended bytes leave the digest of the recorded size right, but readers of the tree would get them.
    if (*got == out.size() && (out.size() < left || !has_grown()))
      return out;
    from_->set_aside(what_.id);
    return wal::corrupt("the size of the content " + to_string(what_.id) + " has changed");
  }

private:
  [[nodiscard]] bool has_grown() {
    const auto size = file_->size();
    return size && *size > what_.size;
  }

  std::shared_ptr<blob_files> from_;
  msg::blob what_;
  std::shared_ptr<void> mark_; ///< while it lives, the content is not swept
  std::unique_ptr<wal::file> file_;
};

} // namespace

wal::result<std::unique_ptr<blob_reader>> blob_files::open(const msg::blob_id& id) {
  const std::lock_guard lock(mutex_);
  auto* one = find(id);
  if (!one)
    return wal::error{wal::error_kind::not_found, 0, to_string(id) + " is not here"};
  const auto path = one->young ? young_path(id) : blob_path(id);
  auto file = disk_.open(path, wal::open_mode::read);
  if (!file) {
    if (file.failure().kind == wal::error_kind::not_found)
      forget(id);
    return file.failure();
  }
  // Another program can write into it under its name in the tree: then it is hashed before it is served.
  const auto there = disk_.look(path);
  one->suspect = one->suspect || !there || there->size != one->size || !is_marked(*there, id);
  auto out = std::make_unique<stored_reader>(shared_from_this(), msg::blob{id, one->size}, mark_reader(id),
                                             std::move(*file));
  return std::unique_ptr<blob_reader>(std::move(out));
}

void blob_files::note_right(const msg::blob_id& id) {
  const std::lock_guard lock(mutex_);
  const auto found = blobs_.find(id);
  if (found == blobs_.end())
    return;
  auto& one = found->second;
  one.checked_ms = now();
  if (one.suspect) {
    (void)disk_.set_time(one.young ? young_path(id) : blob_path(id),
                         now() / 1000 * 1'000'000'000 + mark_of(id));
    one.suspect = false;
  }
}

bool blob_files::is_doubtful(const msg::blob_id& id) {
  const std::lock_guard lock(mutex_);
  const auto* one = find(id);
  return !one || one->suspect || one->checked_ms + trusted_ms < now();
}

wal::result<msg::blob> blob_files::hash(const std::string& path) {
  const auto file = disk_.open(path, wal::open_mode::read);
  if (!file)
    return file.failure();
  net::running_sha256 digest;
  std::string piece(disk_piece, '\0');
  msg::blob out;
  for (;;) {
    pace(piece.size());
    const auto got =
        (*file)->read_at(out.size, std::as_writable_bytes(std::span(piece.data(), piece.size())));
    if (!got)
      return got.failure();
    digest.add(std::string_view(piece).substr(0, *got));
    out.size += *got;
    if (*got < piece.size())
      break;
  }
  out.id.sha256 = digest.digest();
  return out;
}

blob_health blob_files::check(const msg::blob_id& id) {
  for (auto path = path_of(id); !path.empty();) {
    const auto found = hash(path);
    if (found && found->id == id) {
      note_right(id);
      return blob_health::good;
    }
    if (found) {
      set_aside(id);
      return blob_health::bad;
    }
    if (found.failure().kind != wal::error_kind::not_found) {
      // A disk that cannot be read now may be read later: the file stays where it is, and is replaced by the next copy.
      suspect(id);
      return blob_health::unreadable;
    }
    const auto moved = path_of(id); // a small body was settled meanwhile
    if (moved == path) {
      const std::lock_guard lock(mutex_);
      forget(id);
      return blob_health::gone;
    }
    path = moved;
  }
  return blob_health::gone;
}

} // namespace holdfast::transfer
