#include "actors/standby/streams/stream_window.hpp"

#include "store/stream_frame.hpp"

#include <algorithm>

namespace holdfast::standby {

namespace {

/// Entries of so short a time share a mark.
constexpr auto lag_mark_span = std::chrono::milliseconds(20);
/// Beyond that the newest mark takes all further entries: the oldest one is what counts.
constexpr std::size_t most_lag_marks = 1000;

} // namespace

void stream_window::sent(std::uint64_t last, std::uint64_t bytes) {
  sent_.push_back({last, bytes});
  bytes_ += bytes;
}

void stream_window::grew(std::uint64_t last, instant now) {
  if (!marks_.empty() && last <= marks_.back().last)
    return;
  if (!marks_.empty() && (now - marks_.back().at < lag_mark_span || marks_.size() >= most_lag_marks))
    marks_.back().last = last;
  else
    marks_.push_back({last, now});
}

void stream_window::acked(std::uint64_t last) {
  while (!sent_.empty() && sent_.front().last <= last) {
    bytes_ -= sent_.front().bytes;
    sent_.pop_front();
    credit_ = std::min(credit_ + 1, most_frames);
  }
  while (!marks_.empty() && marks_.front().last <= last)
    marks_.pop_front();
}

void stream_window::forget_sent() {
  sent_.clear();
  bytes_ = 0;
}

bool stream_window::takes(std::uint64_t bytes) const {
  return bytes_ == 0 || bytes_ + bytes <= msg::most_unacked_bytes;
}

std::chrono::milliseconds stream_window::lag(instant now) const {
  if (marks_.empty())
    return {};
  return std::chrono::duration_cast<std::chrono::milliseconds>(now - marks_.front().at);
}

} // namespace holdfast::standby
