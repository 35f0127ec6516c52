// Immutable bytes whose copies share one buffer. Copies may be made and dropped on any thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace holdfast::msg {

class shared_text : public std::string_view {
public:
  shared_text() = default;
  shared_text(std::string text) : shared_text(std::make_shared<const std::string>(std::move(text))) {}
  shared_text(const char* text) : shared_text(std::string(text)) {}
  /// A part of a larger buffer. `owner` keeps all of that buffer in memory.
  shared_text(std::string_view part, std::shared_ptr<const void> owner)
      : std::string_view(part), owner_(std::move(owner)) {}

  // A moved-from text must not point into a buffer that it no longer owns.
  shared_text(shared_text&& other) noexcept
      : std::string_view(std::exchange<std::string_view>(other, {})), owner_(std::move(other.owner_)) {}
  shared_text(const shared_text&) = default;
  shared_text& operator=(shared_text other) noexcept {
    std::string_view::swap(other);
    owner_.swap(other.owner_);
    return *this;
  }
  ~shared_text() = default;

private:
  explicit shared_text(const std::shared_ptr<const std::string>& whole) : shared_text(*whole, whole) {}

  std::shared_ptr<const void> owner_;
};

} // namespace holdfast::msg
