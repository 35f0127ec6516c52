// The disk of a member: a folder, a tmpfs, or ext4 in a file whose power can be cut. All but the folder need
// root and a mount namespace of the run's own. Every function throws std::runtime_error.
#pragma once

#include "tools/chaos/cluster/child_process.hpp"
#include "tools/chaos/scenario/scenario.hpp"

#include <cstdint>
#include <filesystem>
#include <string>

namespace holdfast::chaos {

struct disk_setup {
  disk_kind kind = disk_kind::plain;
  unsigned mib = 0;
  /// Run as PROGRAM --seed N IMAGE FILE: serves FILE as a disk with a volatile cache over IMAGE. SIGTERM cuts
  /// its power: IMAGE then is what a disk may hold that got no flush, and the program ends with 0. Empty:
  /// none, and nothing that left the file system is ever lost.
  std::string program;
  std::uint64_t seed = 1; ///< of what the first cut loses; the next ones count on from it
  bool keeps_content = false; ///< the files stay at the mount point after the disk is gone
};

/// Mounts made from here on are seen by this process and its children alone, and end with them.
void own_mounts();

class member_disk {
public:
  member_disk() = default;
  /// Makes the disk at `root`; its other files lie beside it.
  member_disk(disk_setup how, std::filesystem::path root);
  ~member_disk();
  member_disk(const member_disk&) = delete;
  member_disk& operator=(const member_disk&) = delete;
  member_disk(member_disk&&) = delete;

  /// Cuts the power: from now on nothing reaches the disk any more. Only an image has a power to cut. Does not wait.
  void cut();
  /// Mounts what is left on the disk. Call it after cut(), when no file of the disk is open any more.
  void restore();
  /// Enlarges a tmpfs that is smaller.
  void grow_to(unsigned mib);
  [[nodiscard]] unsigned mib() const { return how_.mib; }

private:
  void mount_image();
  void start_program();
  [[nodiscard]] std::filesystem::path beside(const char* ending) const;

  disk_setup how_;
  std::filesystem::path root_;
  child_process program_;
};

} // namespace holdfast::chaos
