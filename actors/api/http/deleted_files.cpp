#include "actors/api/http/deleted_files.hpp"

#include "store/file_records.hpp"
#include <utility>

namespace holdfast::api {

void deleted_file_times::note(const std::vector<msg::change>& changes, msg::log_time now) {
  const auto is_past = [now](msg::log_time time) { return time.ms / 1000 < now.ms / 1000; };
  for (const auto& change : changes) {
    if (change.what != msg::change::action::remove || msg::public_name(change.prefix).empty())
      continue;
    const std::lock_guard lock(mutex_);
    if (std::exchange(pruned_second_, now.ms / 1000) != now.ms / 1000)
      std::erase_if(times_, [&is_past](const auto& one) { return is_past(one.second); });
    if (const auto record = msg::parse_file_record(change.object->json); record && !is_past(record->time))
      times_[{change.prefix, change.key}] = record->time;
  }
}

std::optional<msg::log_time> deleted_file_times::of(std::string_view prefix, const std::string& key) const {
  const std::lock_guard lock(mutex_);
  const auto found = times_.find({std::string(prefix), key});
  return found == times_.end() ? std::nullopt : std::optional(found->second);
}

} // namespace holdfast::api
