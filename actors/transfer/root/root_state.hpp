// What is known about the file root. It outlives restarts of the transfer actor, which would otherwise take an empty mount point
// for a new root. Loop thread only.
#pragma once

#include "actors/transfer/file_worker.hpp"
#include "actors/transfer/root/root_opening.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

namespace holdfast::transfer {

struct root_state {
  std::shared_ptr<root_monitor> monitor; ///< of the present or last use, or attempt to open
  bool failure_handled = false;          ///< that of `monitor`
  std::string trouble;                   ///< why the root cannot be used; empty: it can, or is not open yet
  bool hung = false;
  /// Earlier uses whose calls have not returned, and whose threads were replaced.
  std::vector<std::shared_ptr<root_monitor>> abandoned;
  /// The probe lane owns it while `probing` is held.
  std::shared_ptr<root_history> history = std::make_shared<root_history>();
  std::weak_ptr<void> probing; ///< held while a probe or an attempt to open runs
  std::chrono::steady_clock::time_point next_probe;
  bool probe_syncs = false; ///< the next probe does
  hang_detector hang;
  reopen_backoff backoff;
  /// Used while the root has failed, because the regular threads may be stuck. Made at the first failure.
  std::shared_ptr<file_worker> spare_worker;
};

} // namespace holdfast::transfer
