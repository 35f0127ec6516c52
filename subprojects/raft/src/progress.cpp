#include <raft/progress.hpp>

#include <algorithm>
#include <cassert>
#include <utility>

namespace holdfast::raft {

void inflight_window::reset(std::uint32_t max_messages) {
  ring_.assign(max_messages, {});
  clear();
}

void inflight_window::clear() {
  head_ = 0;
  count_ = 0;
  bytes_ = {};
}

void inflight_window::add(index_t last, byte_count bytes, instant sent) {
  assert(count_ < ring_.size());
  ring_[(head_ + count_) % ring_.size()] = {last, bytes, sent};
  ++count_;
  bytes_.value += bytes.value;
}

void inflight_window::extend_newest(index_t last, byte_count more) {
  assert(count_ > 0);
  record& newest = ring_[(head_ + count_ - 1) % ring_.size()];
  assert(newest.last < last);
  newest.last = last;
  newest.bytes.value += more.value;
  bytes_.value += more.value;
}

byte_count inflight_window::newest_bytes() const {
  return count_ == 0 ? byte_count{} : ring_[(head_ + count_ - 1) % ring_.size()].bytes;
}

byte_count inflight_window::oldest_bytes() const {
  return count_ == 0 ? byte_count{} : ring_[head_].bytes;
}

void inflight_window::answered(index_t match) {
  while (count_ > 0 && ring_[head_].last <= match) {
    bytes_.value -= ring_[head_].bytes.value;
    head_ = (head_ + 1) % ring_.size();
    --count_;
  }
}

void latency_meter::observe(index_t match, index_t last, instant now, duration memory) {
  if (awaited_ != index_t{} && match >= awaited_) {
    awaited_ = {};
    const sample fresh{now - since_, now};
    if (now - period_began_ >= memory / 2) {
      period_began_ = now;
      previous_ = std::exchange(current_, fresh);
    } else {
      current_ = {std::max(current_.took, fresh.took), now};
    }
  }
  if (awaited_ == index_t{} && match < last) {
    awaited_ = last;
    since_ = now;
  }
}

duration latency_meter::recent(instant now, duration memory) const {
  duration most = awaited_ == index_t{} ? duration{0} : now - since_;
  for (const sample& one : {previous_, current_})
    if (now - one.ended < memory)
      most = std::max(most, one.took);
  return most;
}

const char* to_string(progress_state s) {
  switch (s) {
  case progress_state::probe:
    return "probe";
  case progress_state::replicate:
    return "replicate";
  case progress_state::snapshot:
    return "snapshot";
  }
  return "unknown";
}

void progress::become_probe() {
  state = progress_state::probe;
  next = match.next();
  probe_pending = false;
  probe_bytes = {};
  inflight.clear();
  snapshot.reset();
}

void progress::become_replicate() {
  state = progress_state::replicate;
  next = match.next();
  probe_pending = false;
  inflight.clear();
  snapshot.reset();
}

} // namespace holdfast::raft
