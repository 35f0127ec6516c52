// The half of a peer_session that sends frames.
#include "net/peer/peer_session.hpp"

#include <linux/sockios.h>
#include <sys/ioctl.h>

namespace holdfast::net {

bool peer_session::send(std::uint8_t type, std::uint8_t flags, std::string_view body) {
  if (!has_room(type, body.size()))
    return false;
  queue_.add(type, flags, body);
  note_queued(body.size());
  return true;
}

bool peer_session::send_parts(std::uint8_t type, std::span<const send_queue::part> parts) {
  const auto bytes = size_of(parts);
  if (!has_room(type, bytes))
    return false;
  queue_.add(type, parts);
  note_queued(bytes);
  return true;
}

bool peer_session::has_room(std::uint8_t type, std::size_t body_bytes) {
  const auto& limits = net_->settings.limits;
  if (!up_ || cut_ || net_->dead() || type < frame_first_user_type || body_bytes > limits.max_frame)
    return false;
  const auto now = queued();
  // An empty queue takes any frame, or one larger than the queue could never be sent.
  if (now + body_bytes + frame_header_bytes > limits.send_queue && now > 0) {
    ++net_->stats.frames_dropped;
    above_low_water_ = true;
    return false;
  }
  return true;
}

void peer_session::note_queued(std::size_t body_bytes) {
  backlog_ += frame_header_bytes + body_bytes;
  ++net_->stats.frames_out;
  above_low_water_ = above_low_water_ || queued() >= net_->settings.limits.low_water;
  flush();
}

/// The kernel takes megabytes, so the queue alone says little. It is asked only when enough was sent.
bool peer_session::congested() {
  if (backlog_ < congested_bytes || cut_)
    return false;
  int in_kernel = 0;
  if (::ioctl(stream_.next_layer().native_handle(), SIOCOUTQ, &in_kernel) != 0)
    in_kernel = 0;
  backlog_ = queued() + static_cast<std::size_t>(in_kernel);
  return backlog_ >= congested_bytes;
}

util::tcp_statistics peer_session::take_statistics() {
  if (cut_)
    return {};
  const auto before = std::exchange(counted_, util::tcp_statistics_of(stream_.next_layer().native_handle()));
  return {counted_.round_trip_us, counted_.sent - before.sent, counted_.lost - before.lost,
          counted_.delivered - before.delivered, counted_.bytes - before.bytes, counted_.queue_us};
}

/// Sends the first frame at once. Frames that are queued while it is on its way leave together in the next
/// write.
void peer_session::flush() {
  if (busy_ || cut_)
    return;
  const auto bytes = queue_.next();
  if (bytes.empty())
    return;
  busy_ = true;
  ++net_->stats.writes;
  stream_.async_write_some(
      asio::buffer(bytes.data(), bytes.size()),
      [self = shared_from_this()](const error_code& ec, std::size_t n) { self->on_written(ec, n); });
}

void peer_session::on_written(const error_code& ec, std::size_t n) {
  busy_ = false;
  queue_.sent(n);
  net_->stats.bytes_out += n;
  if (ec) {
    close(ec.message());
    return;
  }
  flush();
  if (above_low_water_ && queued() < net_->settings.limits.low_water) {
    above_low_water_ = false;
    if (drained_ && !net_->dead())
      drained_();
  }
}

} // namespace holdfast::net
