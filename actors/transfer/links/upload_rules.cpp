#include "actors/transfer/links/upload_rules.hpp"

#include "actors/transfer/links/files_frame.hpp"
#ifdef HOLDFAST_UNSAFE_FAULTS
#include "util/unsafe_fault.hpp"
#endif

#include <algorithm>
#include <functional>
#include <iterator>

namespace holdfast::transfer {

namespace {

bool skips_spread() {
#ifdef HOLDFAST_UNSAFE_FAULTS
  return msg::unsafe_fault("skip-spread");
#else
  return false;
#endif
}

constexpr auto window_step = std::chrono::milliseconds(500);

std::size_t voters_of(const msg::files_setup& setup) {
  return static_cast<std::size_t>(
      std::ranges::count_if(setup.members, [](const msg::file_member& one) { return one.votes; }));
}

bool is_voter(const msg::files_setup& setup, const std::string& raft_id) {
  return std::ranges::any_of(
      setup.members, [&](const msg::file_member& one) { return one.votes && one.raft_id == raft_id; });
}

} // namespace

bool is_majority(const std::vector<std::string>& holders, const msg::files_setup& setup) {
  if (skips_spread())
    return !holders.empty();
  if (setup.alone)
    return !setup.self.empty() && std::ranges::find(holders, setup.self) != holders.end();
  if (setup.joint)
    return false;
  const auto holding = std::ranges::count_if(setup.members, [&](const msg::file_member& one) {
    return one.votes && std::ranges::find(holders, one.raft_id) != holders.end();
  });
  return 2 * static_cast<std::size_t>(holding) > voters_of(setup);
}

upload_window::upload_window(std::string self, instant now) : self_(std::move(self)), moved_(now) {}

void upload_window::took(const std::string& member, std::uint64_t bytes, instant now) {
  moved_ = now;
  if (member == self_)
    return;
  auto at = std::ranges::find(copies_, member, &copy::member);
  if (at == copies_.end())
    at = copies_.insert(copies_.end(),
                        {.member = member, .bytes = 0, .before = 0, .half_second = 0, .since = now});
  // Fewer than before: it lost what it had, or began anew.
  if (bytes < at->bytes)
    at->before = bytes;
  at->bytes = bytes;
  if (const auto passed = now - at->since; passed >= window_step) {
    const double share = std::chrono::duration<double>(window_step) / std::chrono::duration<double>(passed);
    at->half_second = static_cast<std::uint64_t>(static_cast<double>(bytes - at->before) * share);
    at->before = bytes;
    at->since = now;
  }
}

const upload_window::copy* upload_window::completing(const msg::files_setup& setup, bool& enough) const {
  const auto voters = voters_of(setup);
  const std::size_t needed = voters / 2 + 1 - (is_voter(setup, self_) ? 1 : 0);
  enough = setup.alone || voters == 0 || needed == 0 || skips_spread();
  if (enough)
    return nullptr;
  std::vector<const copy*> found;
  for (const auto& one : copies_) {
    if (is_voter(setup, one.member))
      found.push_back(&one);
  }
  if (found.size() < needed)
    return nullptr;
  std::ranges::sort(found, [](const copy* left, const copy* right) { return left->bytes > right->bytes; });
  return found[needed - 1];
}

std::uint64_t
upload_window::may_reach(const msg::files_setup& setup, instant now,
                         const std::map<std::string, std::chrono::microseconds>& round_trips) const {
  bool enough = false;
  const auto* last = completing(setup, enough);
  if (enough)
    return no_limit;
  if (last == nullptr)
    return least;
  const auto lately = [&](const copy& one) { return now - one.since < 2 * window_step; };
  const auto taken =
      std::min(2 * most, std::max(lately(*last) ? last->half_second : 0, last->bytes - last->before));
  auto lead = taken / 2;
  if (const auto far = round_trips.find(last->member); far != round_trips.end())
    lead += 6 * taken * far->second / window_step;
  auto reach = last->bytes + std::clamp(lead, least, most);
  for (const auto& one : copies_) {
    const bool keeps_up = one.half_second > 0 && 2 * one.half_second >= last->half_second;
    if (keeps_up && lately(one) && is_voter(setup, one.member))
      reach = std::min(reach, one.bytes + most);
  }
  return reach;
}

std::uint64_t upload_window::majority_has(const msg::files_setup& setup) const {
  bool enough = false;
  const auto* last = completing(setup, enough);
  return last == nullptr ? 0 : last->bytes;
}

std::vector<std::string> upload_window::furthest_first(instant now) const {
  auto sorted = copies_;
  std::erase_if(sorted, [&](const copy& one) {
    return one.bytes == 0 || one.bytes == frames::progress::shared || now - one.since > 4 * window_step;
  });
  std::ranges::stable_sort(sorted, std::greater(), &copy::bytes);
  std::vector<std::string> out;
  std::ranges::transform(sorted, std::back_inserter(out), &copy::member);
  return out;
}

std::size_t upload_window::holders(std::uint64_t arrived, instant now) const {
  const auto keeps_up = [&](const copy& one) {
    return one.bytes >= arrived ||
           (one.bytes > 0 && one.bytes + 2 * most >= arrived && now - one.since <= 4 * window_step);
  };
  return 1 + static_cast<std::size_t>(std::ranges::count_if(copies_, keeps_up));
}

bool upload_window::is_hopeless(const msg::files_setup& setup, std::uint64_t arrived, instant now) const {
  bool enough = false;
  const auto* last = completing(setup, enough);
  if (enough || now - moved_ <= patience)
    return false;
  return last == nullptr ? arrived > 0 : last->bytes < arrived;
}

std::string awaited_voter(const std::vector<std::string>& holders, const msg::files_setup& setup) {
  std::string out;
  for (const auto& one : setup.members)
    if (one.votes && one.raft_id != setup.self && std::ranges::count(holders, one.raft_id) == 0 && (out.empty() || one.linked))
      out = one.raft_id;
  return out;
}

} // namespace holdfast::transfer
