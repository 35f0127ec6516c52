// Content by its digest, as the rest of the room uses it. blob_area.hpp is the real one, on a disk; tests have one in
// memory. Blocking: file workers alone. Thread-safe, but for one writer or reader.
#pragma once

#include "actors/transfer/blobs/file_disk.hpp"
#include "messages/files.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace holdfast::transfer {

/// What is kept of a body that is being received, so that a restart can go on with it.
struct part_facts {
  std::string id;        ///< of the upload; of a copy from a member: the digest. Letters, digits, "-" and "_"
  msg::upload_wish wish; ///< `offset`: synced so far
  std::int64_t touched_ms = 0; ///< time of its last byte
  /// This member catches up. Such content leaves the page cache once it is synced, or it would drive out what is being served.
  /// Not kept over a restart.
  bool one_of_many = false;
};

/// Receives one body. Destroying it keeps what was synced.
class part_writer {
public:
  virtual ~part_writer() = default;
  [[nodiscard]] virtual std::uint64_t size() const = 0;
  /// A restart, or another member, can go on from here.
  [[nodiscard]] virtual std::uint64_t synced() const = 0;
  /// Hashes a piece of what came before a restart; true once nothing is left. The others do what is left at once, which
  /// may take minutes.
  virtual wal::result<bool> prepare() { return true; }
  /// Appends and hashes. What came is written out and synced behind it (write_behind.hpp).
  virtual wal::status write(std::string_view bytes) = 0;
  virtual wal::status sync() = 0;
  /// Whole: on return it is a blob, synced and pinned. `corrupt`: another digest than part_facts expect; the part is
  /// gone.
  virtual wal::result<msg::blob> finish() = 0;
};

/// The content stays while this object lives, whoever deletes it.
class blob_reader {
public:
  virtual ~blob_reader() = default;
  /// Of a part: bytes that have come so far.
  [[nodiscard]] virtual std::uint64_t size() const = 0;
  /// Fewer bytes than asked only at the end.
  virtual wal::result<std::string> read(std::uint64_t at, std::size_t most) = 0;
};

enum class blob_health : std::uint8_t {
  good,
  bad, ///< set aside; the content is wanted again
  gone,
  unreadable, ///< an I/O error, so nothing is known of the content; it stays until another copy replaces it
};

/// Small bodies out of the log that settle() has not synced yet.
struct young_load {
  std::uint64_t bytes = 0;
  std::int64_t oldest_ms = 0; ///< when the first of them was written
};

class blob_store {
public:
  /// How long content without a name stays after somebody was told that it is here.
  static constexpr std::int64_t pinned_ms = 15 * 60 * 1000;

  virtual ~blob_store() = default;

  /// Everything that is whole here, small bodies that are not synced yet included. O(n).
  virtual std::vector<msg::blob> all() = 0;
  /// Those of `ids` that are whole and synced here; each is pinned. What sweeps asks the same lock, so no content goes
  /// after its presence was told.
  virtual std::vector<msg::blob_id> hold(const std::vector<msg::blob_id>& ids) = 0;
  virtual wal::result<std::unique_ptr<blob_reader>> open(const msg::blob_id& id) = 0;
  /// True when it must be hashed before it may be served: nobody read it whole within 24 h.
  virtual bool is_doubtful(const msg::blob_id& id) = 0;
  /// Hashes it whole, and notes that.
  virtual blob_health check(const msg::blob_id& id) = 0;
  /// It was read piece by piece, and its digest is right: as if check() had found that.
  virtual void note_right(const msg::blob_id&) {}
  /// Its digest was found wrong while it was read: sets it aside.
  virtual void set_aside(const msg::blob_id& id) = 0;
  /// False: it is pinned, open or being received, and stays. The caller knows that no name refers to it.
  virtual bool sweep(const msg::blob_id& id) = 0;

  /// Deletes content that the caller added and will never name, unless it was pinned more often than by the caller.
  virtual void withdraw(const msg::blob_id& /*id*/, std::uint64_t /*own_pins*/) {}

  /// Goes on with that part, or begins it. `no_space`: below the floor, or its length does not fit.
  virtual wal::result<std::unique_ptr<part_writer>> receive(part_facts facts) = 0;
  virtual wal::result<std::unique_ptr<blob_reader>> open_part(const std::string& id) = 0;
  virtual std::vector<part_facts> parts() = 0;
  virtual void drop_part(const std::string& id) = 0;

  /// A small body out of the log: whole at once, synced by settle(). `corrupt`: these bytes have another digest.
  virtual wal::status write_young(const msg::blob_id& id, std::string_view bytes) = 0;
  /// Syncs all young ones together. On return they are blobs like others.
  virtual wal::status settle() = 0;
  virtual young_load young() { return {}; }
  /// Content that another program seems to have written into. It is not held until it was hashed.
  virtual std::vector<msg::blob_id> suspects() { return {}; }

  /// Makes a blob of a file that somebody put into the tree: hashes it and links it, or copies it where the kernel
  /// forbids that. `invalid`: it changed meanwhile. The blob is pinned.
  virtual wal::result<msg::blob> adopt(const std::string& path) = 0;

  /// Where it lies below the root of the disk, to be linked from the tree. Empty: it is not here.
  virtual std::string path_of(const msg::blob_id& id) = 0;
  /// True when a file of the tree is a link to something of ours.
  virtual bool owns_inode(std::uint64_t inode) = 0;
  virtual disk_room room() = 0;
};

} // namespace holdfast::transfer
