#include "actors/runtime/inspection/label.hpp"

#include <mutex>
#include <set>
#include <string>

namespace holdfast::runtime {

label intern(std::string_view text) {
  static std::mutex mutex;
  static auto& texts = *new std::set<std::string, std::less<>>(); // threads may outlive static objects
  const std::lock_guard lock(mutex);
  const auto found = texts.find(text);
  return (found != texts.end() ? found : texts.emplace(text).first)->c_str();
}

} // namespace holdfast::runtime
