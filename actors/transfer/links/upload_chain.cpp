#include "actors/transfer/links/upload_chain.hpp"

#include <algorithm>

namespace holdfast::transfer {

namespace {

constexpr double about_as_fast = 0.9;

} // namespace

void upload_chain::look(instant now, std::uint64_t majority_has,
                        const std::vector<std::string>& furthest_first) {
  if (since_ != instant{} && now - since_ < (order_.empty() ? baseline : trial))
    return;
  const auto passed = std::chrono::duration<double>(now - since_).count();
  const double rate =
      since_ == instant{} || majority_has < began_ ? 0 : static_cast<double>(majority_has - began_) / passed;
  since_ = now;
  began_ = majority_has;
  if (!order_.empty()) {
    if (rate >= about_as_fast * unchained_)
      return;
    order_.clear();
    rests_until_ = now + rest;
  } else if (rate > 0 && now >= rests_until_ && furthest_first.size() > 1) {
    unchained_ = rate;
    order_ = furthest_first;
  }
}

std::string upload_chain::source_of(const std::string& member, const msg::files_setup& setup) const {
  const auto is_linked = [&](const std::string& id) {
    const auto at = std::ranges::find(setup.members, id, &msg::file_member::raft_id);
    return at != setup.members.end() && at->linked;
  };
  for (auto at = std::ranges::find(order_, member); at != order_.begin() && at != order_.end();) {
    --at;
    if (is_linked(*at))
      return *at;
  }
  return {};
}

} // namespace holdfast::transfer
