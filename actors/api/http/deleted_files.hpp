// The times of files that were deleted before the clock had passed them. A file that is created again under the same name
// must get a later time. Thread-safe.
#pragma once

#include "store/object_view.hpp"

#include <map>
#include <mutex>
#include <optional>

namespace holdfast::api {

class deleted_file_times {
public:
  void note(const std::vector<msg::change>& changes, msg::log_time now);
  [[nodiscard]] std::optional<msg::log_time> of(std::string_view prefix, const std::string& key) const;

private:
  mutable std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, msg::log_time> times_;
  std::int64_t pruned_second_ = 0;
};

} // namespace holdfast::api
