#include "actors/transfer/links/send_window.hpp"

#include <algorithm>
#include <utility>

namespace holdfast::transfer {

namespace {

constexpr std::chrono::milliseconds long_round_trip{10};
constexpr std::chrono::seconds remembered_for{10};

} // namespace

std::uint64_t send_window::grant(std::uint64_t wanted, bool idle, instant now) {
  for (; !unconfirmed_.empty() && now - unconfirmed_.front().at > confirm_within + horizon();
       unconfirmed_.pop_front())
    unconfirmed_bytes_ -= unconfirmed_.front().bytes;
  // Growing again takes ten round trips, so a long link keeps its window over a short pause.
  const bool remembers = idle_round_trip_ >= long_round_trip && !confirmed_.empty() &&
                         now - confirmed_.back().at < remembered_for;
  const auto latest = remembers ? confirmed_.back().at : now;
  for (; !confirmed_.empty() && latest - confirmed_.front().at > horizon(); confirmed_.pop_front())
    confirmed_bytes_ -= confirmed_.front().bytes;
  const auto window = std::max(least, confirmed_bytes_);
  // An echo says nothing of the piece behind its probe, so that piece must be small beside the window.
  const auto bytes = std::min(wanted, std::max(least / 2, window / 4));
  if (unconfirmed_bytes_ + bytes > window)
    return 0;
  const bool is_first = !std::exchange(used_, true); // its measurement is better than none
  unconfirmed_.push_back({now, bytes, idle || is_first});
  unconfirmed_bytes_ += bytes;
  return bytes;
}

bool send_window::confirm(instant sent, instant now) {
  const auto own = std::ranges::find(unconfirmed_, sent, &piece::at);
  if (own == unconfirmed_.end())
    return false;
  const auto round_trip = now - sent;
  idle_round_trip_ = own->idle ? round_trip : std::min(idle_round_trip_, round_trip);
  late_for_ =
      round_trip <= horizon() ? duration{} : late_for_ + now - std::max(sent, std::exchange(echo_at_, now));
  for (; !unconfirmed_.empty() && unconfirmed_.front().at <= sent; unconfirmed_.pop_front()) {
    const auto bytes = unconfirmed_.front().bytes;
    unconfirmed_bytes_ -= bytes;
    confirmed_bytes_ += bytes;
    confirmed_.push_back({now, bytes});
  }
  return true;
}

} // namespace holdfast::transfer
