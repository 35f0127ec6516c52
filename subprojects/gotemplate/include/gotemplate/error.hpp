// The exception that parsing and rendering throw.
#pragma once

#include <cstddef>
#include <cstdint>
#include <exception>
#include <string>

namespace holdfast::gotemplate {

enum class error_kind : std::uint8_t {
  syntax,      ///< The source is invalid, or names an unknown function.
  unavailable, ///< The source names a function of Sprig that this library does not provide.
  execution,   ///< An action failed with the given data.
  limit,       ///< One of the `limits` was reached.
  aborted,     ///< The work callback returned false.
};

struct location {
  std::string template_name;
  std::size_t line = 0;   ///< Starts at 1. Zero if the error arose outside a template.
  std::size_t column = 0; ///< In bytes. Starts at 1.
  std::string excerpt;    ///< The source text that failed. Empty if the source is itself data.
};

/// Never contains data values, because they may be secrets.
class error : public std::exception {
public:
  /// Host objects throw this to fail; the evaluator adds the location. `cause` must not contain data values.
  explicit error(std::string cause, error_kind kind = error_kind::execution);

  [[nodiscard]] error_kind kind() const noexcept { return kind_; }
  [[nodiscard]] const std::string& cause() const noexcept { return cause_; }
  [[nodiscard]] const location& where() const noexcept { return where_; }
  /// "name:line:column: cause: excerpt"
  [[nodiscard]] const char* what() const noexcept override { return message_.c_str(); }

  void set_location(location where);

private:
  error_kind kind_;
  std::string cause_;
  location where_;
  std::string message_;
};

} // namespace holdfast::gotemplate
