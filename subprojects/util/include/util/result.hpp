// A value, or the reason why there is none. Success reads as success:
//   const auto doc = json::parse(text);
//   if (!doc)
//     return refuse(doc.error());
// Standard library alone; std::expected, which C++23 has, can take its place.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <variant>

namespace holdfast::msg {

/// Turns into a result of any type that has no value: `return msg::failure("too long");`.
template <class Error>
struct failure {
  explicit failure(Error reason) : why(std::move(reason)) {}
  Error why;
};
failure(const char*)->failure<std::string>;

/// Ask first whether there is a value: `*` without one and error() with one are undefined.
template <class T, class Error = std::string>
class [[nodiscard]] result {
public:
  result(T value) : state_(std::in_place_index<0>, std::move(value)) {}
  result(failure<Error> none) : state_(std::in_place_index<1>, std::move(none.why)) {}

  [[nodiscard]] explicit operator bool() const noexcept { return state_.index() == 0; }
  [[nodiscard]] T& operator*() & noexcept { return *std::get_if<0>(&state_); }
  [[nodiscard]] const T& operator*() const& noexcept { return *std::get_if<0>(&state_); }
  [[nodiscard]] T&& operator*() && noexcept { return std::move(*std::get_if<0>(&state_)); }
  [[nodiscard]] T* operator->() noexcept { return std::get_if<0>(&state_); }
  [[nodiscard]] const T* operator->() const noexcept { return std::get_if<0>(&state_); }
  [[nodiscard]] const Error& error() const noexcept { return *std::get_if<1>(&state_); }

private:
  std::variant<T, Error> state_;
};

/// Success, or the reason of a failure. Without arguments: success.
template <class Error>
class [[nodiscard]] result<void, Error> {
public:
  result() = default;
  result(failure<Error> none) : why_(std::move(none.why)) {}

  [[nodiscard]] explicit operator bool() const noexcept { return !why_; }
  [[nodiscard]] const Error& error() const noexcept { return *why_; }

private:
  std::optional<Error> why_;
};

} // namespace holdfast::msg
