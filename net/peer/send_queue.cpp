#include "net/peer/send_queue.hpp"

#include "net/peer/peer_frame.hpp"

#include <utility>

namespace holdfast::net {

std::size_t size_of(std::span<const send_queue::part> body) {
  std::size_t sum = 0;
  for (const auto& one : body)
    sum += one->size();
  return sum;
}

void send_queue::add(std::uint8_t type, std::uint8_t flags, std::string_view body) {
  append_frame(gathered_, type, flags, body);
  size_ += frame_header_bytes + body.size();
}

void send_queue::add(std::uint8_t type, std::span<const part> body) {
  const auto bytes = size_of(body);
  append_frame_header(gathered_, type, 0, bytes);
  parts_.push_back(std::make_shared<const std::string>(std::exchange(gathered_, {})));
  parts_.insert(parts_.end(), body.begin(), body.end());
  size_ += frame_header_bytes + bytes;
}

std::string_view send_queue::next() {
  constexpr std::size_t kept_capacity = std::size_t{256} << 10U; // after a large frame
  if (writing_.empty() && parts_.empty()) {
    std::swap(writing_, gathered_);
    if (gathered_.capacity() > kept_capacity)
      gathered_.shrink_to_fit();
  }
  const auto& first = writing_.empty() && !parts_.empty() ? *parts_.front() : writing_;
  return std::string_view(first).substr(written_);
}

void send_queue::sent(std::size_t bytes) {
  size_ -= bytes;
  written_ += bytes;
  if (written_ < (writing_.empty() ? parts_.front()->size() : writing_.size()))
    return;
  written_ = 0;
  if (writing_.empty())
    parts_.pop_front();
  else
    writing_.clear();
}

} // namespace holdfast::net
