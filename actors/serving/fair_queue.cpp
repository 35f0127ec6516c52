#include "actors/serving/fair_queue.hpp"

#include "util/limit_values.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>

namespace holdfast::api {

void fair_queue::age(account& of, time now) {
  constexpr std::chrono::duration<double> half_life = std::chrono::seconds(5);
  const double kept = std::exp2(-((now - of.as_of) / half_life));
  of.used = std::chrono::nanoseconds(static_cast<std::int64_t>(static_cast<double>(of.used.count()) * kept));
  of.as_of = now;
}

std::optional<fair_queue::ticket> fair_queue::enter(std::string_view user, bool unlimited) {
  if (!unlimited && counted_ >= msg::limit_of::waiting_work_in_all)
    return std::nullopt;
  auto own = accounts_.find(user);
  if (own == accounts_.end())
    own = accounts_.try_emplace(std::string(user)).first;
  if (!unlimited && own->second.counted >= msg::limit_of::waiting_work)
    return std::nullopt;
  own->second.waiting.emplace(++last_, !unlimited);
  owners_.emplace(last_, own);
  ++waiting_;
  if (!unlimited) {
    ++own->second.counted;
    ++counted_;
  }
  return last_;
}

bool fair_queue::dequeue(account& from, ticket which) {
  const auto place = from.waiting.extract(which);
  if (!place)
    return false;
  --waiting_;
  if (place.mapped()) {
    --from.counted;
    --counted_;
  }
  return true;
}

std::optional<fair_queue::ticket> fair_queue::next(time now) {
  if (waiting_ == 0 || running_ == threads_)
    return std::nullopt;
  const unsigned most = std::max(threads_, 2U) - 1;
  account* best = nullptr;
  for (auto& [name, one] : accounts_) {
    if (one.waiting.empty() || one.running >= most)
      continue;
    age(one, now);
    // What is running will have used something; the one who came first decides between equals.
    const auto rank = [](const account& a) { return std::tuple(a.running, a.used, a.waiting.begin()->first); };
    if (!best || rank(one) < rank(*best))
      best = &one;
  }
  if (!best)
    return std::nullopt;
  const auto chosen = best->waiting.begin()->first;
  dequeue(*best, chosen);
  ++best->running;
  ++running_;
  return chosen;
}

void fair_queue::leave(ticket which, std::chrono::nanoseconds used, time now) {
  const auto owner = owners_.find(which);
  if (owner == owners_.end())
    return;
  auto& own = owner->second->second;
  if (!dequeue(own, which)) {
    --own.running;
    --running_;
  }
  owners_.erase(owner);
  age(own, now);
  own.used += used;
  constexpr std::chrono::milliseconds forgotten{1};
  for (auto at = accounts_.begin(); at != accounts_.end();) {
    age(at->second, now);
    const bool idle = at->second.waiting.empty() && at->second.running == 0 && at->second.used < forgotten;
    at = idle ? accounts_.erase(at) : std::next(at);
  }
}

} // namespace holdfast::api
