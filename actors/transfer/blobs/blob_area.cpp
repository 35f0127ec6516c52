#include "actors/transfer/blobs/blob_area.hpp"

#include "actors/transfer/blobs/blob_files.hpp"
#include "actors/transfer/blobs/part_files.hpp"
#include "actors/transfer/blobs/young_bodies.hpp"
#include "util/hex.hpp"

#include <algorithm>
#include <atomic>
#include <stdexcept>

namespace holdfast::transfer {

namespace {

constexpr std::string_view area_format = "holdfast files 1\n";

void require_done(const wal::status& done) {
  if (!done)
    throw std::runtime_error(done.failure().what);
}

void check_format(file_disk& disk) {
  const auto path = area_path("format");
  const auto file = disk.open(path, wal::open_mode::read);
  if (file) {
    std::string text(area_format.size() + 1, '\0');
    const auto got = (*file)->read_at(0, std::as_writable_bytes(std::span(text.data(), text.size())));
    require_done(got ? wal::status() : wal::status(got.failure()));
    text.resize(*got);
    if (text == area_format)
      return;
    // A crash can leave the file empty, or zeros in it.
    if (text.find_first_not_of('\0') != std::string::npos)
      throw std::runtime_error("the file root was created by another version: " + path);
  } else if (file.failure().kind != wal::error_kind::not_found) {
    require_done(file.failure());
  }
  const auto made = disk.open(path, wal::open_mode::create);
  require_done(made ? (*made)->write_at(0, as_bytes(area_format)) : wal::status(made.failure()));
  require_done((*made)->sync());
}

void make_folders(file_disk& disk) {
  require_done(disk.ensure_directory(std::string(area_folder), 0700));
  for (const auto* name : {"blobs", "young", "in", "tmp", "bad", "aside"})
    require_done(disk.ensure_directory(area_path(name), 0700));
  for (unsigned i = 0; i < 256; ++i) {
    const auto first = static_cast<std::uint8_t>(i);
    require_done(disk.ensure_directory(area_path("blobs/" + msg::to_hex({&first, 1})), 0700));
  }
}

class blob_area final : public blob_store {
public:
  blob_area(file_disk& disk, const blob_area_options& options)
      : blobs_(std::make_shared<blob_files>(disk, options)), young_(blobs_),
        parts_(std::make_shared<part_files>(blobs_)) {
    make_folders(disk);
    check_format(disk);
    const auto links = disk.entries(area_path("tmp"));
    require_done(links ? wal::status() : wal::status(links.failure()));
    for (const auto& one : *links)
      blobs_->discard(area_path("tmp/" + one.name));
    require_done(blobs_->load());
    require_done(young_.mend());
    if (options.after_failure)
      young_.distrust_cache();
    // A former process may have renamed what is not durable yet, and its small bodies are whole now.
    require_done(young_.settle());
    require_done(parts_->load());
  }

  std::vector<msg::blob> all() override { return blobs_->all(); }
  std::vector<msg::blob_id> hold(const std::vector<msg::blob_id>& ids) override { return blobs_->hold(ids); }
  wal::result<std::unique_ptr<blob_reader>> open(const msg::blob_id& id) override { return blobs_->open(id); }
  bool is_doubtful(const msg::blob_id& id) override { return blobs_->is_doubtful(id); }
  blob_health check(const msg::blob_id& id) override { return blobs_->check(id); }
  void note_right(const msg::blob_id& id) override { blobs_->note_right(id); }
  void set_aside(const msg::blob_id& id) override { blobs_->set_aside(id); }
  bool sweep(const msg::blob_id& id) override { return blobs_->sweep(id); }
  void withdraw(const msg::blob_id& id, std::uint64_t own_pins) override { blobs_->withdraw(id, own_pins); }
  std::vector<msg::blob_id> suspects() override { return blobs_->suspects(); }

  wal::result<std::unique_ptr<part_writer>> receive(part_facts facts) override {
    return parts_->receive(std::move(facts));
  }
  wal::result<std::unique_ptr<blob_reader>> open_part(const std::string& id) override {
    return parts_->open(id);
  }
  std::vector<part_facts> parts() override { return parts_->all(); }
  void drop_part(const std::string& id) override { parts_->drop(id); }

