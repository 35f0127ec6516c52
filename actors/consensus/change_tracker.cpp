#include "actors/consensus/change_tracker.hpp"

#include "store/active_change.hpp"

#include <algorithm>
#include <limits>

namespace holdfast::consensus {

void change_tracker::observe(const observation& seen) {
  if (seen.cluster != cluster_)
    *this = {};
  cluster_ = seen.cluster;
  contact_ = contact_.value_or(seen.now);
  if (active_.is_nil() && seen.others_vacant_since && *seen.others_vacant_since < *contact_) {
    contact_ = seen.others_vacant_since;
    started_without_quorum_ = true;
  }
  vacant_ = seen.active.is_nil();
  const bool continues = !vacant_ && seen.active == active_ && seen.term == term_;
  // An announcement expires while its member stays active, but not while the election lasts.
  if (seen.leaving || (continues && seen.contact > contact_))
    leaving_ = seen.leaving;
  if (vacant_)
    return;
  if (!continues) {
    const auto announced =
        leaving_ ? leaving_->made - std::chrono::milliseconds(leaving_->detail.stopped_ms) : *contact_;
    const auto stopped = std::max(std::min(announced, *contact_), committed_at_);
    ended_ = loss_of_active();
    ended_.detail.stopped_ms = static_cast<std::uint32_t>(std::clamp<std::int64_t>(
        (seen.now - stopped) / std::chrono::milliseconds(1), 0, std::numeric_limits<std::uint32_t>::max()));
    active_ = seen.active;
    term_ = seen.term;
    leaving_.reset();
  }
  if (std::exchange(commit_, seen.commit) != seen.commit)
    committed_at_ = seen.now;
  contact_ = std::max(seen.contact.value_or(*contact_), committed_at_);
}

msg::role_loss change_tracker::loss_of_active() const {
  if (!leaving_)
    return {active_, std::string(!active_.is_nil()         ? msg::cause_lost
                                 : started_without_quorum_ ? msg::cause_quorum
                                                           : msg::cause_start)};
  return {active_, leaving_->cause, {leaving_->detail.user, leaving_->detail.reason}};
}

msg::role_loss change_tracker::previous() const {
  return vacant_ ? loss_of_active() : ended_;
}

} // namespace holdfast::consensus
