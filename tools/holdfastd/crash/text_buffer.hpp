// Builds text without allocating, for use in a signal handler.
#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace holdfast::daemon {

/// Text beyond the capacity is dropped.
template <std::size_t Capacity>
class text_buffer {
public:
  text_buffer& add(std::string_view text) {
    size_ += text.copy(bytes_.data() + size_, Capacity - size_);
    return *this;
  }

  text_buffer& number(std::uint64_t value, int base = 10, std::size_t width = 0) {
    std::array<char, 64> digits{};
    const auto* end = std::to_chars(digits.begin(), digits.end(), value, base).ptr;
    const std::string_view text(digits.data(), static_cast<std::size_t>(end - digits.data()));
    for (auto length = text.size(); length < width; ++length)
      add("0");
    return add(text);
  }

  text_buffer& address(std::uintptr_t value) { return add("0x").number(value, 16); }

  /// Replaces every character that a log line would have to quote, in either format.
  text_buffer& word(std::string_view text) {
    constexpr std::string_view plain =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.:/@+,";
    for (const char& letter : text)
      add(plain.find(letter) == std::string_view::npos ? "_" : std::string_view(&letter, 1));
    return *this;
  }

  void clear() { size_ = 0; }
  [[nodiscard]] std::string_view view() const { return {bytes_.data(), size_}; }
  [[nodiscard]] const char* c_str() {
    bytes_[size_] = '\0';
    return bytes_.data();
  }

private:
  std::array<char, Capacity + 1> bytes_{};
  std::size_t size_ = 0;
};

} // namespace holdfast::daemon