  wal::status write_young(const msg::blob_id& id, std::string_view bytes) override {
    return young_.write(id, bytes);
  }
  wal::status settle() override { return young_.settle(); }
  young_load young() override { return young_.load(); }

  wal::result<msg::blob> adopt(const std::string& path) override;
  std::string path_of(const msg::blob_id& id) override { return blobs_->path_of(id); }
  bool owns_inode(std::uint64_t inode) override { return blobs_->owns_inode(inode); }
  disk_room room() override {
    const auto room = blobs_->room();
    return room ? *room : disk_room{};
  }

private:
  wal::result<msg::blob> keep_unchanged(const std::string& path, const disk_entry& before,
                                        const std::string& ready);
  wal::status copy(const std::string& from, const std::string& to);

  std::shared_ptr<blob_files> blobs_;
  young_bodies young_;
  std::shared_ptr<part_files> parts_;
  std::atomic<std::uint64_t> adopted_{0};
};

wal::result<msg::blob> blob_area::adopt(const std::string& path) {
  auto& disk = blobs_->disk();
  const auto before = disk.look(path);
  if (!before)
    return before.failure();
  if (before->what != disk_entry::kind::file)
    return wal::invalid(path + " is not a regular file");
  const auto ready = area_path("tmp/adopted-" + std::to_string(++adopted_));
  // A file with other names stays theirs, and empty files are never links.
  if (before->links == 1 && before->size > 0 && disk.link(path, ready)) {
    auto kept = keep_unchanged(path, *before, ready);
    if (kept || kept.failure().kind == wal::error_kind::invalid)
      return kept;
  }
  if (const auto room = blobs_->admit(before->size); !room)
    return room.failure();
  if (const auto copied = copy(path, ready); !copied) {
    (void)disk.unlink(ready);
    return copied.failure();
  }
  return keep_unchanged(path, *before, ready);
}

wal::result<msg::blob> blob_area::keep_unchanged(const std::string& path, const disk_entry& before,
                                                 const std::string& ready) {
  auto& disk = blobs_->disk();
  auto out = blobs_->hash(ready);
  if (out) {
    const auto file = disk.open(ready, wal::open_mode::read);
    const auto synced = file ? (*file)->sync() : wal::status(file.failure());
    const auto after = disk.look(path);
    if (!synced)
      out = synced.failure();
    else if (!after || after->inode != before.inode || after->size != before.size ||
             after->mtime_ns != before.mtime_ns || out->size != before.size)
      out = wal::invalid(path + " changed meanwhile");
  }
  if (out)
    out = blobs_->keep(ready, *out);
  if (!out)
    (void)disk.unlink(ready);
  return out;
}

wal::status blob_area::copy(const std::string& from, const std::string& to) {
  auto& disk = blobs_->disk();
  const auto source = disk.open(from, wal::open_mode::read);
  const auto target = disk.open(to, wal::open_mode::create);
  if (!source || !target)
    return source ? target.failure() : source.failure();
  std::string piece(disk_piece, '\0');
  for (std::uint64_t at = 0;;) {
    blobs_->pace(piece.size());
    const auto got = (*source)->read_at(at, std::as_writable_bytes(std::span(piece.data(), piece.size())));
    if (!got)
      return got.failure();
    if (const auto written = (*target)->write_at(at, as_bytes(std::string_view(piece).substr(0, *got)));
        !written)
      return written;
    at += *got;
    if (*got < piece.size())
      return {};
  }
}

} // namespace

std::uint64_t floor_of(std::uint64_t total_bytes) {
  return std::clamp(total_bytes / 20, std::uint64_t{64} << 20, std::uint64_t{4} << 30);
}

std::uint64_t reserved_bytes(const disk_room& room) {
  return std::max(floor_of(room.total_bytes), room.log_reserve);
}

std::uint64_t inode_floor_of(const disk_room& room) {
  return room.total_inodes == 0 ? 0 : std::clamp<std::uint64_t>(room.total_inodes / 20, 64, 4096);
}

std::unique_ptr<blob_store> open_blob_area(file_disk& disk, blob_area_options options) {
  return std::make_unique<blob_area>(disk, options);
}

} // namespace holdfast::transfer
