// One process on one base root (PRE-17, C-12). The lock is an flock on `<base-root>/instance.lock`, which the
// kernel drops with the process however it dies. A bind mount and a hard link lead to the same inode and so
// to the same lock. A copied directory has the same `instance` id inside, but its lock file is another file:
// it was born at another time, which no tool can set. The number of the device says nothing: the same disk
// gets another one when disks are found in another order.
//
// instance.lock: three lines, "instance <uuid>", "file <inode>:<birth in seconds>.<nanoseconds>", "pid <n>";
// the pid is for people only. A file system that keeps no birth time: "file <inode>:fs-<its id>". Version
// 0.1.0 wrote "inode <device>:<inode>" in the place of the second. Blocking, milliseconds; main thread,
// before anything in the base root is opened.
#pragma once

#include <string>
#include <utility>

namespace holdfast::cluster {

class instance_lock {
public:
  instance_lock() = default;
  instance_lock(instance_lock&& other) noexcept;
  instance_lock& operator=(instance_lock&& other) noexcept;
  ~instance_lock();

  /// Takes the lock at once or says why not; never waits. `base_root` must exist.
  [[nodiscard]] static instance_lock take(const std::string& base_root, std::string& error);

  [[nodiscard]] bool held() const { return descriptor_ >= 0; }
  /// Random id of this directory's instance; survives restarts.
  [[nodiscard]] const std::string& instance_id() const { return instance_id_; }
  /// True when the directory was copied from elsewhere: it may be an old copy, and the other one may be
  /// running under the same identity. Stays so for every later start until settle().
  [[nodiscard]] bool copied() const { return copied_; }
  /// What a copy calls for is done, durably: from now on this directory is the original. Returns an empty
  /// string or what failed.
  [[nodiscard]] std::string settle();

private:
  int descriptor_ = -1;
  std::string path_;
  std::string mark_; ///< what tells this lock file from a copy of it
  std::string instance_id_;
  bool copied_ = false;
};

} // namespace holdfast::cluster
