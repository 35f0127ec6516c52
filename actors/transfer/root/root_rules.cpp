#include "actors/transfer/root/root_rules.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

namespace holdfast::transfer {

bool is_device_error(int code) {
  // ext4 and XFS report corrupt metadata as EUCLEAN or EBADMSG. FUSE, NFS and CIFS report a lost server with the last five.
  constexpr std::array codes{EIO,       EROFS,    ENODEV, ENXIO,     ENOMEDIUM, EUCLEAN,  EBADMSG,
                             ESHUTDOWN, ENOTCONN, ESTALE, ETIMEDOUT, EREMOTEIO, EHOSTDOWN};
  return std::ranges::find(codes, code) != codes.end();
}

bool is_shortage(int code) {
  constexpr std::array codes{ENOSPC, EDQUOT, EMFILE, ENFILE, ENOMEM, EINTR, EAGAIN};
  return std::ranges::find(codes, code) != codes.end();
}

void hang_detector::observe(instant now, const disk_activity& seen) {
  // While the process is paused, its calls cannot return, so a long gap counts as a short one.
  const auto passed =
      std::min<instant::duration>(now - std::exchange(observed_, now), std::chrono::seconds(1));
  const auto before = std::exchange(last_, seen);
  if (seen.oldest_call == 0 || seen.oldest_call != before.oldest_call) {
    waited_ = quiet_ = unsynced_ = {};
    return;
  }
  waited_ += passed;
  quiet_ = seen.progress == before.progress ? quiet_ + passed : instant::duration::zero();
  unsynced_ = seen.syncs == before.syncs ? unsynced_ + passed : instant::duration::zero();
}

bool hang_detector::is_hung() const {
  return quiet_ >= without_progress || waited_ >= longest_call;
}

std::chrono::seconds reopen_backoff::failed(instant now, bool probe_passes) {
  const auto opened = std::exchange(opened_, std::nullopt);
  if (opened && now - *opened >= stable_after)
    delay_ = {};
  if (!opened || !probe_passes)
    return shortest;
  delay_ = std::clamp(2 * delay_, shortest, longest);
  return delay_;
}

} // namespace holdfast::transfer
