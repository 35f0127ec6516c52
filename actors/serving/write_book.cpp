#include "actors/serving/write_book.hpp"

#include <algorithm>

namespace holdfast::api {

namespace {

constexpr std::size_t last_writes_kept = 1024;
constexpr std::size_t longest_noted_path = 120;
constexpr std::int64_t period_ns = std::chrono::nanoseconds(std::chrono::minutes(10)).count();
constexpr std::int64_t hour_ns = 6 * period_ns;

/// Ends before a character, never within one.
std::string_view start_of_path(std::string_view path) {
  auto end = std::min(path.size(), longest_noted_path);
  while (end > 0 && end < path.size() && (static_cast<unsigned char>(path[end]) & 0xc0U) == 0x80U)
    --end;
  return path.substr(0, end);
}

bool took_longer(const noted_write* one, const noted_write* other) {
  return one->times.took_ns() > other->times.took_ns();
}

} // namespace

void write_book::note(const write_times& times, std::string_view method, std::string_view path,
                      std::string_view principal) {
  times_.add(static_cast<std::uint64_t>(times.took_ns()) / 1000);
  // The strings of a place are used again, so that a write allocates nothing.
  auto& place = last_.size() < last_writes_kept ? last_.emplace_back() : last_[noted_ % last_writes_kept];
  ++noted_;
  place.times = times;
  place.method = method;
  place.path = start_of_path(path);
  place.principal = principal;
  keep_if_slow(place);
  if (last_.size() == last_writes_kept) { // the caches have long lost the next places
    __builtin_prefetch(last_[noted_ % last_writes_kept].path.data(), 1);
    const auto& later = last_[(noted_ + 1) % last_writes_kept];
    __builtin_prefetch(&later.times, 1);
    __builtin_prefetch(&later.path, 1);
    __builtin_prefetch(&later.marks, 1);
  }
}

void write_book::keep_if_slow(const noted_write& write) {
  const auto now_ns = write.times.answered_ns;
  if (periods_.empty() || now_ns - periods_.back().began_ns >= period_ns) {
    std::erase_if(periods_,
                  [now_ns](const period& old) { return now_ns - old.began_ns > hour_ns + period_ns; });
    periods_.push_back({now_ns, {}});
  }
  auto& kept = periods_.back().slowest;
  if (kept.size() == slowest_kept && !took_longer(&write, &kept.back()))
    return;
  // The etcd calls of a batch share one log entry, and would fill the list.
  const auto same = std::ranges::find(kept, write.times.index, [](const noted_write& one) { return one.times.index; });
  if (write.times.index != 0 && same != kept.end()) {
    if (!took_longer(&write, &*same))
      return;
    kept.erase(same);
  }
  const auto place =
      std::ranges::find_if(kept, [&](const noted_write& other) { return took_longer(&write, &other); });
  kept.insert(place, write)->marks = directory_->marks().of(write.times.index);
  if (kept.size() > slowest_kept)
    kept.pop_back();
}

const noted_write* write_book::find(std::uint64_t index) const {
  const auto is_it = [index](const noted_write& one) { return one.times.index == index; };
  for (const auto& one : periods_) {
    if (const auto found = std::ranges::find_if(one.slowest, is_it); found != one.slowest.end())
      return &*found;
  }
  const auto found = std::ranges::find_if(last_, is_it);
  return found != last_.end() ? &*found : nullptr;
}

std::vector<runtime::write_mark> write_book::marks_of(std::uint64_t index) const {
  using runtime::write_step;
  auto out = directory_->marks().of(index);
  const auto* write = find(index);
  if (write == nullptr)
    return out;
  for (const auto& copy : write->marks) {
    const auto same = [&copy](const runtime::write_mark& one) {
      return one.step == copy.step && one.peer == copy.peer && one.at_ns == copy.at_ns;
    };
    if (std::ranges::none_of(out, same))
      out.push_back(copy);
  }
  const auto& times = write->times;
  out.push_back({index, index, times.received_ns, 0,
                 times.forwarded ? write_step::request_read : write_step::received});
  out.push_back(
      {index, index, times.planned_ns, 0, times.forwarded ? write_step::sent_on : write_step::planned});
  out.push_back({index, index, times.answered_ns, 0, write_step::answered});
  std::ranges::stable_sort(out, {}, &runtime::write_mark::at_ns);
  return out;
}

std::vector<const noted_write*> write_book::slowest(std::int64_t now_ns) const {
  std::vector<const noted_write*> out;
  std::vector<const noted_write*> others;
  for (const auto& one : periods_) {
    for (const auto& write : one.slowest) {
      if (now_ns - write.times.answered_ns <= hour_ns)
        (&write == &one.slowest.front() ? out : others).push_back(&write);
    }
  }
  std::ranges::sort(others, took_longer);
  others.resize(std::min(others.size(), slowest_kept - out.size()));
  out.insert(out.end(), others.begin(), others.end());
  std::ranges::sort(out, took_longer);
  return out;
}

} // namespace holdfast::api
