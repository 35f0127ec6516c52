#include "actors/cluster/upkeep/backup_care.hpp"

#include "actors/runtime/clock.hpp"
#include "nodefiles/old_backups.hpp"
#include "util/log_line.hpp"

#include <algorithm>

namespace holdfast::cluster {

/// An enrolment that begins meanwhile waits for the thread of the files before it makes a backup of its own.
boost::asio::awaitable<void> backup_care::look() {
  using namespace std::chrono_literals;
  const auto now = runtime::clock::now();
  const bool another_day = counted_ && now - *counted_ >= 24h;
  if (known_.is_enrolling() || !known_.has_members() || known_.members().self.is_nil() ||
      (seen_ && !another_day))
    co_return;
  const auto is_voter = [self = known_.members().self](const msg::member_info& member) {
    return member.id == self && member.votes;
  };
  const bool votes = std::any_of(known_.members().members.begin(), known_.members().members.end(), is_voter);
  backup_sweep how{config_.base_root, config_.wal, to_string(known_.members().cluster), votes,
                   another_day,       config_.tree};
  seen_ = true;
  if (another_day || !counted_)
    counted_ = now;
  auto left = std::make_shared<backups_left>();
  auto sweep = [how = std::move(how), left] {
    *left = sweep_backups(how);
    return left->error;
  };
  if (const auto error = co_await files_.run(std::move(sweep)); !error.empty())
    msg::log_line("backup_not_deleted")
        .with("reason", error)
        .with("advice", "delete it manually: it contains keys and password hashes")
        .warn();
  bytes_ = left->bytes;
}

} // namespace holdfast::cluster
