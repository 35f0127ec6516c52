#include "objects/keys/key_deadlines.hpp"

namespace holdfast::api {

void key_deadlines::schedule(const std::string& key, entry& found, time_point now) {
  queue_.erase({found.deadline, key});
  found.deadline = now + found.ttl;
  queue_.emplace(found.deadline, key);
}

void key_deadlines::start(const version& which, std::chrono::milliseconds ttl, bool revoked, time_point now) {
  auto& found = entries_[which.key];
  if (found.revision >= which.revision)
    return;
  found = {which.revision, ttl, found.deadline, !revoked};
  schedule(which.key, found, now);
}

void key_deadlines::forget(const version& which) {
  const auto found = entries_.find(which.key);
  if (found == entries_.end() || found->second.revision > which.revision)
    return;
  queue_.erase({found->second.deadline, which.key});
  entries_.erase(found);
}

bool key_deadlines::renew(const version& which, time_point now) {
  const auto found = entries_.find(which.key);
  if (found == entries_.end() || found->second.revision != which.revision)
    return true;
  if (found->second.renewable)
    schedule(which.key, found->second, now);
  return found->second.renewable;
}

std::vector<key_deadlines::version> key_deadlines::due(time_point now, std::size_t most) {
  std::vector<version> out;
  for (const auto& [deadline, key] : queue_) {
    if (deadline > now || out.size() == most)
      break;
    auto& found = entries_.at(key);
    found.renewable = false;
    out.push_back({key, found.revision});
  }
  return out;
}

} // namespace holdfast::api
