#include "actors/transfer/blobs/write_behind.hpp"

#include <utility>

namespace holdfast::transfer {

void write_behind::use(std::shared_ptr<wal::file> file) {
  const std::lock_guard lock(mutex_);
  now_.file.swap(file); // the old one is closed outside of the lock
}

write_behind::progress write_behind::seen() {
  const std::lock_guard lock(mutex_);
  return now_;
}

wal::result<std::uint64_t> write_behind::grew(std::uint64_t length) {
  {
    const std::lock_guard lock(mutex_);
    now_.length = length;
  }
  go_on_aside();
  for (;; step()) {
    const auto now = seen();
    if (!now.health)
      return now.health.failure();
    if (!now.lags_by(aside_ ? most_ahead : out_step))
      return now.synced;
  }
}

// One step for each piece of work, so that files take turns on the threads.
void write_behind::go_on_aside() {
  {
    const std::lock_guard lock(mutex_);
    if (!aside_ || !now_.lags_by(out_step) || std::exchange(queued_, true))
      return;
  }
  aside_([self = shared_from_this()] {
    self->step();
    {
      const std::lock_guard lock(self->mutex_);
      self->queued_ = false;
    }
    self->go_on_aside();
  });
}

void write_behind::step() {
  const std::lock_guard turn(turn_);
  write_out_in_turn();
  if (const auto now = seen(); now.file && now.written_out - now.synced >= sync_step)
    (void)sync_in_turn(); // the writer hears of a failure at its next call
}

void write_behind::write_out_in_turn() {
  const auto before = seen();
  if (!before.lags_by(out_step))
    return;
  const auto out = before.file->write_out(before.written_out, out_step);
  const std::lock_guard lock(mutex_);
  now_.health = out;
  now_.written_out += out_step;
}

void write_behind::wait() {
  const std::lock_guard turn(turn_);
}

wal::status write_behind::sync() {
  const std::lock_guard turn(turn_);
  return sync_in_turn();
}

// What waits goes in steps first, for a sync would give it to the disk all at once. Where the disk is the slower one, the writer
// stands at `turn_` meanwhile and adds nothing.
wal::status write_behind::sync_in_turn() {
  const auto waiting = seen();
  for (auto steps = (waiting.length - waiting.written_out) / out_step; steps > 0; --steps)
    write_out_in_turn();
  const auto before = seen();
  if (!before.health)
    return before.health;
  if (!before.file)
    return wal::invalid("the file is closed");
  auto synced = before.file->sync();
  const std::lock_guard lock(mutex_);
  now_.health = synced;
  if (synced)
    now_.synced = now_.written_out = before.length;
  return synced;
}

} // namespace holdfast::transfer
