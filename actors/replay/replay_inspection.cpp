// What `holdfast actors inspect` shows of this folder's actors.
#include "actors/replay/log/log_writer_actor.hpp"
#include "actors/replay/replay_actor.hpp"
#include "actors/runtime/inspection/actor_state.hpp"

namespace holdfast::replay {

void replay_impl::describe_state(runtime::actor_state& out) const {
  out.add("store", "{}, applied {}",
          !loaded_      ? "loading"
          : replaying() ? "replaying"
          : start_      ? "catching up"
                        : "ready",
          store_.state().applied_index);
  out.add("writes", "{} proposed, {} committed, {} delayed", proposed_.size(), committed_.size(),
          delayed_.size());
  out.add("reads", "{} queued, {} rounds under way, {} confirmed", next_round_.size(), rounds_.size(),
          confirmed_.size());
  out.add("log", "{} entries and {} bytes since the last snapshot", facts_.log_entries, facts_.log_bytes);
  out.add("diverged", "{}", diverged_);
  const auto routine = runtime::actor_state::routine;
  if (!loaded_)
    out.waits_for({"the snapshot to be loaded", "log_writer"});
  if (large_)
    out.waits_for({"a worker thread that applies a large entry"}, routine);
  if (!delayed_.empty())
    out.waits_for({"a snapshot that makes room in the log", "log_writer"});
  if (const auto writes = proposed_.size() + committed_.size(); writes > 0)
    out.waits_for(
        {"the commit", "consensus", {}, fmt::format("of {} write{}", writes, writes == 1 ? "" : "s")},
        routine);
  if (start_ || !rounds_.empty() || !confirmed_.empty())
    out.waits_for({"the newest committed entries", "consensus"}, routine);
}

void log_writer_impl::describe_state(runtime::actor_state& out) const {
  using namespace std::chrono_literals;
  const auto now = std::chrono::steady_clock::now();
  if (disk_)
    out.add("log", "last {}, {} batches to write", disk_->log().last_index().value, waiting_.size());
  out.add("syncs", "{}; last {} ms, longest {} ms", syncs_, runtime::in_ms(last_sync_),
          longest_sync_us_ / 1000);
  out.add("snapshots", "{} to write{}", awaited_.size(), receiver_ ? ", receiving one" : "");
  out.add("low space", "{}", low_space_);
  if (full_since_)
    out.waits_for({"disk space"}, now - *full_since_);
  // This runs between syncs, so a slow disk shows only in the last one.
  if (last_sync_ >= 20ms && now - last_sync_end_ < 2s)
    out.waits_for({"the disk,",
                   nullptr,
                   {},
                   fmt::format("which took {} ms for syncing the log", runtime::in_ms(last_sync_))},
                  last_sync_ < 50ms ? std::optional(last_sync_) : std::nullopt);
  if (base_running_)
    out.waits_for({"a worker thread that writes a snapshot"}, runtime::actor_state::routine);
}

} // namespace holdfast::replay
