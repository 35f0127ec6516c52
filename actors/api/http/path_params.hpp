// The variable parts of a route. Pure.
#pragma once

#include <array>
#include <string_view>

namespace holdfast::api {

/// Path parameters of the matched pattern; views into the request's head.
class path_params {
public:
  void set(std::string_view name, std::string_view value);
  void truncate(std::size_t count) { count_ = count; }
  [[nodiscard]] std::size_t count() const { return count_; }
  /// Empty when the pattern has no such name.
  [[nodiscard]] std::string_view get(std::string_view name) const;

private:
  std::array<std::pair<std::string_view, std::string_view>, 6> values_;
  std::size_t count_ = 0;
};

} // namespace holdfast::api
